# Helpers for stories of servers (cell-servers(7)), beside tests/lib/node and tests/lib/mesh:
#
#	load "$CELL_TOP/tests/lib/node"
#	load "$CELL_TOP/tests/lib/mesh"
#	load "$CELL_TOP/tests/lib/servers"
#	setup() { servers_start 3; }
#	teardown() { mesh_stop; }

load "$CELL_TOP/tests/lib/until"

# servers_start N [CONF-LINE...]: N servers, of which three or five vote; commands go to the first
servers_start() {
	local i n=$1
	shift
	mesh_up 1 "$@"
	${wired[1]:-} cell -q init --server "${ip[1]}"
	for ((i = 2; i <= n; i++)); do
		mesh_up "$i" "$@"
		servers_join "$i"
	done
	mesh_wait "$n"
	for ((i = 1; i <= n; i++)); do
		until_so 10 servers_are "$i" "$n"
		until_so 30 servers_vote "$i" "$(servers_voters "$n")"
	done
	servers_at 1
}

# servers_voters N: how many of N servers vote
servers_voters() { echo $(($1 < 3 ? $1 : $1 < 5 ? 3 : 5)); }

# servers_join I [J]: node I, which runs, becomes a server by J's invitation (default: 1)
servers_join() {
	local line
	line=$(mesh_on "${2:-1}" cell -q gateway invite --server)
	mesh_on "$1" ${wired[$1]:-} sh -c "${line/cell join/cell -q join}"
}

# servers_remove I J...: nodes J... sign the removal of node I
servers_remove() {
	local j
	for j in "${@:2}"; do
		mesh_on "$j" cell -q gateway trust remove "${name[$1]}"
	done
}

# servers_at I: commands go to node I
servers_at() { export CELL_RUNDIR=${home[$1]}/run CELL_STATEDIR=${home[$1]}/state; }

# servers_are I N: node I knows N servers
servers_are() {
	[ "$(mesh_on "$1" cell gateway trust --json | jq '[.[] | select(.server)] | length')" = "$2" ]
}

# servers_vote I N: node I knows a cluster of N members, which all vote and answer
servers_vote() {
	[ "$(mesh_on "$1" cell consensus members --json 2>/dev/null |
		jq "[.members[] | .votes and .answers] | all and length == $2")" = true ]
}
