# Helpers for stories of several nodes on this machine, beside tests/lib/node:
#
#	load "$CELL_TOP/tests/lib/node"
#	load "$CELL_TOP/tests/lib/mesh"
#	setup() { mesh_start 3; }
#	teardown() { mesh_stop; }
#
# Node I is called ${name[I]}, has its folder in ${home[I]}, cellcore's pid in ${cores[I]}, and
# an address of its own, ${ip[I]}. Lines for the node.conf of one node alone are in ${conf[I]}
# before it starts.

load "$CELL_TOP/tests/lib/until"

# mesh_start N [CONF-LINE...]: N nodes, joined, each of which sees all others
mesh_start() {
	local i n=$1
	shift
	for ((i = 1; i <= n; i++)); do
		mesh_up "$i" "$@"
	done
	for ((i = 2; i <= n; i++)); do
		mesh_join "$i"
	done
	mesh_wait "$n"
}

# mesh_start_apart N [CONF-LINE...]: the same, with a bad network between them: mesh_between
mesh_start_apart() {
	mesh_apart=yes
	mesh_start "$@"
}

# mesh_start_wired N [CONF-LINE...]: the same, each node with a network interface of its own, at
# one switch: mesh_unplug, mesh_plug. For root only; else the test is skipped.
mesh_start_wired() {
	mesh_switch
	mesh_start "$@"
}

# mesh_switch: nodes that start after it are wired
mesh_switch() {
	ip netns add "cell-$$" 2>/dev/null || skip "no network namespaces: for root only"
	switch=cell-$$
	ip -n "$switch" link add hub type bridge
	ip -n "$switch" link set hub up
}

# mesh_up I [CONF-LINE...]: node I, a member of nothing yet; or the same one again
mesh_up() {
	local i=$1 lines=() variable
	shift
	# Of the loopback network, for this process alone.
	ip[i]=127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).$i
	name[i]=node$i-$$
	[ -z "${conf[i]:-}" ] || mapfile -t lines <<<"${conf[i]}"
	export CELL_GATEWAY_LISTEN=${ip[i]}:7411 CELL_GATEWAY_FROM=${ip[i]}:0
	unset CELL_GATEWAY_REACHED
	[ -z "${mesh_apart:-}" ] || mesh_proxy "$i"
	[ -z "${switch:-}" ] || mesh_wire "$i"
	NODE_NAME=${name[i]} NODE_IN=${wired[i]:-} node_start "log = log" "resolver = nucleus" "gateway = gateway" "spawn = nucleus" \
		"$@" "${lines[@]}"
	home[i]=$dir cores[i]=$core
	addresses[i]=
	for variable in "${!CELL_GATEWAY_@}"; do
		addresses[i]+=" $variable=${!variable}"
	done
}

# mesh_replicas I J...: node I shares its replicated tables with these nodes, and no others.
# For all nodes from the start: mesh_start N "replicas = *"
mesh_replicas() {
	local file=${home[$1]}/run/node.conf j names=
	for j in "${@:2}"; do
		names+=" ${name[j]}"
	done
	sed -i "/^replicas/d; /^\[node\]/a replicas =$names" "$file"
}

# mesh_down I: end node I in order. Its folders stay.
mesh_down() {
	kill "${cores[$1]}"
	wait "${cores[$1]}" || true
}

# mesh_freeze I...: stop all processes of these nodes, and print their pids.
# A process may start another meanwhile, so it repeats until it finds no new one.
mesh_freeze() {
	local pids stopped=
	while pids=$(mesh_pids "$@") && [ "$pids" != "$stopped" ]; do
		# shellcheck disable=SC2086 # several
		kill -STOP $pids 2>/dev/null || true
		stopped=$pids
	done
	echo "$pids"
}

# mesh_kill I...: kill -9 of all their processes at the same moment. Their folders stay.
mesh_kill() {
	local i pids
	pids=$(mesh_freeze "$@")
	# shellcheck disable=SC2086 # several
	kill -9 $pids 2>/dev/null || true
	for i; do
		wait "${cores[i]}" 2>/dev/null || true
		find "${home[i]}/run" -type s -delete
	done
	until_so 10 mesh_are_gone "$pids"
}
mesh_are_gone() { ! ps -L -o stat= -p "${1//$'\n'/,}" | grep -qv Z; }

# mesh_again I: start it again, with all that it has kept
mesh_again() {
	dir=${home[$1]}
	# shellcheck disable=SC2086 # assignments
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state ${addresses[$1]?}
	NODE_IN=${wired[$1]:-} node_run
	cores[$1]=$core
}

# mesh_proxy I: cell chaos before the gateway of node I; what it sees is in $wires/I.pcap,
# unless $mesh_apart is "unrecorded"
mesh_proxy() {
	local record=()
	export CELL_GATEWAY_REACHED=${ip[$1]}:7511
	: "${wires:=$(mktemp -d "${TMPDIR:-/tmp}/cell-wires.XXXXXX")}"
	proxy[$1]=$wires/$1
	[ "${mesh_apart:-}" = unrecorded ] || record=(--record "$wires/$1.pcap")
	mkfifo "$wires/ready"
	cell-chaos --listen "$CELL_GATEWAY_REACHED" --to "$CELL_GATEWAY_LISTEN" \
		--control "$wires/$1" "${record[@]}" >"$wires/ready" </dev/null 3>&- &
	proxy_pids[$1]=$!
	read -r _ <"$wires/ready"
	rm "$wires/ready"
}

