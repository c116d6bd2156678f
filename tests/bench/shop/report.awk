# Prints the tables of shop.sh. Each line of the input has a side, a load, a name and a number.

{ value[$1, $2, $3] = $4; has[$2] = 1 }
$3 ~ /:/ && !(($2, $3) in is_part) { is_part[$2, $3] = 1; parts[$2, ++n_parts[$2]] = $3 }

# The figure of a side, divided by the figure PER if that is given. Empty if it was not measured.
function figure(side, load, name, per) {
	if (!((side, load, name) in value))
		return ""
	return value[side, load, name] / (per ? value[side, load, per] : 1)
}

function row(title, load, name, per,    i, x) {
	printf "  %-34s", title
	for (i = 1; i <= n_sides; i++) {
		x = figure(side[i], load, name, per)
		printf " %10s", x == "" ? "-" : sprintf(x < 100 ? "%.2f" : "%.0f", x)
	}
	print ""
}

# The parts of a figure that have a hundredth of it on some side.
function part_rows(load, name, per,    i, j, part) {
	for (i = 1; i <= n_parts[load]; i++) {
		part = parts[load, i]
		for (j = 1; j <= n_sides && index(part, name ":") == 1; j++) {
			if (figure(side[j], load, part) + 0 > figure(side[j], load, name) / 100) {
				row("  " substr(part, length(name) + 2), load, part, per)
				break
			}
		}
	}
}

function cost(title, load, name, per) {
	row(title, load, name, per)
	part_rows(load, name, per)
}

function table(title, load, per,    i) {
	if (!(load in has))
		return
	printf "\n%-36s", title
	for (i = 1; i <= n_sides; i++)
		printf " %10s", side[i]
	print ""
	if (per == "checkouts") {
		row("checkouts a second", load, "checkouts", "seconds")
		row("answer, p50 ms", load, "answer_p50_ms")
		row("answer, p99 ms", load, "answer_p99_ms")
		row("receipt, p50 ms", load, "receipt_p50_ms")
		row("receipt, p99 ms", load, "receipt_p99_ms")
		row("receipts that came twice, in all", load, "repeats")
	}
	if (per == "entries")
		row("commits a second", load, "entries", "seconds")
	cost("CPU time, ms", load, "cpu_ms", per)
	cost("context switches", load, "switches", per)
	cost("Raft entries, or transactions", load, "entries", per)
	row("syncs", load, "syncs", per)
	row("the whole disk: KiB written", load, "disk_kib", per)
	row("the whole disk: flushes", load, "flushes", per)
	cost("memory at the end, MiB", load, "memory_mib")
}

function ratio(title, load, name, per, peer, wanted,    ours, theirs) {
	ours = figure("cell", load, name, per)
	theirs = figure(peer, load, name, per)
	if (ours != "" && theirs + 0 > 0)
		printf "%-48s %6.2f  (%s)\n", title ", cell / " peer, ours / theirs, wanted
}

END {
	n_sides = split(sides, side)
	table("a checkout, at 20 a second", "paced", "checkouts")
	table("a checkout, at full load", "full", "checkouts")
	table("a lone commit", "commits", "entries")
	table("an idle second", "idle", "seconds")
	print ""
	ratio("CPU time at 20 a second", "paced", "cpu_ms", "checkouts", "go", "at most 0.5")
	ratio("CPU time at 20 a second", "paced", "cpu_ms", "checkouts", "other", "at most 0.2 of f218aac6")
	ratio("p99 at 20 a second", "paced", "answer_p99_ms", "", "go", "at most 1")
	ratio("bytes written at 20 a second", "paced", "disk_kib", "checkouts", "go", "at most 1")
	ratio("checkouts a second", "full", "checkouts", "seconds", "go", "at least 3")
}
