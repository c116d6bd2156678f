# The table of attributes.sh, with rounds.awk. The first file has a line for each measurement: its
# name, its time, and the CPU time elsewhere. The second has the rows: a name and a peer.
BEGIN { FS = "\t" }

NR == FNR {
	rounds = ++seen[$1]
	values[$1, rounds] = $2 + 0
	values[$1 " elsewhere", rounds] = $3 + 0
	next
}

FNR == 1 {
	printf "%-32s %7s %7s %7s %8s %7s %7s\n", "ns", "call", "adds", "helpers", "alone", "peer", "threads"
}

{
	call = "call " (FNR - 1)
	alone = median("alone " (FNR - 1))
	printf "%-32s %7d %+7d %7d %8s", $1, median(call), median(call) - median("call 0"),
		median(call " elsewhere"), alone ? sprintf("%.1f", alone) : ""
	if ($2 in seen)
		printf " %7.1f %7d  %s", median($2), median($2 " elsewhere"), $2
	else if ($2 != "")
		printf " %15s  %s", "not built", $2
	print ""
	if ($1 ~ /^all five/)
		all = call
}

END { target("all five / no attribute", all, "call 0", "call 0", "<=", 1.6) }
