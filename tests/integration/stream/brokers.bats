#!/usr/bin/env bats
# The cell nats against its server. `make check-stream` runs this for Kafka, too: SERVER=kafka.

load brokers/story
load "$CELL_TOP/tests/lib/follow"

kind=${SERVER:-nats}

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return
	export safe_address mutual_address
	mutual_address=127.0.0.1:$(free_port)
	safe_address=127.0.0.1:$(free_port)
	for name in ours other; do
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
			-addext subjectAltName=DNS:localhost -keyout $name.key -out $name.pem 2>/dev/null
	done
	cat ours.key ours.pem >both.pem
	client_build
	if [ "$kind" = nats ]; then
		server_start nats "$PWD/server"
	else
		KAFKA_LISTENERS=,SASL_SSL://$safe_address,SSL://$mutual_address server_start kafka "$PWD/server" \
			"advertised.listeners=PLAINTEXT://\$address,SASL_SSL://localhost:${safe_address#*:},SSL://localhost:${mutual_address#*:}" \
			ssl.client.auth=required ssl.truststore.type=PEM "ssl.truststore.location=$PWD/other.pem" \
			ssl.keystore.type=PEM "ssl.keystore.location=$PWD/both.pem" sasl.enabled.mechanisms=PLAIN \
			'listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_ada="sesame";'
	fi
}
teardown_file() { server_stop; }
setup() {
	cd "$BATS_FILE_TMPDIR" || return
	node_start
	server_use
	topic=t.$BATS_TEST_NUMBER
}
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell health || true
	server_home=$dir/safe server_stop
	node_stop
}

@test "records come back as they were, from any offset" {
	ensure
	record='{"headers":[{"name":"x-note","value":"IDUwJQ0KbGluZSA="}],"key":"AP8KJTQx","value":"AAEC"}'
	ask append "\"records\": [$record]"
	[ "$(ask read '"max": 1' | jq -c '.records[0] | {headers, key, value}')" = "$record" ]
	put two
	[ "$(put three | jq -r '.receipts[0].offset')" = 2 ]
	[ "$(values '"from": 2')" = three ]
	[ "$(values '"from": 3')" = '' ]
	[ "$(ask get_bounds | jq -r .end)" = 3 ]
	run -1 ask read '"from": 4'
	[[ $output == *'the server has lost records'* ]]

	values '"from": 3, "waits": true' >later 3>&- &
	put four
	wait $!
	[ "$(<later)" = four ]
	at=$(ask read '"from": 3, "max": 1' | jq -r '.records[0] | .time_ms // .timeMs')
	[ "$(ask find "\"time_ms\": $at" | jq -r .offset)" = 3 ]
	[ "$(ask find "\"time_ms\": $((at + 60000))" | jq -r .offset)" = 4 ]
}

@test "a record that is too large fails alone" {
	ensure
	printf '{"topic": "%s", "records": [{"value": "YQ=="}, {"value": "%s"}, {"value": "Yg=="}]}' \
		"$topic" "$(head -c 2000000 /dev/zero | base64 -w0)" >large.json
	[ "$(cell call "$kind" append - <large.json | jq -c '[.receipts[] | (.refusal // "") != ""]')" = '[false,true,false]' ]
	[ "$(ask get_bounds | jq -r .end)" = 2 ]
}

# The server's own words for how long it keeps $topic, and for a setting that Cell does not know.
settings_are() {
	if [ "$kind" = nats ]; then
		[ "$(nats ask '$JS.API.STREAM.INFO.THEIRS' '' | jq -r '.config | "\(.max_age / 1000000) \(.max_bytes)"')" = "$1 5000000" ]
	else
		kafka_configs "$topic" --describe >configs
		grep -q " retention.ms=$1 " configs
		grep -q ' retention.bytes=5000000 ' configs
	fi
}

