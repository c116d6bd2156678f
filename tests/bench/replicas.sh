#!/usr/bin/env bash
# Raft tables on three nodes, beside local tables, consensus, dqlite and PostgreSQL.
# shellcheck disable=SC2034,SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/replicas.sh [-h] [-n ROUNDS] [-t TIME] [PEER...]

Measures durable puts of 1 and 64 clients, on the disk of the build folder. The peers take
turns. Prints the medians of the rounds, and the targets. A PEER is one of:
  raft       a raft table on three nodes, from the leader's node
  follower   the same from another member's node
  local      a local table
  consensus  the key-value store of the same three nodes, from its leader's node
  dqlite     three voters, from the leader
  postgres   a primary with a synchronous standby

  -n ROUNDS  (7)
  -t TIME    of one peer's turn (1s)
TXT
}

die() {
	echo "replicas.sh: $*" >&2
	exit 1
}

rounds=7 time=1s
while getopts hn:t: option; do
	case $option:$OPTARG in
	h:*) usage; exit 0 ;;
	n:[1-9] | n:[1-9][0-9]) rounds=$OPTARG ;;
	t:*) time=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
peers=(raft follower local consensus dqlite postgres)
for peer; do
	[[ " ${peers[*]} " == *" $peer "* ]] || die "there is no peer '$peer'; -h lists them"
done
[ $# -eq 0 ] || peers=("$@")
wanted() { [[ " ${peers[*]} " == *" $1 "* ]]; }

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck disable=SC2034 # has_postgres reads it
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
O=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$O/bin:$O/tests/bench:$PATH
[ -x "$O/tests/bench/kv_load" ] || die "no $O/tests/bench/kv_load: run make bench-replicas"
# shellcheck source=/dev/null
. "$CELL_TOP/tests/bench/consensus_peers.bash"
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/postgres"
! wanted dqlite || hash dqlite dqlite-demo || die "install go-dqlite"
! wanted postgres || has_postgres || die "install postgresql"

# ---- dqlite: its demo program makes each node that joins a voter ----

dqlite_host=127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).101
dqlite_pids=()

dqlite_ask() { timeout 5 dqlite -s "$dqlite_host:9001" bench "$1" 2>/dev/null; }
dqlite_has() { [ "$(dqlite_ask .cluster | grep -c "$2")" -eq "$1" ]; }

dqlite_start() {
	local i join=()
	for i in 1 2 3; do
		dqlite-demo --dir "$TMPDIR/dqlite" --api "$dqlite_host:800$i" \
			--db "$dqlite_host:900$i" "${join[@]}" >>"$TMPDIR/dqlite.log" 2>&1 &
		dqlite_pids+=($!)
		disown
		join=(--join "$dqlite_host:9001")
		until_so 30 dqlite_has "$i" "$dqlite_host" || die "dqlite: $(tail -n 3 "$TMPDIR/dqlite.log")"
	done
	until_so 60 dqlite_has 3 'voter$' || die "dqlite has no three voters"
}

# ---- PostgreSQL: a commit waits until the standby has synced it ----

PG_USER=$(id -un)
[ "$EUID" -ne 0 ] || PG_USER=nobody
PG_GROUP=$(id -g "$PG_USER")

# pg_run NAME PORT: the servers listen only on Unix sockets
pg_run() {
	pg_as "$PG_BIN/pg_ctl" -s -D "$pg/$1" -l "$pg/$1.log" start \
		-o "-k $pg -p $2 -c listen_addresses= -c synchronous_standby_names=*" ||
		die "postgres: $(tail -n 3 "$pg/$1.log")"
}

pg_is_synchronous() {
	[ "$("$PG_BIN/psql" -XAtc 'SELECT sync_state FROM pg_stat_replication' "$conninfo")" = sync ]
}

pg_start() {
	pg=$TMPDIR/pg conninfo="host=$TMPDIR/pg port=5432 user=bench dbname=postgres"
	install -d -o "$PG_USER" "$pg"
	pg_as test -w "$pg" || die "user $PG_USER cannot reach $data"
	pg_as "$PG_BIN/initdb" -D "$pg/primary" -U bench -A trust --locale=C >/dev/null
	pg_run primary 5432
	pg_as "$PG_BIN/pg_basebackup" -d "$conninfo" -D "$pg/standby" -R -c fast
	pg_run standby 5433
	until_so 30 pg_is_synchronous || die "the standby of postgres is not synchronous"
}

# ---- The run ----

# put PEER OPTION...: kv_load at that peer. Leaders are looked up each time.
put() {
	local target
	case $1 in
	raft) target=("$(cell_target "$(replicas_leader)")" --table raft) ;;
	follower) target=("$(cell_target $(($(replicas_leader) % 3 + 1)))" --table raft) ;;
	local) target=("$(cell_target 1)" --table local) ;;
	consensus) target=("$(cell_target "$(consensus_leader)")") ;;
	dqlite) target=(--dqlite "$(dqlite_ask .leader)") ;;
	postgres) target=(--postgres "$conninfo") ;;
	esac
	kv_load "${target[@]}" "${@:2}"
}

nodes_start() {
	local i
	mesh_start 3 "replicas = *"
	consensus_start 3
	for i in 1 2 3; do mesh_on "$i" cell -q run celldb; done
	if wanted raft || wanted follower; then
		kv_load "$(cell_target 1)" --table raft -n 1 -t 60s >/dev/null # creates the log
	fi
}

cleanup() {
	local server
	set +e
	mesh_stop
	[ ${#dqlite_pids[@]} -eq 0 ] || kill -KILL "${dqlite_pids[@]}"
	for server in "$TMPDIR"/pg/*/postmaster.pid; do
		[ ! -e "$server" ] || pg_as "$PG_BIN/pg_ctl" -s -D "${server%/*}" -m immediate stop
	done
	rm -rf "$work" "$data"
}

# The data is in the build folder. A link gives it a path that is short enough for sockets.
work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
data=$(mktemp -d "$O/bench-replicas.XXXXXX")
chmod 755 "$work" "$data"
ln -s "$data" "$work/data"
export TMPDIR=$work/data LC_ALL=C
cd "$work"
trap cleanup EXIT

echo "replicas: 1,000 rows of 256 bytes, data on $(findmnt -no FSTYPE -T "$data" | tail -n 1);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
nodes_start
! wanted dqlite || dqlite_start
! wanted postgres || pg_start
for peer in "${peers[@]}"; do
	put "$peer" -c 16 -n 1000 -t 60s >/dev/null
done
for ((round = 1; round <= rounds; round++)); do
	for clients in 1 64; do
		for turn in "${!peers[@]}"; do
			peer=${peers[(round + turn) % ${#peers[@]}]}
			put "$peer" -c "$clients" -t "$time" |
				sed -n "s/^result .* metric=\(.*\) value=/$round $peer $clients \1 /p" >>results
		done
	done
done
awk -v peers="${peers[*]}" -v rounds="$rounds" -f "$CELL_TOP/tests/bench/rounds.awk" \
	-f "$CELL_TOP/tests/bench/replicas.awk" results
