#!/usr/bin/env bats
# Kafka as others run it: with rights, compacted topics and new partitions. See `make check-stream`.

load "$CELL_TOP/tests/integration/stream/brokers/story"

kind=kafka

setup_file() {
	local security=org.apache.kafka.common.security
	export guarded_address
	guarded_address=127.0.0.1:$(free_port)
	client_build
	KAFKA_LISTENERS=,ADA://$guarded_address server_start kafka "$BATS_FILE_TMPDIR/server" \
		listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,ADA:SASL_PLAINTEXT \
		sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512 super.users=User:ANONYMOUS \
		authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer \
		"listener.name.ada.plain.sasl.jaas.config=$security.plain.PlainLoginModule required user_ada=\"sesame\";" \
		"listener.name.ada.scram-sha-512.sasl.jaas.config=$security.scram.ScramLoginModule required;"
}
teardown_file() { server_stop; }
setup() {
	node_start
	server_use
	topic=t$BATS_TEST_NUMBER
}
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell health || true
	node_stop
}

ada_use() {
	server_address=$guarded_address server_use 'user = ada' 'password-secret = word' "$@"
	printf sesame | cell -q secret set word --cell kafka
}
links_count() { cat "$CELL_RUNDIR"/log/kafka* | grep -c connected; }
server_position() (
	node_start
	trap node_stop EXIT
	server_use
	position
)

@test "a record that is refused for good fails alone, and the link stays" {
	kafka create "$topic" cleanup.policy compact
	records=$(jq -nc '["a", "", "", "b", "", "c"] | map(@base64 | {key: ., value: .})')
	ask append "\"records\": $records" >"$dir/receipts"
	[ "$(jq -c '[.receipts[] | .refusal // "" | test("needs a key")]' "$dir/receipts")" = '[false,true,true,false,true,false]' ]
	[ "$(values '"from": 0')" = 'a b c' ]
	[ "$(links_count)" = 1 ]
}

@test "a tombstone is a dead letter, unless the subscriber asks for it" {
	kafka create "$topic" cleanup.policy compact
	orders_put 1
	echo ada: | kcat -P -b "$server_address" -t "$topic" -K : -Z
	# An empty value is a message of zeros.
	ask append '"records": [{"key": "YWRh"}]'
	orders_put 2
	reader_start
	await_got '1 0 2'
	cell stream dead "$topic" billing | grep 'add `bool cell_tombstone`'
	cell -q retire reader
	rm -r "$dir/reader"
	reader_start s/is_deleted/cell_tombstone/
	cell stream redrive "$topic" billing
	await_got '1 0 2 deleted'
}

@test "offsets that expire bring back no dead letter and no message" {
	kafka create "$topic"
	orders_put -1
	reader_start
	until_so 50 prints 1 lag .dead
	cell stream redrive --discard "$topic" billing
	stream_stop
	cell -q retire kafka
	kafka expire "$topic.billing.dead" billing
	kafka expire "$topic" billing
	stream_resume
	[ "$(lag .dead)" = 0 ]
	until_so 50 prints 1 server_position
}

@test "a topic that is made again with older records is read from its start" {
	kafka create "$topic"
	orders_put 1
	reader_start
	until_so 50 prints 1 server_position
	stream_stop
	cell -q retire kafka
	kafka delete "$topic"
	kafka create "$topic"
	kafka backfill "$topic" '{"id": 2}' '{"id": 3}'
	stream_resume
	await_got '1 2 3'
}

@test "a group reads added partitions, and the old ones" {
	kafka create "$topic"
	orders_put 1
	reader_start
	await_got 1
	kafka grow "$topic" 3
	partition=2 until_so 50 orders_put 2
	await_got '1 2'
	orders_put 3
	await_got '1 2 3'
	cell health stream
}

@test "a subscriber needs only Read on the topic, and each missing right is named" {
	kafka create "$topic" retention.ms 3600000
	orders_put 1 -2
	kafka allow "$topic" topic read
	kafka allow billing group read
	ada_use
	reader_start
	kind=stream until_so 50 health_says "on the topic 'cell-claims'"
	for right in create read write describe_configs; do
		kafka allow cell-claims topic $right
		kafka allow "$topic.billing.dead" topic $right
	done
	until_so 50 prints 1 lag .dead
	[[ $(got) == '1 -2'* ]]
	cell stream redrive --discard "$topic" billing
	kind=stream health_says "needs Delete on the topic '$topic.billing.dead'"
	kafka allow "$topic.billing.dead" topic delete
	until_so 50 prints '""' lag '.trouble // ""'
	cell stream drop "$topic" billing

	links=$(links_count)
	run -4 put no
	[[ $output == *"needs Write on the topic '$topic'"* ]]
	kafka allow "$topic" topic write
	until_so 50 put yes
	[ "$(links_count)" = "$links" ]
}

@test "a refusal of SCRAM names the library that Kafka 4 needs" {
	ada_use 'mechanism = SCRAM-SHA-512'
	run -4 ensure
	if pkg-config --atleast-version 2.6.1 rdkafka; then
		health_says 'Authentication failed during'
	else
		health_says 'SCRAM on Kafka 4 needs librdkafka 2.6.1'
	fi
}
