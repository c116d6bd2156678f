# Helpers for stories of coord, with the programs of tests/integration/coord.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/etcd"

# coord_build: put them into $project, and go there. They are compiled once for all tests of a run.
coord_build() {
	local made=${TEST_SHARED:-$BATS_RUN_TMPDIR}/coord
	export project
	project=$(mktemp -d "${TMPDIR:-/tmp}/cell-coord.XXXXXX")
	chmod 755 "$project"
	cd "$project" || return
	mkdir .cell
	printf '[project]\nprogram = jobs\n' >.cell/project
	cp "$CELL_TOP"/tests/integration/coord/*.{c,cell} .
	(
		flock 9
		[ -e "$made" ] || coord_compile "$made"
	) 9>"$made.lock"
	cp "$made"/* .
	PATH=$project:$PATH
}

# coord_compile FOLDER: compile them against a node of its own; call it in a subshell
coord_compile() {
	local it flags=()
	for it in asan:address tsan:thread ubsan:undefined; do
		! grep -q "__${it%:*}_" "$CELL_BUILD/lib/libcell.a" || flags+=("-fsanitize=${it#*:}")
	done
	[ ${#flags[@]} -gt 0 ] || flags=('-Wl,--strip-debug')
	trap 'postgres_stop; node_stop' EXIT
	coord_node_start
	for it in worker jobs; do
		# shellcheck disable=SC2046 # several flags
		coord_cc "${flags[@]}" -o $it $it.c "$CELL_BUILD"/lib/libcell{-main,}.a -lev \
			$(pkg-config --libs libprotobuf-c libsodium inih) -lm -lpthread
	done
	mkdir "$1"
	mv worker jobs "$1"
}

# coord_node_start: a node with PostgreSQL, and with the cells that the programs use
coord_node_start() {
	local it
	node_start
	postgres_start
	for it in macro celldb postgres coord; do
		cell -q run $it
	done
}

coord_cc() { cellc -std=gnu2x -Wall -Wextra -Werror -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" "$@"; }

# worker_begin FILE ARGUMENT...: a worker beside the test, as $worker, that prints to FILE
worker_begin() {
	mkfifo "$1.in"
	: >"$1"
	worker "${@:2}" <>"$1.in" >"$1" 2>&1 3>&- &
	worker=$!
}

# workers_end: kill the workers of this test that still run
workers_end() {
	local pid
	for pid in $(jobs -p); do
		! grep -qsx worker "/proc/$pid/comm" || { kill -9 "$pid" && wait "$pid"; } 2>/dev/null || true
	done
}

# queues FILE NAME N: a worker asks for the mutex NAME, and N wait behind its holder then
queues() {
	worker_begin "$1" hold "$2"
	until_so 20 waiting "$2" "$3"
}
waiting() { [ "$(cell coord locks "$1" --json 2>/dev/null | jq '.locks[0].waiting')" = "$2" ]; }
holds() { until_so 20 grep -qx '[0-9][0-9]*' "$1"; }
releases() { echo >"$1.in"; }

is_stopped() {
	local state
	read -r _ _ state _ 2>/dev/null <"/proc/$1/stat" || return
	[ "$state" = T ]
}

# refused STATUS METHOD [JSON]: a call of jobs fails so
refused() {
	run cell call jobs "$2" "${3:-"{}"}"
	[[ $output == *"$1"* ]] || { echo "$output"; return 1; }
}
