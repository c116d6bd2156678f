# The table of streams.sh, from lines "ROUND SYNC PEER RATE". It needs rounds.awk.

{ values[$2 " " $3, $1] = $4 }

function rate(key) { return (key, 1) in values ? sprintf("%.0f", median(key)) : "-" }

END {
	printf "%-12s %12s %12s   messages a second\n", "", "sync each", "no sync"
	n = split("embedded nats cell-nats kafka cell-kafka", peers)
	for (p = 1; p <= n; p++)
		printf "%-12s %12s %12s\n", peers[p], rate("yes " peers[p]), rate("no " peers[p])
	split("yes no", syncs)
	for (s = 1; s <= 2; s++) {
		k = syncs[s] " "
		how = s == 1 ? "sync each: " : "no sync: "
		target(how "embedded / JetStream", k "embedded", k "nats", k "nats", ">=", 2)
		target(how "embedded / Kafka", k "embedded", k "kafka", k "kafka", ">=", 2)
		target(how "Kafka through Cell / librdkafka", k "cell-kafka", k "kafka", k "kafka", ">=", 0.7)
	}
}
