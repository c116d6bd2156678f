#!/usr/bin/env bash
# What each attribute adds to a call.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/attributes.sh [-h] [-q]

One cell calls another for a user, one call at a time. Each handler has one attribute,
and one has all five. Prints medians, in ns for a call:

  call     its time, and what the attribute adds to that
  helpers  the CPU time of the cells telemetry and coord meanwhile
  alone    the time of a function with the attribute, called in bursts within its process
  peer     the time of a function that does the same with another library, called likewise
  threads  the CPU time of that library's other threads

Then 100,000 users each make a call under a rate limit of their own, 64 at once, and a second
call that is refused. Prints the CPU time of each process for a call, and its peak of memory.

`make bench-attributes` builds the peers, if go and cargo are new enough for them.

  -q   a few calls: do the programs work?
TXT
}

rounds=9
calls=20000 # in each round
users=100000
while getopts hq option; do
	case $option in
	h) usage; exit 0 ;;
	q) rounds=1 calls=100 users=100 ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
O=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$O/bin:$PATH
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/consensus"

trap node_stop EXIT
node_start
for cell in cache coord resilience telemetry; do cell -q run $cell; done
consensus_start_alone
cell -q auth add ada editor <<<'correct horse'
# One source makes both cells. A cell that called itself would time a socket, not a ring.
for name in cost caller; do
	project_enter "$dir/$name" $name
	sed "s/service(\"cost\")/service(\"$name\")/" "$CELL_TOP/tests/bench/attributes_cost.c" >$name.c
	printf '[uses]\ncost = app ticket\nauth = ticket\ncache = app\ncoord = app\ntelemetry = app macro\n' >$name.cell
	# shellcheck disable=SC2046 # lists of words
	cellc -std=gnu2x -O2 -I"$O/include" -I"$O/gen" -o $name $name.c -L"$O/lib" "$O"/lib/libcell{-main,}.a \
		-lev -lm -lpthread $(pkg-config --libs libprotobuf-c libsodium)
	chmod -R a+rX .
	cell -q run .
done
echo "attributes: $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"

mapfile -t helpers < <(node_pids telemetry; node_pids coord)

# cpu_ns PID...: their CPU time so far
cpu_ns() {
	local pid file ns sum=0
	for pid; do
		for file in /proc/"$pid"/task/*/schedstat; do
			read -r ns _ <"$file"
			sum=$((sum + ns))
		done
	done
	echo $sum
}

# timed CELL METHOD ROW: the ns of a call
timed() {
	cell call --as ada --timeout 10m "$1" "$2" "{\"row\": $3, \"calls\": $calls}" | jq '.ns // 0'
}

cell call cost list | jq -j .text >"$dir/rows"
n_rows=$(wc -l <"$dir/rows")
for ((round = 0; round < rounds; round++)); do
	for ((row = 0; row < n_rows; row++)); do
		# After a pause, the first calls under a rate limit wait for the cluster.
		timed caller measure $row >/dev/null
		before=$(cpu_ns "${helpers[@]}")
		ns=$(timed caller measure $row)
		printf 'call %d\t%s\t%d\n' $row "$ns" $((($(cpu_ns "${helpers[@]}") - before) / calls))
		timed cost measure_alone $row >/dev/null
		ns=$(timed cost measure_alone $row)
		printf 'alone %d\t%s\t0\n' $row "$ns"
	done
	for peer in "$O"/tests/bench/attributes-{go,rust}; do
		[ ! -x "$peer" ] || "$peer" $calls
	done
done >"$dir/rounds"
awk -f "$CELL_TOP/tests/bench/rounds.awk" -f "$CELL_TOP/tests/bench/attributes.awk" "$dir/rounds" "$dir/rows"
echo "Spans and samples that were dropped: $(cell telemetry --counts --json | jq '.dropped_by_programs // 0')"

# each_user TITLE PASSES: one call of each user, of which so many must pass
each_user() {
	local i passed start=$EPOCHREALTIME names=(program coord consensus) pids before
	pids=(0 "$(node_pids coord)" "$(node_pids consensus)")
	before=(0 "$(cpu_ns "${pids[1]}")" "$(cpu_ns "${pids[2]}")")
	coproc STAY=1 exec "$O/tests/bin/limit_load" user 1 3600000 $users $users
	pids[0]=$COPROC_PID
	read -r passed <&"${COPROC[0]}"
	[ "$passed" -eq "$2" ]
	printf '%-24s %7d calls/s' "$1" $((users * 1000000 / (${EPOCHREALTIME/[.,]/} - ${start/[.,]/})))
	for i in 0 1 2; do
		printf '; %s %d ns, %s MiB' "${names[i]}" $((($(cpu_ns "${pids[i]}") - before[i]) / users)) \
			"$(awk '/^VmHWM/ { printf "%.1f", $2 / 1024 }' "/proc/${pids[i]}/status")"
	done
	echo
	echo >&"${COPROC[1]}"
	wait "${pids[0]}"
}

each_user "$users users, passed" $users
each_user "$users users, refused" 0
