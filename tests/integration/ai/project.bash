# One node for the file, and a fresh project for each test.
# shellcheck disable=SC2154 # node_start sets $dir

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/until"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	skip_if_sanitized
	compile_by_make
	unset CC
	mock=$dir/mock$BATS_TEST_NUMBER
	export XDG_CONFIG_HOME=$mock RUN=true WARNINGS='-Wall -Wextra -Werror -Wno-unused-function'
	mkdir -p "$mock/cell"
	project_enter "$dir/project$BATS_TEST_NUMBER" bank
	# shellcheck disable=SC2016 # for make
	echo 'include $(shell cellc --makefile)' >Makefile
	printf '[cell]\nexec = build/bank\n' >bank.cell
}
teardown() { [ -z "${server:-}" ] || kill "$server"; }

# server_name PORT MODEL [LINE]...: write the user's settings
server_name() {
	printf '%s\n' '[server]' "url = http://127.0.0.1:$1/v1/" "model = $2" "${@:3}" >"$mock/cell/ai.conf"
}

mock_start() {
	/usr/bin/python3 "$CELL_TOP/tests/integration/ai/chat_server.py" "$mock" 2>/dev/null 3>&- &
	server=$!
	until_so 30 test -s "$mock/port"
	port=$(<"$mock/port")
	server_name "$port" tiny 'key = sesame'
}

# mock_test STATEMENTS: the model's next test
mock_test() { jq -n --arg code "$1" '{statements: $code}' >"$mock/test"; }

# found: the function and the source of each finding, sorted, on one line
found() { cell ai list --json | jq -r '[.findings[] | .function + ":" + .source] | unique | join(" ")'; }
