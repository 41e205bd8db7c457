# An image of the server. Build the jar first, then, in the directory of this file:
#   docker build -t keel-kv -f Dockerfile .. && docker run -p 2379:2379 -v keel:/data keel-kv
FROM eclipse-temurin:25-jre
COPY keel-kv target/keel-kv.jar /opt/keel/
# Writes the archive of classes, with which servers start twice as fast.
RUN /opt/keel/keel-kv server --help >/dev/null && useradd --system keel && install -d -o keel -m 700 /data
USER keel
VOLUME /data
EXPOSE 2379 2380
# For a cluster, set the advertised URLs and ETCD_INITIAL_CLUSTER as for etcd.
ENV ETCD_DATA_DIR=/data/member \
    ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 \
    ETCD_ADVERTISE_CLIENT_URLS=http://localhost:2379 \
    ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380 \
    ETCD_INITIAL_ADVERTISE_PEER_URLS=http://localhost:2380
ENTRYPOINT ["/opt/keel/keel-kv"]
CMD ["server"]
