# Helpers for stories of what dies and fills up, beside tests/lib/node:
#
#	setup_file() { chaos_build; }
#	setup() { chaos_start; }
#	teardown() { chaos_stop; }
#	teardown_file() { chaos_forget; }
#
# Programs are those of tests/integration/celldb/chaos; $chaos has their binaries. State is in
# memory: kills are what is tried, not power. CELL_CHAOS_SEED throws the same dice again; how
# much is done is CELL_CHAOS_KILLS, _COUNT, _ROUNDS, _MOVES, _STEPS and _SPOILS.

load "$CELL_TOP/tests/lib/compile"

# chaos_memory: folders are made in memory from now on, unless $TMPDIR says where
chaos_memory() {
	if [ -z "${TMPDIR:-}" ] && [ -w /dev/shm ]; then
		export TMPDIR=/dev/shm
	fi
}

# chaos_compile FOLDER: build counter and client against a node of their own, and keep them there
# shellcheck disable=SC2086,SC2154 # compile_setup sets these lists of words
chaos_compile() {
	BATS_TEST_NUMBER=0 node_start 8>&-
	project_enter "$dir/project" counter
	cp "$CELL_TOP"/tests/integration/celldb/chaos/* .
	cell -q run macro
	cell -q run celldb
	cellc $flags -o counter counter.c $main $libs
	cell -q run ./counter.cell
	cellc $flags -o client client.c $libs
	mkdir made
	cp counter counter.cell client made
	mv made "$1"
	cd / && node_stop
}

# chaos_build: counter and client, in $chaos. The first file of a run builds them.
chaos_build() {
	local made=${TEST_SHARED:-$BATS_RUN_TMPDIR}/chaos flags
	compile_setup
	chaos_memory
	{
		flock 8
		[ -e "$made" ] || chaos_compile "$made"
	} 8>"$made.lock"
	chaos=$(mktemp -d "${TMPDIR:-/tmp}/cell-chaos.XXXXXX")
	export chaos
	chmod 755 "$chaos"
	cp "$made"/* "$chaos"
}

chaos_forget() {
	node_stop
	[ -z "${chaos:-}" ] || rm -rf "$chaos"
}

# chaos_start [CONF-LINE ...]: a node with counter; $seed is this story's
chaos_start() {
	chaos_memory
	node_start "$@"
	seed=${CELL_CHAOS_SEED:-$(od -An -N2 -tu2 /dev/urandom | tr -d ' ')}
	RANDOM=$seed
	echo "CELL_CHAOS_SEED=$seed"
	chaos_up
}

# chaos_try CELL: run it; 1, with the reason in $dir/run.out, if it does not start
chaos_try() {
	local manifest=$1
	[ "$1" != counter ] || manifest=$chaos/counter.cell
	# One that has just been killed may be ending yet, or be back by itself.
	until cell run "$manifest" >"$dir/run.out" 2>&1; do
		! grep -q 'limit of instances' "$dir/run.out" || break
		grep -qE 'is ending|is not running' "$dir/run.out" || return 1
	done
}

# chaos_up [CELL...]: these run (default: celldb and counter), whatever became of them
chaos_up() {
	local cell
	[ $# -gt 0 ] || set -- celldb counter
	for cell; do
		chaos_try "$cell" || { cat "$dir/run.out" "$CELL_RUNDIR/log/$cell.log"; return 1; }
	done
}

# chaos_stop: end the node, and the clients in $load
chaos_stop() {
	# shellcheck disable=SC2086 # several
	[ -z "${load:-}" ] || kill -9 $load 2>/dev/null || true
	# shellcheck disable=SC2086
	[ -z "${load:-}" ] || wait $load || true
	node_stop
}

# chaos_seconds SINCE: seconds since then, of EPOCHREALTIME
chaos_seconds() { awk -v a="$1" -v b="$EPOCHREALTIME" 'BEGIN { printf "%.1f", b - a }'; }
