# TutorialIT runs this with free ports. A real Prometheus scrapes three of the tutorial's servers, with the tutorial's rules.
FILES=$CHECKOUT/example-app/multiraft/tutorial
mkdir -p src
cp "$FILES/pom.xml" "$FILES/alerts.yml" .
cp -R "$FILES/src/main" src
mvn -B -ntp -q package

port=([1]=7001 [2]=7002 [3]=7003)
peer=([1]=127.0.0.1:7101 [2]=127.0.0.1:7102 [3]=127.0.0.1:7103)
for id in 1 2 3; do
    java -cp 'target/*' shards.Server $id "${port[id]}" "${peer[id]}" "${peer[@]}" 2>$id.log &
    pid[id]=$!
done
cat >prometheus.yml <<YAML
global: { scrape_interval: 1s, evaluation_interval: 1s }
rule_files: [alerts.yml]
scrape_configs:
  - job_name: keel
    static_configs:
      - targets: ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"]
YAML
prometheus --config.file=prometheus.yml --storage.tsdb.path=series --web.listen-address=127.0.0.1:7201 2>prometheus.log &

post() { curl -fs --noproxy '*' --retry 120 --retry-delay 1 --retry-connrefused "$@"; }
query() { post --data-urlencode "query=$1" 127.0.0.1:7201/api/v1/query; }
value() { query "$1" | sed -nE 's/.*"value":\[[0-9.]*,"([^"]*)".*/\1/p'; }

# await NAME QUERY VALUE
await() {
    for _ in {1..180}; do
        [ "$(value "$2")" != "$3" ] || break
        sleep 1
    done
    echo "$1: $(value "$2")"
}

post -d 1,2,3 '127.0.0.1:7001/create/[0-15]' >/dev/null
post -d 'put colour blue' 127.0.0.1:7002/write
await ready 'sum(keel_ready)' 3
await writes 'sum(keel_requests_total{instance="127.0.0.1:7002",operation="write",outcome="OK"}) > bool 0' 1
await 'a sync has a median' 'histogram_quantile(0.5, sum by (le) (keel_sync_seconds_bucket)) > bool 0' 1
echo "rules that fail: $(post 127.0.0.1:7201/api/v1/rules | grep -c '"health":"err"')"

# A busy machine can be slow, but no process is silent.
firing='ALERTS{alertstate="firing",alertname!~".*(Slow|Hangs|Blocked|FillsUp)"}'
await 'firing while healthy' "count($firing) or vector(0)" 0
kill -9 "${pid[3]}"
await 'alerts' 'count(ALERTS{alertstate="firing",alertname="KeelPeerSilent",peer="3"})' 2
echo "firing after the kill: $(query "$firing" | grep -o 'Keel[A-Za-z]*' | xargs)"
