# Lines: ROUND LOAD PEER EDITS CPU-NS. Round 0 warms up.
!($2 in seen) { seen[$2]; loads[++n] = $2 }
{ values[$2 " " $3, $1] = $5 / $4 / 1000 }
END {
	for (k = 1; k <= n; k++) {
		ours = loads[k] " cell"
		theirs = loads[k] " reference"
		target(sprintf("%-9s Cell %4.0f us, y-websocket %4.0f us", loads[k], median(ours), median(theirs)),
			ours, theirs, theirs, "<=", 0.5)
	}
}
