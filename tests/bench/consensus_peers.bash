# The two clusters of consensus.sh. Each peer has the same functions; I is a member, 1 to 3.
#
#	PEER_start, PEER_stop   a new cluster
#	PEER_target I           the option of kv_load that calls it
#	PEER_leader             print the leader
#	PEER_pid I              the process that has the store
#	PEER_pids I             all processes of its machine
#	PEER_boot I             start that machine again
#	PEER_respawn I          start that process again
#	PEER_empty I J          have member J remove it, and delete its data
#	PEER_rejoin I J         have member J add it; returns when it has the data
#	PEER_got_snapshot I     whether the data came as a snapshot
#
# shellcheck disable=SC2034,SC2154 # variables of consensus.sh and tests/lib

# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

# ---- Cell: three nodes, each with cellcore, log, nucleus, gateway and consensus ----

cell_start() {
	mesh_start 3
	consensus_start 3
}

cell_stop() {
	mesh_stop
	cores=()
}

cell_target() { echo "--rundir=${home[$1]}/run"; }
cell_leader() { consensus_leader; }
cell_pid() { mesh_on "$1" node_pids consensus; }
cell_pids() { mesh_pids "$1"; }

cell_boot() {
	mesh_again "$1"
	mesh_wait 3
}

# The node may be faster.
cell_respawn() { mesh_on "$1" cell -q run consensus >/dev/null 2>&1 || true; }

cell_empty() {
	mesh_on "$2" cell consensus remove "${name[$1]}" >/dev/null
	mesh_down "$1"
	rm -r "${home[$1]}/state/consensus"
	cell_boot "$1"
}

cell_rejoin() { mesh_on "$2" cell consensus add "${name[$1]}" >/dev/null; }
cell_got_snapshot() { [[ $(mesh_on "$1" cell logs consensus -n 100) == *snapshot_installed* ]]; }

# ---- etcd: three members, with the heartbeat, time-out and pre-vote of consensus ----

etcd_host=127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).100
etcd_members=() etcd_options=()

etcd_client() { echo "$etcd_host:$((23790 + $1))"; }
etcd_peer() { echo "http://$etcd_host:$((23800 + $1))"; }
etcd_ctl() { etcdctl --endpoints "$(etcd_client "$1")" "${@:2}" 2>>"$TMPDIR/etcd/ctl.log"; }

etcd_boot() {
	etcd --name "m$1" --data-dir "$TMPDIR/etcd/$1" \
		--listen-client-urls "http://$(etcd_client "$1")" \
		--advertise-client-urls "http://$(etcd_client "$1")" \
		--listen-peer-urls "$(etcd_peer "$1")" --initial-advertise-peer-urls "$(etcd_peer "$1")" \
		--initial-cluster "m1=$(etcd_peer 1),m2=$(etcd_peer 2),m3=$(etcd_peer 3)" \
		--heartbeat-interval 50 --election-timeout 300 --pre-vote \
		--quota-backend-bytes $((8 << 30)) --logger zap \
		"${etcd_options[@]}" "${@:2}" >>"$TMPDIR/etcd/$1.log" 2>&1 &
	etcd_members[$1]=$!
	disown
}

etcd_start() {
	local i
	mkdir "$TMPDIR/etcd"
	for i in 1 2 3; do etcd_boot "$i"; done
}

etcd_stop() {
	kill -KILL "${etcd_members[@]}" 2>/dev/null || true
	await_end "${etcd_members[@]}"
	etcd_members=()
	rm -rf "$TMPDIR/etcd"
}

etcd_target() { echo "--etcd=$(etcd_client "$1")"; }
etcd_pid() { echo "${etcd_members[$1]}"; }
etcd_pids() { etcd_pid "$1"; }
etcd_respawn() { etcd_boot "$1"; }

# The fields of a status are: endpoint, id, version, size, whether it leads, and more.
etcd_status() { etcd_ctl "$1" endpoint status | awk -F ', ' -v field="$2" '{ print $field }'; }

etcd_leader() {
	local i
	for i in 1 2 3; do
		[ "$(etcd_status "$i" 5)" != true ] || { echo "$i"; return; }
	done
	return 1
}

# etcd refuses a change of members until all have been connected for 5 s.
etcd_empty() {
	until_so 30 etcd_ctl "$2" member remove "$(etcd_status "$1" 2)" >/dev/null
	kill -KILL "${etcd_members[$1]}" 2>/dev/null || true
	await_end "${etcd_members[$1]}"
	rm -r "$TMPDIR/etcd/$1"
	until_so 30 etcd_ctl "$2" member add "m$1" --peer-urls "$(etcd_peer "$1")" >/dev/null
}

etcd_rejoin() {
	etcd_boot "$1" --initial-cluster-state existing
	kv_load "$(etcd_target "$1")" --op get -n 1 -t 10m >/dev/null
}

etcd_got_snapshot() { grep -q '"incoming-leader-snapshot-index"' "$TMPDIR/etcd/$1.log"; }
