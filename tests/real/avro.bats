#!/usr/bin/env bats
# cell-avro(7), with Kafka, Apicurio's registry and Confluent's client. See `make check-avro`.
# shellcheck disable=SC2086,SC2154 # options; the helpers set variables

load "$CELL_TOP/tests/integration/stream/brokers/story"

tools=$CELL_BUILD/real/avro
apicurio=2.6.13.Final

tools_fetch() {
	[ ! -e "$tools/ready" ] || return 0
	mvn -q -B dependency:copy -DoutputDirectory="$tools" \
		-Dartifact=io.apicurio:apicurio-registry-app:$apicurio:tar.gz:all
	tar -C "$tools" -xf "$tools"/*.tar.gz
	python3 -m venv "$tools/python"
	"$tools/python/bin/pip" -q install 'confluent-kafka[avro]'
	touch "$tools/ready"
}

registry_ask() { curl -fsS --noproxy '*' -H 'Content-Type: application/json' "$registry/$1" "${@:2}"; }

setup_file() {
	export port registry registry_pid no_proxy=127.0.0.1
	cd "$BATS_FILE_TMPDIR" || return
	tools_fetch
	port=$(free_port)
	registry=http://127.0.0.1:$port/apis/ccompat/v7
	java $KAFKA_JAVA -Dquarkus.http.host=127.0.0.1 -Dquarkus.http.port=$port \
		-jar "$tools"/*-runner.jar >registry.log 2>&1 3>&- &
	registry_pid=$!
	server_start kafka "$BATS_FILE_TMPDIR/server" num.partitions=1 auto.create.topics.enable=true
	until_so 300 registry_ask config -X PUT -d '{"compatibility": "BACKWARD"}'
	# Its first registration may take longer than the cell waits.
	registry_ask subjects/warm/versions -d "$(record Warm '{id: "int"}' | jq '{schema: tojson}')"
}
teardown_file() {
	kill -9 "$registry_pid"
	server_stop
}
setup() {
	node_start
	server_use
	topic=t$BATS_TEST_NUMBER
	mkdir "$CELL_RUNDIR/kafka.cell.d"
	printf '[sandbox]\nhosts = http://127.0.0.1:%s\n' "$port" >"$CELL_RUNDIR/kafka.cell.d/registry.conf"
	avro_use topics
	sed "s/TOPIC/$topic/" "$BATS_TEST_DIRNAME/avro/shop.c" >"$dir/shop.c"
	MANIFEST='[uses]\nstream = app macro' http_build shop "$dir/shop.c"
	cell -q run "$dir/shop"
}
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell health --json || cell stream dead "$topic" billing || true
	[ -z "${proxy_pid:-}" ] || kill "$proxy_pid"
	node_stop
}

# avro_use KEY [URL]
avro_use() { printf 'registry = %s\n%s = other, %s\n' "${2:-$registry}" "$1" "$topic" >"$CELL_STATEDIR/kafka/avro.conf"; }
confluent() { "$tools/python/bin/python" "$BATS_TEST_DIRNAME/avro_client.py" "$server_address" "$registry" "$topic" "$@"; }
has_got() { grep -qF "got:$1;" "$CELL_RUNDIR"/log/shop*; }

# record NAME FIELDS: a schema, from a jq object of types
record() { jq -nc "{type: \"record\", name: \"$1\", fields: ($2 | to_entries | map({name: .key, type: .value}))}"; }

@test "we read Confluent's older schema, and it reads our newer one" {
	confluent put "$(record Order '{cents: "int", gone: "string"}')" '{"cents": -5, "gone": "x"}'
	until_so 60 has_got 0/-5/0/0//0
	cell call shop place '{"id": "18446744073709551615", "cents": -9, "state": "STATE_PAID", "note": "grüß",
		"placed": "2001-09-09T01:46:40.000001Z", "items": [{"name": "tea", "price": 0.5}], "gift": {}}'
	until_so 60 has_got 18446744073709551615/-9/1/1000000000000001/grüß/1
	cell stream publish "$topic" '{"id": 3}'
	confluent get 3 | tee "$dir/read"
	jq -se '.[1] == {id: "18446744073709551615", cents: -9, state: "STATE_PAID", note: "grüß",
		placed: "2001-09-09 01:46:40.000001+00:00", items: [{name: "tea", price: 0.5}], gift: {name: "", price: 0}}
		and .[2].id == "3" and .[2].gift == null' "$dir/read"
	[ "$(registry_ask "subjects/$topic-value/versions")" = '[1,2]' ]
	cell stream tail "$topic" | grep tea
	cell health
}

@test "an adopted topic keeps the schema of its owner" {
	local item
	item=$(record Item '{name: "string", price: "float"}')
	confluent put "$(record com.example.Sale "{id: \"long\", cents: \"int\", note: [\"null\", \"string\"],
		state: {type: \"enum\", name: \"State\", symbols: [\"PAID\", \"NEW\"]},
		placed: {type: \"long\", logicalType: \"timestamp-millis\"}, items: {type: \"array\", items: $item}}")" \
		'{"id": 1, "cents": 2, "note": null, "state": "PAID", "placed": 3, "items": []}'
	until_so 60 has_got 1/2/1/3000//0
	run -4 cell call shop place '{"id": 2}'
	[[ $output == *adopted-topics* ]]
	avro_use adopted-topics
	cell call shop place '{"id": 2, "placed": "2001-09-09T01:46:40Z"}'
	run -2 cell call shop place '{"cents": 3000000000}'
	[[ $output == *'cents: the value does not fit'* ]]
	confluent get 2 | jq -se '.[1] | .id == 2 and .state == "NEW"'
	[ "$(registry_ask "subjects/$topic-value/versions")" = '[1]' ]
}

@test "records wait for a registry that is away, and bad ones become dead letters" {
	rm "$CELL_STATEDIR/kafka/avro.conf"
	confluent put "$(record Order '{id: "int"}')" '{"id": 1}'
	until_so 60 prints 1 lag .dead
	kind=kafka ask append '"records": [{"value": "AAAA//8C"}]'
	until_so 60 prints 2 lag .dead

	avro_use topics "$registry/wrong"
	confluent put "$(record Order '{id: "int"}')" '{"id": 2}'
	kind=stream until_so 60 health_says 'schema registry'
	run -4 cell call shop place '{"id": 3}'
	avro_use topics
	until_so 60 has_got 2/0/0/0//0
	run cell stream redrive "$topic" billing
	until_so 60 has_got 1/0/0/0//0
	cell stream dead "$topic" billing 2>&1 | grep 'schema 65535.*no such schema'
}

@test "an older publisher keeps a member that the newest struct lacks, or is refused" {
	cell call shop place '{"id": 1}'
	sed 's/double price/[[cell::field(9)]] double weight/; s/"shop"/"newer"/; /stream::subscribe/,$d' "$dir/shop.c" >"$dir/newer.c"
	MANIFEST='[uses]\nstream = app macro' http_build newer "$dir/newer.c"
	cell -q run "$dir/newer"
	cell call newer place '{"gift": {"weight": 2}}'
	cell call shop place '{"gift": {"price": 3}}'
	confluent get 3 | jq -se '.[1].gift.weight == 2 and .[2].gift.price == 3'

	node_kill kafka
	until_so 60 cell call newer place '{}'
	run -2 cell call shop place '{"gift": {"price": 4}}'
	[[ $output == *'no field 2'*'restart the publisher'* ]]
	cell -q retire shop
	cell -q run "$dir/shop"
	cell call shop place '{"gift": {"price": 4}}'
}

@test "the registry gets the user and the password" {
	local door
	door=127.0.0.1:$(free_port)
	python3 "$BATS_TEST_DIRNAME/avro/login_proxy.py" "${door#*:}" "$registry" 'ada:open sesame' 3>&- &
	proxy_pid=$!
	until_so 60 curl -s "http://$door"
	printf '[sandbox]\nhosts = http://%s\n' "$door" >"$CELL_RUNDIR/kafka.cell.d/registry.conf"
	avro_use topics "http://$door"
	printf 'user = ada\npassword-secret = login\n' >>"$CELL_STATEDIR/kafka/avro.conf"
	cell -q secret set login --cell kafka <<<wrong
	run -4 cell call shop place '{"id": 1}'
	[[ $output == *'answers 401'* ]]
	cell -q secret set login --cell kafka <<<'open sesame'
	cell call shop place '{"id": 2}'
	until_so 60 has_got 2/0/0/0//0
}

@test "personal members pass in a header, and Confluent's client reads them as empty" {
	load ../integration/personal/club
	topic=people
	avro_use topics
	club_start
	topic_is_sealed
	confluent get 1 | jq -e '.id == "7" and .name == "" and .home == {country: "no", lines: []}'
	holds_only_envelopes "$server_home"
}
