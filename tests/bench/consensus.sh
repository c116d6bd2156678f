#!/usr/bin/env bash
# The cell consensus on three nodes, beside three members of etcd.
# shellcheck disable=SC2034 # consensus_peers.bash reads them
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/consensus.sh [-hfq] [-n ROUNDS] [-t TIME] [-p PEER] [ROW...]

Measures both clusters in turn, on the disk of the build folder, and prints the medians of the
rounds beside the targets. A ROW is a name below, or its first words: "put", "put-64".
  put-1-leader    put-64-leader    put-256-leader      so many clients, on the leader's node
  put-1-follower  put-64-follower  put-256-follower    or on another
  get-1-leader    get-256-leader                       linearizable reads
  get-1-follower  get-256-follower
  failover-kill   failover-stop    the leader's whole node gets SIGKILL or SIGSTOP
  handover-far    handover-near    the leader's process gets SIGTERM; near: clients on its node
  minority        the other two nodes get SIGSTOP
  memory restart  after a million puts
  rejoin          an empty node gets a snapshot of 64 MiB

  -n ROUNDS  of calls (3) and of faults (5)
  -t TIME    of one round of calls (1s)
  -p PEER    only cell, or only etcd
  -f         full: more rounds, all million puts for etcd too, a snapshot of 1 GiB
  -q         quick: only to see that it works
TXT
}

calls=({put-{1,64,256},get-{1,256}}-{leader,follower})
faults=(failover-kill failover-stop handover-far handover-near minority)
peers=(cell etcd)
rounds=3 fault_rounds=5 time=1s puts=1000000 etcd_fill_time=15s snapshot_mib=64
while getopts hfqn:t:p: option; do
	case $option:$OPTARG in
	h:*) usage; exit 0 ;;
	f:*) rounds=7 fault_rounds=15 time=3s etcd_fill_time=1h snapshot_mib=1024 ;;
	q:*) rounds=1 fault_rounds=1 time=100ms puts=5000 ;;
	n:[1-9] | n:[1-9][0-9]) rounds=$OPTARG fault_rounds=$OPTARG ;;
	t:*) time=$OPTARG ;;
	p:cell | p:etcd) peers=("$OPTARG") ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
chosen=("$@")

die() {
	echo "consensus.sh: $*" >&2
	exit 1
}

# wanted ROW...: print those that are chosen; fails if there is none
wanted() {
	local IFS='|'
	printf '%s\n' "$@" | grep -E "^(${chosen[*]:-.*})(-|$)"
}

for word; do
	[[ " $(printf '%s- ' "${calls[@]}" "${faults[@]}" memory restart rejoin)" == *" $word-"* ]] ||
		die "there is no row '$word'; -h lists them"
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
O=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$O/bin:$O/tests/bench:$PATH
[ -x "$O/tests/bench/kv_load" ] || die "no $O/tests/bench/kv_load: run make bench-consensus"
[ "${peers[*]}" = cell ] || hash etcd etcdctl || die "install etcd-server and etcd-client"
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"

# The data is in the build folder. A link gives it a path that is short enough for sockets.
work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
data=$(mktemp -d "$O/bench-consensus.XXXXXX")
chmod 755 "$work" "$data"
ln -s "$data" "$work/data"
export TMPDIR=$work/data
victims=() loader=

cleanup() {
	local code=$?
	set +e
	[ "$code" -eq 0 ] || echo "consensus.sh: ended early, at '$row' of $peer" >&2
	kill -CONT "${victims[@]}" 2>/dev/null
	[ -z "$loader" ] || kill "$loader" 2>/dev/null
	for peer in "${peers[@]}"; do "${peer}_stop"; done
	[ ! -s "$work/results" ] || report
	rm -rf "$work" "$data"
}

# ---- Steps: each works on $peer, and keeps figures for $row ----

await_end() {
	local pid
	for pid; do until_so 60 mesh_are_gone "$pid"; done
}

# on I OPTION...: kv_load through member I
on() { kv_load "$("${peer}_target" "$1")" "${@:2}"; }

# Keep the result lines of stdin.
keep() { sed -n "s/^result peer=\(.*\) metric=\(.*\) value=/$row \2 \1 /p" >>"$work/results"; }

# note METRIC VALUE
note() { echo "$row $1 $peer $2" >>"$work/results"; }

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }

# Wait until all members have a new key; set $leader and $follower.
settle() {
	local i
	mark=mark$((++marks))/
	on 1 --prefix "$mark" -n 1 -t 60s --timeout 300ms >/dev/null
	for i in 1 2 3; do
		on "$i" --op stale --prefix "$mark" -n 1 -t 60s >/dev/null
	done
	leader=$(until_so 30 "${peer}_leader")
	follower=$((leader % 3 + 1))
}

# load_begin I OPTION...: 16 clients put through member I, until SIGUSR1 and what --until says
load_begin() {
	: >"$work/load"
	kv_load "$("${peer}_target" "$1")" -c 16 -t 1m --until 'done' "${@:2}" >"$work/load" &
	loader=$!
	until_so 30 test -s "$work/load"
}

load_end() {
	kill -USR1 "$loader"
	wait "$loader"
	loader=
	keep <"$work/load"
}

# etcd drops a put that it has sent to a dead leader, and tells its client 5 s later. So its
# clients give up soon and try again. Those of consensus just wait.
patience() { [ "$peer" = etcd ] && echo --timeout=50ms || echo --timeout=5s; }

