# The table of consensus.sh. Input: "ROW METRIC PEER VALUE", sorted by value.

{
	values[$1, $2, $3, ++count[$1, $2, $3]] = $4 + 0
	sums[$1, $2, $3] += $4
}

# HOW is median, max or sum. "" if it was not measured.
function figure(key, how,    n) {
	n = count[key]
	if (!n)
		return ""
	if (how == "median")
		return (values[key, int((n + 1) / 2)] + values[key, int(n / 2) + 1]) / 2
	return how == "max" ? values[key, n] : sums[key]
}

function shown(value) {
	return value == "" ? "-" : sprintf(value < 100 && value != int(value) ? "%.1f" : "%.0f", value)
}

# TARGET is "<=N", ">=N" or "".
function verdict(value, target,    bound) {
	if (value == "" || target == "")
		return ""
	bound = substr(target, 3) + 0
	return target ((target ~ /^</ ? value <= bound : value >= bound) ? " met" : " MISSED")
}

function columns(what, cell, range, etcd, must, high,    text) {
	text = sprintf("%-30s %8s %14s %8s  %-15s %s", what, cell, range, etcd, must, high)
	sub(/ +$/, "", text)
	print text
}

function line(what, row, metric, how, must, high,    key, cell, etcd, range) {
	key = row SUBSEP metric SUBSEP "cell"
	cell = figure(key, how)
	etcd = figure(row SUBSEP metric SUBSEP "etcd", how)
	if (cell == "" && etcd == "")
		return
	if (title) {
		print "\n" title
		columns("", "cell", "min-max", "etcd", "must", "high goal")
		title = ""
	}
	if (how == "median" && count[key] > 1)
		range = shown(values[key, 1]) "-" shown(figure(key, "max"))
	columns(what, shown(cell), range, shown(etcd), verdict(cell, must), verdict(cell, high))
}

function failures(row) {
	if (sums[row, "failed", "cell"] + sums[row, "failed", "etcd"])
		line("  failed calls", row, "failed", "sum", "<=0")
}

function calls(what, row, metric, must, high, p99_must, p99_high) {
	line(what, row, metric, "median", must, high)
	line("  p99 us", row, "p99_us", "median", p99_must, p99_high)
	failures(row)
}

function place(at, read_must, read_high) {
	calls("put, 1 client: p50 us", "put-1-" at, "p50_us", "<=500", "<=300", "<=2000", "<=1000")
	calls("put, 64 clients: calls/s", "put-64-" at, "per_s", ">=15000", ">=30000", "", "<=6000")
	calls("put, 256 clients: calls/s", "put-256-" at, "per_s", ">=20000", ">=45000", "", "<=12000")
	calls("read, 1 client: p50 us", "get-1-" at, "p50_us", read_must, read_high)
	calls("read, 256 clients: calls/s", "get-256-" at, "per_s", ">=60000", ">=150000")
}

function of_etcd(what, row, must,    cell, etcd) {
	cell = figure(row SUBSEP "p50_us" SUBSEP "cell", "median")
	etcd = figure(row SUBSEP "p50_us" SUBSEP "etcd", "median")
	if (cell != "" && etcd != "")
		columns(what, sprintf("%.2f", cell / etcd), "", "", verdict(cell / etcd, must))
}

function failover(what, row) {
	line(what, row, "gap_ms", "median", "<=600", "<=400")
	line("  max", row, "gap_ms", "max", "<=1200")
}

END {
	title = "On the leader's node: the call crosses no gateway; Raft's messages do"
	place("leader", "<=200", "<=150")
	of_etcd("lone put, of etcd's time", "put-1-leader", "<=0.4")
	of_etcd("lone read, of etcd's time", "get-1-leader", "<=0.4")
	title = "On a follower's node: the way to the leader crosses the gateways, too"
	place("follower")

	title = "Faults while 16 clients put; a gap is the longest time without a write"
	failover("leader's node killed: gap ms", "failover-kill")
	failover("leader's node silent: gap ms", "failover-stop")
	line("leader gets SIGTERM: gap ms", "handover-far", "gap_ms", "median")
	line("  max", "handover-far", "gap_ms", "max", "<=50")
	line("  slowest good call, ms", "handover-far", "max_ms", "max")
	line("  failed calls", "handover-far", "failed", "sum", "<=0")
	line("  on its own node: gap ms", "handover-near", "gap_ms", "median", "<=50")
	line("  failed calls", "handover-near", "failed", "sum", "<=0")
	line("minority refuses after ms", "minority", "until_ms", "median", "", "<=300")
	line("  max", "minority", "until_ms", "max", "<=600")

	title = "After many puts of 1,000 keys; the targets are for a million"
	line("puts", "fill", "calls", "max")
	line("  calls/s", "fill", "per_s", "max")
	failures("fill")
	line("largest member: RSS MiB", "memory", "rss_mib", "max", "<=40")
	line("  without mapped files", "memory", "anon_mib", "max", "", "<=16")
	line("restart after kill -9: ms", "restart", "ms", "median", "<=2000", "<=500")

	title = "An empty node rejoins a store of " mib " MiB while 16 clients put"
	line("it takes ms", "rejoin", "ms", "median")
	line("leader's p99 us, usual", "rejoin", "usual_us", "median")
	line("  meanwhile", "rejoin", "p99_us", "median")
	line("  ratio", "rejoin", "ratio", "median", "<=2")
	failures("rejoin")
}