@test "a topic is adopted, and never shrinks" {
	if [ "$kind" = nats ]; then
		nats ask '$JS.API.STREAM.CREATE.THEIRS' "{\"name\": \"THEIRS\", \"subjects\": [\"$topic\", \"other\"],
			\"max_age\": 7200000000000, \"max_bytes\": 5000000}"
		nats put other noise
	else
		[ "$(cell call kafka ensure "{\"name\": \"$topic\"}" | jq .partitions)" = 3 ]
		kafka_configs "$topic" --alter --add-config retention.ms=7200000,retention.bytes=5000000
		[ "$(ensure '"retention_ms": 1000' | jq .partitions)" = 3 ]
		run -1 ask read '"partitions": 1'
		[[ $output == *'has grown to 3 partitions'* ]]
	fi
	ensure '"retention_ms": 3600000'
	settings_are 7200000
	ensure '"retention_ms": 9000000'
	settings_are 9000000
	[ "$(values '"from": 0')" = '' ]
	[ "$kind" = nats ] || return 0
	nats ask '$JS.API.STREAM.CREATE.QUEUE' '{"name": "QUEUE", "subjects": ["queue"], "retention": "workqueue"}'
	topic=queue run -1 ensure
	[[ $output == *"the stream 'QUEUE' drops messages that were read"* ]]
}

@test "one node has a group, until it is released" {
	ensure
	put one
	ask claim '"group": "g"'
	until_so 60 ask commit '"group": "g", "offset": 1'
	reader=$(cell "$kind" --json | jq -r ".groups[] | select(.topic == \"$topic\" and .is_here) | .reader")
	ask await_loss '"group": "g"' >/dev/null 3>&- &
	waiter=$!
	(
		node_start
		trap node_stop EXIT
		server_use
		run -1 ask commit '"group": "g", "offset": 0'
		run -1 ask claim '"group": "g"'
		[[ $output == *"\`cell $kind release $reader\`"* ]]
		kill -0 "$waiter"
		cell "$kind" release "$reader"
		ask claim '"group": "g"'
		[ "$(ask get_position '"group": "g"' | jq -r .offset)" = 1 ]
		ask forget '"group": "g"'
	)
	wait "$waiter"
	ask claim '"group": "g"'
	[ "$(ask get_position '"group": "g"' | jq -r '.offset // 0')" = 0 ]
	run -3 cell "$kind" release nobody
}

@test "TLS and the password are checked, and health names each fault" {
	[ "$kind" = kafka ] || {
		local server_home server_address
		server_start nats "$dir/safe" "tls { cert_file: \"$PWD/ours.pem\", key_file: \"$PWD/ours.key\" }" \
			'authorization { user: ada, password: sesame }'
		safe_address=$server_address
	}
	cp ours.pem other.pem "$CELL_STATEDIR/$kind"
	use() { server_address=$1:${safe_address#*:} server_use 'tls = yes' "ca-file = $2" 'user = ada' 'password-secret = word'; }

	server_use 'password = sesame'
	run -4 ensure
	[[ $output == *"$kind.conf:2:1"*password-secret* ]]
	use localhost other.pem
	until_so 60 health_says 'cell secret set word'
	printf wrong | cell -q secret set word --cell "$kind"
	until_so 60 health_says 'SSL handshake'
	use 127.0.0.1 ours.pem
	cell -q retire "$kind"
	run -4 ensure
	[[ $output == *'SSL handshake'* ]]
	use localhost ours.pem
	until_so 60 health_says 'Auth'
	printf sesame | cell -q secret set word --cell "$kind"
	until_so 60 cell health "$kind"
	ensure
	put sealed
	[ "$(values '"from": 0')" = sealed ]
}

@test "a client certificate comes from a secret, also with the line ends of Windows" {
	[ "$kind" = kafka ] || {
		local server_home server_address
		server_start nats "$dir/safe" "tls { cert_file: \"$PWD/ours.pem\", key_file: \"$PWD/ours.key\"" \
			"ca_file: \"$PWD/other.pem\", verify: true }"
		mutual_address=$server_address
	}
	cp ours.pem "$CELL_STATEDIR/$kind"
	server_address=localhost:${mutual_address#*:} server_use 'tls = yes' 'ca-file = ours.pem' 'certificate-secret = own'
	cell -q secret set own --cell "$kind" <other.pem
	run -4 ensure
	[[ $output == *"'own' must have a certificate and its key"* ]]
	cell -q secret set own --cell "$kind" <both.pem
	until_so 60 health_says 'no connection to localhost'
	sed 's/$/\r/' other.pem other.key | cell -q secret set own --cell "$kind"
	until_so 60 cell health "$kind"
	ensure
	put known
	[ "$(values '"from": 0')" = known ]
}

# theirs_put KEY VALUE CONTENT-TYPE, and theirs_get TOPIC N: another program's client
theirs_put() {
	if [ "$kind" = nats ]; then
		nats put asked "$2" cell-key "$1" ${3:+content-type "$3"}
	else
		printf %s "$2" >value
		kcat -P -X partitioner=murmur2_random -b "$server_address" -t asked -k "$1" ${3:+-H "content-type=$3"} value
	fi
}
theirs_get() {
	if [ "$kind" = nats ]; then
		nats get "$@"
	else
		timeout 60 kcat -Cq -b "$server_address" -t "$1" -c "$2" -f '%k|%h|%s\n' |
			sed -E 's/\|[^|]*content-type=([^,|]*)[^|]*\|/|\1|/'
	fi
}

@test "other programs read our records, and we handle theirs" {
	MANIFEST='[uses]\nstream = app macro' http_build echo "$BATS_TEST_DIRNAME/brokers/echo.c"
	cell -q run "$dir/echo"
	topic=asked until_so 60 ask get_bounds
	theirs_put ada '{"who": "ada", "text": "json"}' application/json
	theirs_put ada $'\xff\xff\xff' ''
	theirs_put ada $'\x0a\x03ada\x12\x05proto' ''
	cell -q stream publish asked '{"who": "ada", "text": "ours"}'
	topic=answered until_so 60 ask get_bounds
	theirs_get answered 3 | tr -d '\n\3\4\5\22' >got
	[ "$(<got)" = "$(printf 'ada|application/x-protobuf|ada%s' json proto ours)" ]
	[ "$(cell stream lag asked --json | jq '.groups[0].dead')" = 1 ]
	[ "$(theirs_get asked.echo.dead 1 | tail -c 4)" = $'\xff\xff\xff' ]

	# A second node refuses the group, and says why.
	first=$dir
	(
		node_start
		trap node_stop EXIT
		server_use
		cell -q run "$first/echo"
		kind=stream until_so 60 health_says "another node reads this group"
	)
}

@test "messages of the embedded log are not left behind in silence" {
	rm "$CELL_STATEDIR/stream/stream.conf"
	MANIFEST='[uses]\nstream = app macro' http_build echo "$BATS_TEST_DIRNAME/brokers/echo.c"
	cell -q stream publish asked '{"who": "ada"}'
	server_use
	cell -q retire stream
	run ! cell stream topics
	[[ $output == *'group echo of asked has 1 unread'* ]]
}

@test "a reader, its positions and its claims of format 1 go on" {
	local kept=$CELL_TOP/tests/formats/broker-1
	topic=kept
	cp "$kept/reader" "$CELL_STATEDIR/$kind"
	ensure
	cp -r "$kept/positions" "$CELL_STATEDIR/$kind"
	cell "$kind"
	topic=cell-claims ask append "\"records\": $(jq -Rn '[inputs | split("=") |
		{key: (.[0] | @base64), value: (.[1] | @base64)}]' "$kept/claims")"
	[ "$(cell "$kind" --json | jq -r '.groups[] | select(.topic == "kept") | .group, .reader' | xargs)" = \
		'billing node1-0a1b2c3d mail node2-99887766' ]
	ask claim '"group": "billing"'
	run -1 ask claim '"group": "mail"'
	[ "$(ask get_position '"group": "billing"' | jq -r .offset)" = 42 ]
}

@test "a topic that NATS has lost is made anew, and none of its new messages is skipped" {
	[ "$kind" = nats ] || skip 'only for NATS'
	ensure
	put old
	ask claim '"group": "g"'
	ask commit '"group": "g", "offset": 1'
	nats ask "\$JS.API.STREAM.DELETE.${topic/./\~}" ''
	run ! put lost
	[[ $output == *'run: cell retire stream && cell run stream'* ]]
	ensure
	put new
	[ "$(ask get_position '"group": "g"' | jq -r '.offset // 0')" = 0 ]
}

# Another team's topic, which keeps its messages for an hour.
theirs_create() {
	if [ "$kind" = nats ]; then
		jetstream "STREAM.CREATE.${topic/./}" "{\"name\": \"${topic/./}\", \"subjects\": [\"$topic\"], \"max_age\": 3600000000000}"
	else
		kafka create "$topic" retention.ms 3600000
	fi
}
theirs_replace() {
	if [ "$kind" = nats ]; then
		jetstream "STREAM.DELETE.${topic/./}"
	else
		kafka delete "$topic"
	fi
	theirs_create
	orders_put "$@"
}

@test "a topic that others make again is read from its start" {
	theirs_create
	orders_put 1 -2
	reader_start
	await_got '1 -2'
	until_so 50 prints 2 position

	# While the group is away. The second dead letter has the offset of the first.
	stream_stop
	cell -q retire "$kind"
	theirs_replace 3 -4 5
	stream_resume
	await_got '1 -2 3 -4 5'
	[ "$(lag .dead)" = 2 ]
	cell stream redrive --discard "$topic" billing
	loss_accept
	cell health stream

	# While it reads: with more messages than before, and with fewer.
	theirs_replace 6 7 8 9
	await_got '1 -2 3 -4 5 6 7 8 9'
	loss_accept
	theirs_replace 10
	await_got '1 -2 3 -4 5 6 7 8 9 10'
}

@test "the server's position does not outlast its topic" {
	theirs_create
	orders_put 1
	until_so 60 ask commit '"group": "billing", "offset": 1'
	[ "$(position)" = 1 ]
	theirs_replace 2 3
	until_so 20 prints 0 position
}

@test "a landmark of format 2 is checked" {
	topic=marked
	cp -r "$CELL_TOP/tests/formats/broker-2/landmarks" "$CELL_STATEDIR/$kind"
	ensure
	orders_put 1 2 3
	run -4 ask read '"group": "billing", "from": 2'
	[[ $output == *'was made again'* ]]
}

@test "a subscriber leaves a topic's retention alone, and so does a publish by hand" {
	theirs_create
	reader_start
	cell -q stream publish "$topic" '{"id": 1}'
	await_got 1
	if [ "$kind" = nats ]; then
		[ "$(jetstream "STREAM.INFO.${topic/./}" | jq .config.max_age)" = 3600000000000 ]
	else
		kafka_configs "$topic" --describe | grep ' retention.ms=3600000 '
	fi
}

@test "the page's example works" {
	rm -r "${CELL_STATEDIR:?}"/{stream,"$kind"}
	KIND=$kind SERVER=$server_address follow cell-broker.7 EXAMPLES
}

@test "health shows a server that is away, and the cell finds it again" {
	ensure
	put before
	server_stop
	until_so 60 health_says "no connection to $server_address"
	run -4 put lost
	server_run
	until_so 300 put after
	cell health "$kind"
	[ "$(values '"from": 0')" = 'before after' ]
}
