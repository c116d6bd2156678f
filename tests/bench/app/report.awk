# The table of app.sh, from lines ROUND LOAD PAGE PEER PAGES SECONDS P50_US P99_US CPU_NS SWITCHES.
{
	key = $2 " " $3 " " $4
	if (!(key in seen))
		rows[seen[key] = ++n_rows] = key
	values[key " rate", $1] = $5 / $6
	values[key " p50", $1] = $7 / 1000
	values[key " p99", $1] = $8 / 1000
	values[key " cpu", $1] = $9 / $5 / 1000
	values[key " switches", $1] = $10 / $5
}

END {
	printf "%-24s %9s %14s %16s %8s %8s\n", "median", "pages/s", "CPU us a page", "switches a page",
		"p50 ms", "p99 ms"
	for (i = 1; i <= n_rows; i++) {
		key = rows[i]
		printf "%-24s %9.0f %14.1f %16.1f %8.2f %8.2f\n", key, median(key " rate"),
			median(key " cpu"), median(key " switches"), median(key " p50"), median(key " p99")
	}
	for (i = 1; i <= n_rows; i++) {
		split(rows[i], words)
		part = words[1] " " words[2]
		if (!((part " grpc") in seen))
			continue
		if (words[3] == "cell-go" && words[1] == "full")
			target(part ": CPU time of gRPC, over Go cells'", part " grpc cpu",
				rows[i] " cpu", rows[i] " cpu", ">=", 6)
		if (words[3] == "cell")
			target(part ": CPU time of gRPC, over Cell's", part " grpc cpu", part " cell cpu",
				part " cell cpu", ">=", words[1] == "full" ? 9 : 3)
	}
}
