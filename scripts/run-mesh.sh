#!/bin/sh
# A mesh on this machine: some nodes, each with its own cellcore, key and folder.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD NODES=N run-mesh.sh [-h | down]

Starts N nodes (default 3) in rundir/node1 and so on, from what is built in BUILD
(default: build), joins them, shows them, and says what to try. Nodes that run
already are left alone, those that are down are started again. The greeter is on
the last node only, and the first three are a consensus cluster. All form a DHT
on loopback.
Installs and builds nothing: `make run-mesh` does.

`down` ends all nodes in rundir/, as does `make stop-mesh`.
TXT
}

# on N WORD...: what node N says to `cell WORD...`
on() {
	node=$1
	shift
	cell --rundir "$PWD/rundir/node$node" "$@"
}

# each COMMAND: run it with every N from 1 to $NODES, all at once
each() {
	pids=
	i=0
	while [ $((i += 1)) -le "$NODES" ]; do
		"$1" "$i" &
		pids="$pids $!"
	done
	for pid in $pids; do
		wait "$pid"
	done
}

# The nodes stop together. Each prints its lines at once, so that they do not mix.
node_down() {
	status=0
	said=$(cell --rundir "$1" down 2>&1) || status=$?
	printf '%s\n' "$said" >&2
	return "$status"
}

down() {
	pids=
	for folder in rundir/node*/; do
		[ -e "$folder/node.conf" ] || continue
		node_down "$PWD/${folder%/}" &
		pids="$pids $!"
	done
	for pid in $pids; do
		wait "$pid"
	done
}

node_up() {
	conf=$PWD/rundir/node$1/node.conf
	if [ ! -e "$conf" ]; then
		on "$1" -q init --name "node$1"
		[ "$1" -eq "$NODES" ] || echo 'passive = greeter' >>"$conf"
		# Whoever tries this owns them all, and sits on the first.
		[ "$1" -eq 1 ] || printf '%s = node1\n' observers deployers >>"$conf"
	fi
	grep -q '^replicas' "$conf" || echo 'replicas = *' >>"$conf"
	on "$1" -q up
}

# node_join N: a member of the first one's mesh
node_join() {
	on 1 -q gateway invite | CELL_RUNDIR=$PWD/rundir/node$1 sh
}

# is_joined N: it is a member of a mesh
is_joined() {
	case $(on "$1" gateway --json) in
	*'"members":0'*) return 1 ;;
	esac
}

# mesh_is_whole: the first node sees all others, what is to run there, and all round trips
mesh_is_whole() {
	topology=$(on 1 topology --json) &&
		[ "$(echo "$topology" | grep -o '"state":"alive"' | wc -l)" -ge "$NODES" ] &&
		[ "$(echo "$topology" | grep -o '"from":' | wc -l)" -ge $((NODES * (NODES - 1))) ] &&
		echo "$topology" | grep -q '"greeter":'
}

# has_consensus: all members of the cluster vote
has_consensus() {
	[ "$(on 1 consensus status --json | grep -o '"votes":true' | wc -l)" -ge "$members" ]
}

# dht_address N: where its dht listens; nothing if it is in no DHT
dht_address() {
	on "$1" dht --json | sed -n 's/.*"address":"\([^"]*\)".*/\1/p'
}

# dht_join: all nodes join the first one's DHT, also after their ports were taken
dht_join() {
	on 1 -q dht bootstrap
	first=$(dht_address 1)
	i=1
	while [ $((i += 1)) -le "$NODES" ]; do
		on "$i" -q dht bootstrap "$first"
	done
}

case ${1:-} in
-h | --help) usage; exit 0 ;;
'' | down) ;;
*) usage >&2; exit 2 ;;
esac

cd "$(dirname "$0")/.."
O=${O:-build}
NODES=${NODES:-3}
members=$((NODES < 3 ? NODES : 3))
case $O in
/*) bin=$O/bin ;;
*) bin=$PWD/$O/bin ;;
esac
[ -x "$bin/cell" ] || {
	echo "run-mesh: no $bin/cell; run: make" >&2
	exit 1
}
PATH=$bin:$PATH
export PATH
# Each node has its state in its own run directory.
unset CELL_STATEDIR

if [ "${1:-}" = down ]; then
	down
	exit
fi

each node_up
i=1
while [ $((i += 1)) -le "$NODES" ]; do
	is_joined "$i" || node_join "$i"
done
on "$NODES" -q run greeter
on 1 -q run pinger
tries=0
until mesh_is_whole || [ $((tries += 1)) -ge 50 ]; do
	# Somebody took their ports while they were down, and nobody knows where the others are.
	if [ "$tries" -eq 20 ]; then
		i=1
		while [ $((i += 1)) -le "$NODES" ]; do
			node_join "$i"
		done
	fi
	sleep 0.1
done

i=0
while [ $((i += 1)) -le "$members" ]; do
	on "$i" -q run consensus
done
tries=0
until has_consensus || [ $((tries += 1)) -ge 50 ]; do
	sleep 0.1
done
dht_join

echo
on 1 topology
cat <<TXT

You are on node1; the greeter is on node$NODES. Try, after: export PATH=$bin:\$PATH
  cell greeter Ada                  the nearest greeter answers, wherever it is
  cell discover greeter             which that would be
  cell deploy greeter --node node2  one more, there
  cell consensus put mode fast      a key that all nodes agree on
  cell dht put my-key my-value      a value that any node of the DHT can get
  cell ps --mesh                    what runs on all nodes
  cell logs -f greeter@node$NODES        what it says there; cell spy, cell top take the same
  cell help                         what else there is; and at last: make stop-mesh
Or watch it all in your browser: cell dashboard
TXT
