package dev.keelraft.example.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EndpointTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://127.0.0.1:2379",
                "http://localhost:0",
                "http://Node-1.example.org:65535",
                "http://node.example.org.:2379",
                "http://etcd_1:2379",
                "http://app_etcd_1.app_default:2379",
                "http://_x_:2379",
                "http://[::1]:2379",
                "http://[fd00:2379::1]:2379",
                "http://[fe80::1%eth77]:2379",
                "http://127.000.000.001:2379",
                "http://1a:2379",
            })
    void a_url_in_the_usual_form_stays_as_it_is(String url) {
        assertThat(Endpoint.parse(url).url()).hasToString(url);
    }

    @ParameterizedTest
    @CsvSource({
        "HTTP://h:1, http://h:1",
        "http://h:1/, http://h:1",
        "'  http://h:1\t', http://h:1",
        "http://h:0080, http://h:80",
        "http://zürich.example:1, http://xn--zrich-kva.example:1",
        "http://東京:1, http://xn--1lqs71d:1",
    })
    void what_people_write_otherwise_is_brought_to_that_form(String written, String url) {
        assertThat(Endpoint.parse(written).url()).hasToString(url);
        assertThat(Endpoint.of(Endpoint.parse(written).url())).isEqualTo(Endpoint.parse(written));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''                        | the address is empty",
                "127.0.0.1:2379            | must begin with http://",
                "localhost                 | must begin with http://",
                "unix:///run/keel.sock     | must be http://HOST:PORT",
                "http://h                  | the port is missing",
                "http://h:                 | the port is missing",
                "http://[::1]              | the port is missing",
                "http://h:65536            | \"65536\" is not a port",
                "http://h:99999999999999   | is not a port",
                "http://h:-1               | \"-1\" is not a port",
                "http://h:http             | \"http\" is not a port",
                "http://:2379              | the host is missing; 0.0.0.0 means all addresses",
                "http://::1:2379           | an IPv6 address must be in brackets",
                "http://[::g]:2379         | [::g] is not an IPv6 address",
                "http://[localhost]:2379   | is not an IPv6 address",
                "http://256.0.0.1:2379     | neither a host name nor an address",
                "http://127.1:2379         | neither a host name nor an address",
                "http://-a:2379            | neither a host name nor an address",
                "http://a..b:2379          | neither a host name nor an address",
                "http://a:b:2379           | an IPv6 address must be in brackets",
                "http://h:1/health         | only scheme, host and port",
                "http://h:1//              | only scheme, host and port",
                "http://h:1?x              | only scheme, host and port",
                "http://user@h:1           | only scheme, host and port",
                "http://h:1 http://i:1     | separate several URLs with commas",
                "http://$HOST:1            | neither a host name nor an address",
            })
    void what_is_wrong_is_said(String text, String cause) {
        assertThatThrownBy(() -> Endpoint.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(cause)
                .hasMessageContaining("http://");
    }
}
