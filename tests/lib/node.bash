# Helpers for bats files that need a node of their own:
#
#	load "$CELL_TOP/tests/lib/node"
#	setup() { node_start greeter; }
#	teardown() { node_stop; }
#
# $dir is a fresh folder, removed at the end; $core the pid of cellcore. What cells keep is in
# it, or in $NODE_STATE.

load "$CELL_TOP/tests/lib/greeter"
load "$CELL_TOP/tests/lib/until"

# node_start [CONF-LINE ...]: a node in a fresh run directory, with the lines below [node]
node_start() {
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-node.XXXXXX")
	chmod 755 "$dir"
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=${NODE_STATE:-$dir/state}
	mkdir -m 700 "$CELL_RUNDIR"
	# Two nodes of one name on a machine are in each other's way.
	printf '[node]\nname = %s\n' "${NODE_NAME:-test$$-$BATS_TEST_NUMBER}" >"$CELL_RUNDIR/node.conf"
	[ $# -eq 0 ] || printf '%s\n' "$@" >>"$CELL_RUNDIR/node.conf"
	greeter_choose
	node_run
}

# node_run: start the node of $dir and $CELL_RUNDIR, also after it has ended
node_run() {
	# shellcheck disable=SC2086 # $NODE_IN is a command, such as nsenter, or nothing
	${NODE_IN:-} cellcore --rundir "$CELL_RUNDIR" --statedir "$CELL_STATEDIR" >>"$dir/log" 2>&1 3>&- &
	core=$!
	until [ -S "$CELL_RUNDIR/core.sock" ] && cell ps >/dev/null 2>&1; do
		kill -0 "$core" || { cat "$dir/log"; return 1; }
		until_pause 10000
	done
}

# node_stop: end it, and all of it; nothing may be left
node_stop() {
	[ -n "${core:-}" ] || return 0
	kill "$core" 2>/dev/null || true
	local ended=0
	wait "$core" || ended=$?
	core=
	# A node that a story has killed leaves its sockets. A teardown ignores all but the last status.
	[ "$ended" -ne 0 ] || until_so 10 node_left || return
	rm -rf "$dir"
}

# node_left: fails if a process or socket of the node is left
node_left() {
	local left
	left=$(find "$CELL_RUNDIR" -type s)
	[ -z "$left" ] || { echo "left: $left"; return 1; }
	# pgrep takes several times as long as grep.
	# shellcheck disable=SC2062 # these are files
	! grep -qsFf - /proc/[0-9]*/cmdline <<<"$dir" || ! pgrep -af -- "$dir"
}

# node_pids CELL: the processes of its instances
node_pids() { cell ps | awk -v cell="$1" '$2 == cell && $4 + 0 > 0 { print $4 }'; }

# node_kill CELL...: kill -9 of all their instances at once; fails if there was none. The node
# starts them again, after a longer pause each time
node_kill() {
	local cell pids=
	for cell; do
		pids="$pids $(node_pids "$cell")"
	done
	# shellcheck disable=SC2086 # several
	kill -9 $pids
}

# node_slow CELL SECONDS: its disk is slow: each write and sync of its one instance takes so much
# longer, until that ends. For root only; else the test is skipped.
node_slow() {
	local pid calls=pwrite64,pwritev,pwritev2,writev,fsync,fdatasync
	[ "$(id -u)" -eq 0 ] || skip "only root may hold up what a cell writes"
	pid=$(node_pids "$1")
	strace -f -qq -o /dev/null -e trace=$calls -e inject="$calls:delay_exit=$(($2 * 1000000))" \
		-p "$pid" 3>&- &
	until ! grep -q '^TracerPid:[[:space:]]*0$' "/proc/$pid"/task/*/status; do
		kill -0 $!
		sleep 0.02
	done
}

# skip_unless_built CELL: for a story of another folder that needs an optional cell
skip_unless_built() {
	[ -x "$CELL_BUILD/cells/$1/$1" ] || skip "it needs \"make $1\""
}
