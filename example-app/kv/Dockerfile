# An image of the server. Build the jar first, then, in the directory of this file:
#   docker build -t keel-kv -f Dockerfile ..
# The server listens only inside its container until you name other URLs. With http, any caller can read and change all keys:
#   docker run -p 127.0.0.1:2379:2379 -e ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 -v keel:/data keel-kv
FROM eclipse-temurin:25-jre
COPY keel-kv target/keel-kv.jar /opt/keel/
# Writes the archive of classes, with which servers start twice as fast.
RUN /opt/keel/keel-kv server --help >/dev/null && useradd --system keel && install -d -o keel -m 700 /data
USER keel
VOLUME /data
EXPOSE 2379 2380
# For a cluster, set the URLs and ETCD_INITIAL_CLUSTER as for etcd.
ENV ETCD_DATA_DIR=/data/member
ENTRYPOINT ["/opt/keel/keel-kv"]
CMD ["server"]