# mesh_wire I: a network namespace for node I, and a cable to the switch
mesh_wire() {
	local space=$switch-$1
	ip netns add "$space"
	ip -n "$switch" link add "port$1" type veth peer name eth0 netns "$space"
	ip -n "$switch" link set "port$1" master hub up
	ip[$1]=10.77.0.$1
	ip -n "$space" addr add "${ip[$1]}/24" dev eth0
	ip -n "$space" link set eth0 up
	ip -n "$space" link set lo up
	wired[$1]="nsenter --net=/run/netns/$space"
	export CELL_GATEWAY_LISTEN=0.0.0.0:7411
	unset CELL_GATEWAY_FROM
}
mesh_unplug() { ip -n "$switch" link set "port$1" down; }
mesh_plug() { ip -n "$switch" link set "port$1" up; }

# mesh_on I COMMAND...: run it as somebody on node I
mesh_on() {
	local i=$1
	shift
	CELL_RUNDIR=${home[i]}/run CELL_STATEDIR=${home[i]}/state "$@"
}

# mesh_begin I COMMAND...: the same beside the test, as process $begun, until it or the mesh ends
mesh_begin() {
	local i=$1
	shift
	CELL_RUNDIR=${home[i]}/run CELL_STATEDIR=${home[i]}/state "$@" 3>&- &
	begun=$!
	all_begun+=("$begun")
}

# nucleus_ask METHOD CELL ITEM: Count or Delete an item, as a deploy does on this node
nucleus_ask() {
	local node
	node=$(sed -n 's/^name = //p' "$CELL_RUNDIR/node.conf")
	jq -n --arg node "$node" --arg keeper "$2" --arg item "$3" \
		'{$node, $keeper, items: {items: [$item]}}' | cell call -t 60s nucleus "$1" -
}

# mesh_await PID...: wait for these of mesh_begin, and forget them; fails if one has failed
mesh_await() {
	local pid i failed=0
	for pid; do
		wait "$pid" || failed=1
		for i in "${!all_begun[@]}"; do
			[ "${all_begun[i]}" != "$pid" ] || unset 'all_begun[i]'
		done
	done
	return "$failed"
}

# mesh_join I [J]: node I becomes a member of J's mesh (default: the first one's)
mesh_join() {
	local line
	line=$(mesh_on "${2:-1}" cell -q gateway invite)
	# shellcheck disable=SC2086 # it is a command
	mesh_on "$1" ${line/cell join/cell -q join}
}

# mesh_sees I N [STATE]: node I sees N nodes in that state (default: alive), itself too
mesh_sees() {
	[ "$(mesh_on "$1" cell topology --json |
		jq "[.nodes[] | select(.state == \"${3:-alive}\")] | length")" -eq "$2" ]
}

# mesh_pids I...: all processes of these nodes
mesh_pids() {
	local i roots=' '
	for i; do roots+="${cores[i]} "; done
	ps -eo pid=,ppid= | awk -v roots="$roots" '{ pid[NR] = $1; parent[$1] = $2 }
		END {
			for (i = 1; i <= NR; i++)
				for (at = pid[i]; at > 1; at = parent[at])
					if (index(roots, " " at " ")) { print pid[i]; break }
		}'
}

# mesh_finds I CELL J...: node I knows that it runs on those nodes and no other, the best first
mesh_finds() {
	local i=$1 cell=$2 j want=
	shift 2
	for j; do
		want="$want${name[j]} "
	done
	[ "$(mesh_on "$i" cell discover "$cell" --json 2>/dev/null | jq -j '.instances[].node + " "')" = "$want" ]
}

# mesh_wait N: until each of the N first sees all N
mesh_wait() {
	local i
	for ((i = 1; i <= $1; i++)); do
		until_so 10 mesh_sees "$i" "$1" || { mesh_on "$i" cell topology; return 1; }
	done
}

# mesh_between I J ORDER [VALUE]: cell-chaos(1) on the way between two nodes
mesh_between() {
	local order=$3
	cell chaos --tell "${proxy[$1]}" "$order" "${ip[$2]}" "${@:4}"
	cell chaos --tell "${proxy[$2]}" "$order" "${ip[$1]}" "${@:4}"
}

# mesh_around I ORDER [VALUE]: the same between node I and every other one
mesh_around() {
	local j
	for j in "${!proxy[@]}"; do
		[ "$j" -eq "$1" ] || mesh_between "$1" "$j" "${@:2}"
	done
}

# mesh_stop: end them all; nothing may be left
mesh_stop() {
	local i left=0
	[ ${#all_begun[@]} -eq 0 ] || kill "${all_begun[@]}" 2>/dev/null || true
	[ ${#cores[@]} -eq 0 ] || kill "${cores[@]}" 2>/dev/null || true
	for i in "${!cores[@]}"; do
		core=${cores[i]} dir=${home[i]}
		export CELL_RUNDIR=${home[i]}/run
		node_stop || left=1
	done
	for i in "${proxy_pids[@]}"; do
		kill "$i"
		wait "$i" || true
	done
	for i in "${!wired[@]}"; do
		ip netns del "$switch-$i"
	done
	[ -z "${switch:-}" ] || ip netns del "$switch"
	[ -z "${wires:-}" ] || rm -rf "$wires"
	return "$left"
}
