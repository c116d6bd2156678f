# The table of conduit.sh, from lines ROUND PART PEER REQUESTS SECONDS CPU_NS P99_US.
{
	if (!($2 in seen))
		parts[seen[$2] = ++n_parts] = $2
	values[$2 " " $3 " rate", $1] = $4 / $5
	values[$2 " " $3 " cpu", $1] = $6 / $4 / 1000
	values[$2 " " $3 " p99", $1] = $7 / 1000
}

END {
	printf "%-9s %21s %21s %17s\n", "", "requests/s", "CPU us a request", "p99 ms"
	printf "%-9s %10s %10s %10s %10s %8s %8s\n", "median", "Cell", "Go", "Cell", "Go", "Cell", "Go"
	for (i = 1; i <= n_parts; i++) {
		p = parts[i]
		printf "%-9s %10.0f %10.0f %10.1f %10.1f %8.1f %8.1f\n", p, median(p " cell rate"),
			median(p " go rate"), median(p " cell cpu"), median(p " go cpu"),
			median(p " cell p99"), median(p " go p99")
	}
	for (i = 1; i <= n_parts; i++) {
		p = parts[i]
		target(p ": requests a second, over Go's", p " cell rate", p " go rate", p " go rate", ">=",
			p == "favorite" ? 3 : 1.5)
	}
}
