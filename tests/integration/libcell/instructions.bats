#!/usr/bin/env bats
# How many instructions a call takes, in user space, on each side. Unlike its time they are
# nearly the same on every machine, busy or not: so this one notices when a call gets dearer.
#
# A run with a single call is subtracted from one with many, so that starting and ending do not
# count. CELL_WAKE=sleep: polling would count how long the peer was waited for.
#
# Measured (gcc 12, x86-64, Debian 12's GnuTLS):
#                                      client  server    gateways, near and far
#   one after the other, over a ring     2080    1760
#   128 outstanding                      1080    1000
#   one after the other, to a cell of
#   another node, over TLS               2220    2010       11170   10900
#   128 outstanding                      1090    1030         470     325
#
# One after the other that is when every call sleeps; 1660 and 1630 when every other one finds
# its answer while it is still on its way there. Most of what a gateway takes alone with a call
# is GnuTLS. Bounds are 7 to 25 % above. If you make a call cheaper, lower them and the table.

# runs alone: gateways that valgrind slows down, and others beside them, give each other up.

CALLS=1280

load "$CELL_TOP/tests/lib/counted"

setup() {
	skip_unless_countable
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-instructions.XXXXXX")
	export CELL_WAKE=sleep
}

teardown() {
	[ -z "${dir:-}" ] || rm -rf "$dir"
}

# run_calls CALLS WINDOW LINK: sets counts to what each process executed
run_calls() {
	local pids pid
	valgrind --tool=callgrind --callgrind-out-file="$dir/%p" call_loop "$@" \
		>"$dir/pids" 2>"$dir/log" || { cat "$dir/log"; return 1; }
	read -ra pids <"$dir/pids"
	counts=()
	for pid in "${pids[@]}"; do
		[ "$pid" -eq 0 ] || counts+=("$(sed -n 's/^totals: //p' "$dir/$pid")")
	done
}

# a_call_takes WINDOW LINK MAX...: at most so many instructions, each process in its turn. The
# best of three: on a busy machine a side now and then waits once more for the other, and
# gateways that valgrind slows down may give up before they know each other.
a_call_takes() {
	local window=$1 link=$2 i is_good
	shift 2
	for _ in 1 2 3; do
		if [ -z "${one:-}" ]; then
			run_calls 1 1 "$link" || continue
			one=("${counts[@]}")
		fi
		run_calls $CALLS "$window" "$link" || continue
		is_good=yes
		for ((i = 0; i < $#; i++)); do
			counts[i]=$(((counts[i] - one[i]) / (CALLS - 1)))
			# A count that small would mean that the loop did not run.
			[ "${counts[i]}" -gt 200 ]
			[ "${counts[i]}" -le "${*:i+1:1}" ] || is_good=
		done
		echo "instructions of a call: ${counts[*]} (at most $*)"
		[ -z "$is_good" ] || return 0
	done
	return 1
}

@test "a call takes no more instructions than it did, one after the other and among 128" {
	a_call_takes 1 ring 2280 1950
	a_call_takes 128 ring 1160 1140
}

@test "a call to another node takes no more instructions than it did, of the gateways, too" {
	a_call_takes 1 tls 2550 2310 12200 11700
	a_call_takes 128 tls 1240 1220 565 400
}
