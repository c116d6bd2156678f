# The table of replicas.sh. Input: "ROUND PEER CLIENTS METRIC VALUE".

{ values[$2 " " $3 " " $4, $1] = $5 + 0 }
$4 == "failed" { failed[$2] += $5 }

function ranged(key,    value) {
	value = median(key)
	return sprintf("%.0f (%.0f-%.0f)", value, LOW, HIGH)
}

END {
	format = "%-10s %22s %8s %26s %8s %7s\n"
	printf "\n" format, "", "1 client: p50 us", "p99 us", "64 clients: puts/s", "p99 us", "failed"
	n = split(peers, names)
	for (p = 1; p <= n; p++)
		printf format, names[p], ranged(names[p] " 1 p50_us"), int(median(names[p] " 1 p99_us")),
			ranged(names[p] " 64 per_s"), int(median(names[p] " 64 p99_us")), failed[names[p]]
	print ""
	target("a lone raft write's time, over a consensus put's", "raft 1 p50_us",
		"consensus 1 p50_us", "consensus 1 p50_us", "<=", 1.3)
	target("64 writers' puts, over those of the faster peer", "raft 64 per_s",
		"dqlite 64 per_s", "postgres 64 per_s", ">=", 3)
}
