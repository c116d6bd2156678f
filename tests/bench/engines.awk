# The report of engines.sh, from lines "ENGINE PEER ROUND RATE". It needs rounds.awk.

{ values[$1 " " $2, $3] = $4 }
$3 == 1 { keys[++n_keys] = $1 " " $2 }
$3 == 1 && $2 == "cell" { engines[++n_engines] = $1 }

END {
	for (k = 1; k <= n_keys; k++) {
		rate = median(keys[k])
		printf "%-20s %8.0f (%.0f-%.0f)\n", keys[k], rate, LOW, HIGH
	}
	for (k = 1; k <= n_engines; k++) {
		e = engines[k]
		target(e " over its library", e " cell", e " library", e " library", ">=", e == "postgres" ? 0.9 : 0.7)
		target(e " over the other build", e " cell", e " other", e " other", ">=", 1)
	}
}
