# A Kafka or NATS server on loopback, for the cell stream:
#
#	load "$CELL_TOP/tests/lib/brokers"
#	server_start nats FOLDER     # sets $server_kind, $server_home and $server_address
#	server_use                   # the node of $CELL_STATEDIR keeps its topics there
#	server_stop
#
# Benchmarks read this file, too. It needs only until_so.

free_port() { python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'; }

# server_start KIND FOLDER [CONF-LINE...]: for Kafka, $address in a line is the server's
server_start() {
	export server_kind=$1 server_home=$2 server_address
	server_address=127.0.0.1:$(free_port)
	mkdir -p "$server_home"
	"$1_prepare" "${@:3}"
	server_run
	server_await
}

nats_prepare() {
	printf '%s\n' "listen: $server_address" "jetstream { store_dir: \"$server_home\", ${NATS_JETSTREAM:-} }" "$@" \
		>"$server_home/server.conf"
}

# The JVM costs more than all else here, so it stays small and compiles little.
KAFKA_JAVA=${KAFKA_JAVA:--Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1}

kafka_prepare() {
	local controller jars=$CELL_BUILD/real/kafka
	controller=127.0.0.1:$(free_port)
	cmp -s "$CELL_TOP/tests/lib/kafka-pom.xml" "$jars/pom.xml" || {
		rm -rf "$jars"
		mvn -q -B -f "$CELL_TOP/tests/lib/kafka-pom.xml" dependency:copy-dependencies \
			-DoutputDirectory="$jars" >&2 || return
		cp "$CELL_TOP/tests/lib/kafka-pom.xml" "$jars/pom.xml"
	}
	# A killed broker may come back only when its session has ended.
	cat >"$server_home/server.conf" <<-CONF
		process.roles=broker,controller
		node.id=1
		controller.quorum.voters=1@$controller
		controller.listener.names=CONTROLLER
		listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL
		listeners=PLAINTEXT://$server_address,CONTROLLER://$controller${KAFKA_LISTENERS:-}
		log.dirs=$server_home/data
		log.cleaner.dedupe.buffer.size=2097152
		auto.create.topics.enable=false
		offsets.topic.replication.factor=1
		offsets.topic.num.partitions=1
		transaction.state.log.replication.factor=1
		transaction.state.log.min.isr=1
		transaction.state.log.num.partitions=1
		num.partitions=3
		num.network.threads=1
		num.io.threads=2
		broker.heartbeat.interval.ms=500
		broker.session.timeout.ms=3000
	CONF
	printf '%s\n' "${@//\$address/$server_address}" >>"$server_home/server.conf"
	# shellcheck disable=SC2086 # options
	java $KAFKA_JAVA -cp "$jars/*" kafka.tools.StorageTool format -t Y2VsbC10ZXN0LWthZmthLQ \
		-c "$server_home/server.conf" >"$server_home/log" 2>&1 || { cat "$server_home/log"; return 1; }
}

# kafka_configs TOPIC OPTION...: Kafka's own tool for the settings of a topic
kafka_configs() {
	# shellcheck disable=SC2086 # options
	java $KAFKA_JAVA -cp "$CELL_BUILD/real/kafka/*" kafka.admin.ConfigCommand \
		--bootstrap-server "$server_address" --topic "$@"
}

# server_run: start it, also after it has ended
server_run() {
	if [ "$server_kind" = nats ]; then
		PATH=$PATH:/usr/sbin nats-server -c "$server_home/server.conf" >>"$server_home/log" 2>&1 3>&- &
	else
		# shellcheck disable=SC2086 # options
		java $KAFKA_JAVA -cp "$CELL_BUILD/real/kafka/*" kafka.Kafka "$server_home/server.conf" \
			>>"$server_home/log" 2>&1 3>&- &
	fi
	echo $! >"$server_home/pid"
	disown
}

server_is_gone() { [[ $(ps -o stat= -p "$(<"$server_home/pid")") != [^Z]* ]]; }
server_listens() { : 2>/dev/null <>"/dev/tcp/${server_address/://}"; }
server_is_settled() { server_listens || server_is_gone; }
server_await() {
	until_so 300 server_is_settled
	server_listens || { tail -n 20 "$server_home/log"; return 1; }
}

# server_stop: kill -9
server_stop() {
	[ -s "${server_home:-}/pid" ] || return 0
	kill -9 "$(<"$server_home/pid")" 2>/dev/null || true
	until_so 60 server_is_gone
	rm "$server_home/pid"
}

# server_use [CONF-LINE...]: call it before the cell stream starts
server_use() {
	mkdir -p "$CELL_STATEDIR/stream" "$CELL_STATEDIR/$server_kind"
	echo "server = $server_kind" >"$CELL_STATEDIR/stream/stream.conf"
	printf '%s\n' "servers = $server_address" "$@" >"$CELL_STATEDIR/$server_kind/$server_kind.conf"
}