# ---- Rows ----

row_put() {
	local op clients place
	IFS=- read -r op clients place <<<"$row"
	on "${!place}" --op "$op" -c "$clients" -t "$time" | keep
}

row_get() { row_put; }

row_failover() {
	local signal=${row#*-}
	load_begin "$follower" "$(patience)"
	mapfile -t victims < <("${peer}_pids" "$leader")
	# All stop first, so that none sees another die and tells the other nodes.
	kill -STOP "${victims[@]}"
	if [ "$signal" = kill ]; then
		{ kill -KILL "${victims[@]}"; wait "${victims[@]}"; } 2>/dev/null || true
	fi
	load_end
	if [ "$signal" = stop ]; then
		kill -CONT "${victims[@]}"
	else
		await_end "${victims[@]}"
		"${peer}_boot" "$leader"
	fi
	victims=()
}

row_handover() {
	local pid at=$follower
	if [ "$row" = handover-near ]; then
		[ "$peer" = cell ] || return 0 # a client of etcd must go to another member itself
		at=$leader
	fi
	pid=$("${peer}_pid" "$leader")
	load_begin "$at" --timeout 1s
	kill -TERM "$pid"
	await_end "$pid"
	load_end
	"${peer}_respawn" "$leader"
}

# The node that is left alone is the leader in odd rounds.
row_minority() {
	local alone=$((round % 2 ? leader : follower))
	load_begin "$alone" --until refused "$(patience)"
	mapfile -t victims < <("${peer}_pids" $((alone % 3 + 1)) && "${peer}_pids" $(((alone + 1) % 3 + 1)))
	kill -STOP "${victims[@]}"
	load_end
	on "$alone" --op stale -n 1 >/dev/null
	kill -CONT "${victims[@]}"
	victims=()
}

row_fill() {
	local limit=1h
	[ "$peer" = cell ] || limit=$etcd_fill_time
	on "$leader" -c 256 -n "$puts" -t "$limit" | keep
}

row_memory() {
	local i status
	for i in 1 2 3; do
		status=/proc/$("${peer}_pid" "$i")/status
		note rss_mib "$(awk '/^VmRSS/ { print $2 / 1024 }' "$status")"
		note anon_mib "$(awk '/^RssAnon/ { print $2 / 1024 }' "$status")"
	done
}

# From kill -9 of a follower until it serves the last key from its own copy.
row_restart() {
	local pid began
	pid=$("${peer}_pid" "$follower")
	began=$(now_ms)
	kill -KILL "$pid"
	await_end "$pid"
	"${peer}_respawn" "$follower"
	on "$follower" --op stale --prefix "$mark" -n 1 -t 5m >/dev/null
	note ms $(($(now_ms) - began))
}

row_grow() {
	local keys=$((snapshot_mib * 256))
	on "$leader" --prefix large/ --value 4K --keys "$keys" -n "$keys" -c 64 -t 1h >/dev/null
}

row_rejoin() {
	local began usual
	usual=$(on "$leader" -c 16 -t "$time" | sed -n 's/.*p99_us value=//p')
	"${peer}_empty" "$follower" "$leader"
	load_begin "$leader" -t 20m
	began=$(now_ms)
	"${peer}_rejoin" "$follower" "$leader"
	note ms $(($(now_ms) - began))
	load_end
	until_so 10 "${peer}_got_snapshot" "$follower" || die "$peer sent no snapshot"
	note usual_us "$usual"
	note ratio "$(awk -F= -v usual="$usual" '/p99_us/ { print $NF / usual }' "$work/load")"
}

# ---- The run ----

clusters_renew() {
	row=start
	for peer in "${peers[@]}"; do
		"${peer}_stop"
		"${peer}_start"
		settle
		on "$leader" -c 16 -n 1000 -t 60s >/dev/null
	done
}

# measure ROUNDS ROW...: each round begins with the other peer
measure() {
	local turn
	for ((round = 1; round <= $1; round++)); do
		for row in "${@:2}"; do
			for turn in "${!peers[@]}"; do
				peer=${peers[(round + turn) % ${#peers[@]}]}
				settle
				"row_${row%%-*}"
			done
		done
	done
}

report() {
	sort -k4,4g "$work/results" | awk -v mib="$snapshot_mib" -f "$CELL_TOP/tests/bench/consensus.awk"
}

export LC_ALL=C
trap cleanup EXIT
echo "consensus: 3 members, values of 256 bytes, data on $(findmnt -no FSTYPE -T "$data" | tail -n 1);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
[ "${peers[*]}" = cell ] || etcd --version | sed -n 1p

# shellcheck disable=SC2046 # rows are words
{
	if wanted "${calls[@]}" >/dev/null; then
		clusters_renew
		measure "$rounds" $(wanted "${calls[@]}")
	fi
	for fault in $(wanted "${faults[@]}"); do
		clusters_renew
		measure "$fault_rounds" "$fault"
	done
	if wanted memory restart >/dev/null; then
		clusters_renew
		measure 1 fill $(wanted memory restart)
	fi
	if wanted rejoin >/dev/null; then
		etcd_options=(--snapshot-count 10000) # or it would send its log
		clusters_renew
		measure 1 grow
		measure $(((rounds + 1) / 2)) rejoin
	fi
}
