# The image of ../docs/how-to/kubernetes.md. Build the jars first, then, in the directory of this file:
#   docker build -t example.org/bank:1 -f Dockerfile ..
FROM eclipse-temurin:25-jre
WORKDIR /opt/bank
COPY bank/target/lib lib
COPY tool/target/keel-tool.jar .
RUN install -d -o 1000 -m 700 /data
USER 1000
VOLUME /data
EXPOSE 7000 7100
ENTRYPOINT ["java", "--enable-native-access=ALL-UNNAMED", "-cp", "lib/*", "bank.BankServer"]
