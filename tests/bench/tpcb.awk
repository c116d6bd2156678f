# The report of tpcb.sh, from lines "ENGINE WAY ROUND WALL_US CPU_US COMMITS FAILURES RUNS".
# It needs rounds.awk.

{
	key = $1 " " $2
	values[key, $3] = $5 / ($6 ? $6 : 1)
	values[key " rate", $3] = $6 * 1e6 / $4
	commits[key] += $6
	failures[key] += $7
	runs[key] += $8
	n_failures += $7
}
$3 == 1 { keys[++n_keys] = key }

END {
	printf "%-20s %9s %10s %9s %6s\n", "", "commits/s", "CPU us", "runs each", "failed"
	for (k = 1; k <= n_keys; k++) {
		key = keys[k]
		printf "%-20s %9.0f %10.0f %9.2f %6d\n", key, median(key " rate"), median(key),
			runs[key] / (commits[key] + failures[key]), failures[key]
	}
	target("CPU time of exec over pgbench", "postgres exec", "postgres pgbench", "postgres pgbench", "<=", 1.5)
	printf "%-50s %5d  =0 %s\n", "failed calls", n_failures, n_failures ? "MISSED" : "met"
}
