package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the URLs that people type, and those that a chat has cut off. */
class AddressTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        figure8                              | unknown scenario 'figure8'
        time=5&election                      | unknown scenario 'time=5'
        group-0                              | from 1 to 9
        group-x                              | 'x'
        lost-write&ectd                      | unknown option 'ectd'
        lost-write&etcd=false                | 'etcd' takes no value
        election&etcd                        | no difference
        election&at=abc                      | at: 'abc'
        election&at=99999999999              | from 0 to 3600000
        election&at=1&at=2                   | 'at' occurs twice
        group-3&do=                          | cut off
        group-3&do=9                         | cut off
        group-3&do=900.kill:1,               | cut off
        group-3&do=900.ki                    | unknown action: ki
        group-3&do=900.kill                  | missing argument
        group-3&do=900.kill:                 | an argument of kill:
        group-3&do=900.kill:1:2              | too many arguments
        group-5&do=2000.cut:1:9              | no member 9
        group-5&do=2000.cut:1:1              | occurs twice
        group-5&do=2000.isolate:9            | no member 9
        group-5&do=2000.transfer:9           | no member 9
        group-3&do=900.change                | missing argument
        group-3&do=900.change:-              | a removal in change:-
        group-3&do=900.kill:1,90.start:1     | the time in 90.start:1
        seed=abc                             | seed: 'abc'
        seed=17&member=5                     | unknown option 'member'
        seed=17&members=0                    | members: '0'
        seed=17&hosts=carefull               | carefull
        seed=17&without=x                    | unknown difference 'x'
        seed=17&schedule=1200:CRA            | invalid schedule '1200:CRA'
        seed=17&schedule=-5:CRASH:2:0:17:800 | negative time
        seed=17&schedule=5:CRASH:2:0:17:-800 | negative time
        """)
    void a_wrong_part_is_named(String address, String message) {
        assertThat(Playground.open(address)).contains(message);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lost-write&etcd&at=7",
                "Lost-Write&ETCD&&at=7&",
                " lost-write & etcd & at = 7 ",
                "at=7&etcd&lost-write"
            })
    void case_order_spaces_and_empty_parts_do_not_matter(String address) {
        assertThat(Playground.open(address)).isEmpty();
        assertThat(Playground.opened()).isEqualTo("{\"at\":7,\"name\":\"lost-write\",\"likeEtcd\":true}");
    }

    @Test
    void a_time_without_a_scenario_opens_the_first_one() {
        assertThat(Playground.open("&at=2500")).isEmpty();
        assertThat(Playground.opened()).isEqualTo("{\"at\":2500,\"name\":\"group-5\",\"likeEtcd\":false}");
    }

    @Test
    void a_seed_takes_the_options_of_the_command_line() {
        SimulationOptions options = SimulationOptions.defaults()
                .withMembers(3)
                .withClients(2)
                .withMillis(4000)
                .withFaultsPerMinute(0)
                .withHostChoices(HostChoices.CAREFUL);
        Address address = Address.parse("seed=17&members=3&clients=2&millis=4000&faults=0&hosts=careful");

        assertThat(SeedRun.of(address.options()).traceHash())
                .isEqualTo(Simulation.run(options, 17).traceHash());
    }
}
