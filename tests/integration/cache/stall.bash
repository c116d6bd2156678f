# The cell `stall` and the program `racer`, for the stories of the cache.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

# stall_build NAME [FLAG...]: in setup_file, with a node. Makes $built/NAME from NAME.c.
stall_build() {
	local flags main libs
	compile_setup
	export built=${built:-$(folder_new cache)}
	cell -q run cache
	cell -q run celldb
	project_enter "$built/$1" "$1"
	cp "$CELL_TOP"/tests/integration/cache/{stall.h,"$1.c"} .
	printf '[uses]\ncache = app\ncelldb = app macro\nauth = ticket\n' >"$1.cell"
	cellc $flags "${@:2}" -o "$1" "$1.c" $main "$CELL_BUILD/lib/libcell-cache.a" $libs
	chmod -R a+rX .
}

# stall_run [N]: start so many instances, and list them in $instances
stall_run() {
	local n
	cell -q run "$built/stall"
	for ((n = 1; n < ${1:-1}; n++)); do cell -q run --new stall; done
	mapfile -t instances < <(cell ps | awk '$2 == "stall" && $4 + 0 > 0 { print $1 }')
	[ "${#instances[@]}" = "${1:-1}" ]
}

# run_of [OPTION...] METHOD JSON: the computation that gave the answer
run_of() { cell call "${@:1:$#-2}" stall "${@: -2}" | jq -er .run; }
cents_of() { cell call "${@:1:$#-2}" stall "${@: -2}" | jq -r '.cents // 0'; }
# differs RUN [OPTION...] METHOD JSON
differs() {
	local now
	now=$(run_of "${@:2}") || return
	[ "$now" != "$1" ]
}
# computed ID: how often, by the log
computed() { cell logs -n 0 stall | grep -c "event=computes id=$1\$" || true; }
figure() { cell cache --json | jq -r "$1"; }

# redis_start [OPTION...]: a server at $redis, with the process $redis_pid. The same one again
# after redis_stop.
redis_start() {
	redis_port=${redis_port:-$(python3 -c 'import socket
s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')}
	# shellcheck disable=SC2034 # the stories use it
	redis=127.0.0.1:$redis_port
	redis-server --bind 127.0.0.1 --port "$redis_port" --dir "$BATS_TEST_TMPDIR" --save '' "$@" \
		>/dev/null 3>&- &
	redis_pid=$!
	until_so 30 redis_is_up
}
redis_do() { redis-cli -p "$redis_port" "$@"; }
redis_is_up() { [[ $(redis_do ping 2>&1) == @(PONG|NOAUTH*) ]]; }
redis_stop() {
	[ -n "${redis_pid:-}" ] || return 0
	kill -9 "$redis_pid"
	wait "$redis_pid" 2>/dev/null || true
	redis_pid=
}
