# Helpers for stories of replicated tables:
#
#	load "$CELL_TOP/tests/lib/replicas"
#	setup() { replicas_start 3 4; replicas_build shop.c; }
#	teardown() { replicas_stop; }
#	mesh_on 4 ./shop

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

# replicas_start MEMBERS NODES [CONF-LINE...]: a mesh whose nodes all run celldb and trust each
# other. The first MEMBERS form a cluster; 0 = there is none. For a network that can be cut, set
# mesh_apart=unrecorded before. The test's own folder becomes the current one.
# $consensus_conf has lines for consensus.conf.
replicas_start() {
	local i
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	mesh_start "$2" "replicas = *" "${@:3}"
	[ -z "${consensus_conf:-}" ] || consensus_set "$consensus_conf"
	(($1 == 0)) || consensus_start "$1"
	for i in "${!home[@]}"; do
		mesh_on "$i" cell -q run celldb
	done
}

# replicas_stop: as mesh_stop; after a failure it shows the nodes' logs
replicas_stop() {
	local i
	replicas_resume
	[ -n "${BATS_TEST_COMPLETED:-}" ] || for i in "${!home[@]}"; do
		echo "--- node $i"
		mesh_on "$i" timeout 5 cell logs celldb -n 20 || true
		mesh_on "$i" timeout 5 cell logs consensus -n 8 || true
	done
	mesh_stop
}

# replicas_build SOURCE [PROGRAM [FLAG...]]: ./PROGRAM, whose store is named after SOURCE. It
# is built once for all tests of a file, on a node of its own. So its first run creates its tables.
replicas_build() {
	local store=${1##*/} program
	store=${store%.c}
	program=${2:-$store}
	[ -e "$BATS_FILE_TMPDIR/$program" ] || (
		source=$(realpath "$1")
		NODE_NAME=build$$ node_start
		trap node_stop EXIT
		cell -q run celldb
		! grep -q sharded "$source" || cell -q db shards 1 >/dev/null
		! grep -q coord:: "$source" || cell -q run coord
		project_enter "$dir/project" "$store"
		cp "$source" .
		# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
		cellc $flags "${@:3}" -o "$BATS_FILE_TMPDIR/$program" "$store.c" $libs 2>said ||
			{ cat said; exit 1; }
	)
	cp "$BATS_FILE_TMPDIR/$program" .
}

# db_on I WORD...: `cell db WORD...` on node I
db_on() { mesh_on "$1" cell db "${@:2}"; }

# replicas_leader [I [LOG]]: the number of the node that leads this log (default: raft), once
# member I (default: 1) knows one
replicas_leader() { until_so 30 replicas_name_leader "${1:-1}" "${2:-raft}"; }
replicas_name_leader() {
	[[ $(consensus_on "$1" logs --json 2>/dev/null |
		jq -r ".logs[] | select(.owner == \"celldb\" and .name == \"$2\") | .leader") =~ ^node([0-9]+)- ]] ||
		return
	echo "${BASH_REMATCH[1]}"
}

# replicas_pids I WHAT: the processes of the cell WHAT on node I, or of the whole "node"
replicas_pids() {
	if [ "$2" = node ]; then
		mesh_pids "$1"
	else
		mesh_on "$1" node_pids "$2" | grep .
	fi
}

# replicas_kill I WHAT: kill -9. replicas_revive I WHAT: it runs again.
replicas_kill() {
	local pids
	[ "$2" != node ] || { mesh_kill "$1"; return; }
	pids=$(until_so 30 replicas_pids "$@")
	# shellcheck disable=SC2086 # several
	kill -9 $pids
	until_so 10 mesh_are_gone "$pids"
}
replicas_revive() {
	local cell=${2/node/celldb}
	[ "$2" != node ] || mesh_again "$1"
	until_so 30 replicas_runs "$1" "$cell"
}
replicas_runs() {
	mesh_on "$1" cell -q run "$2" 2>/dev/null || true # the node may be faster
	mesh_on "$1" cell ps | awk -v cell="$2" '$2 == cell && $3 == "ready" { n++ } END { exit !n }'
}

# replicas_pause I WHAT: SIGSTOP, until replicas_resume
replicas_pause() {
	local pids
	mapfile -t pids < <(until_so 30 replicas_pids "$@")
	paused+=("${pids[@]}")
	kill -STOP "${pids[@]}" 2>/dev/null || true # a process may have ended since
}
replicas_resume() {
	[ ${#paused[@]} -eq 0 ] || kill -CONT "${paused[@]}" 2>/dev/null || true
	paused=()
}
