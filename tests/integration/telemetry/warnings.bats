#!/usr/bin/env bats
# Likely mistakes in attributes get a warning, and still build.
# shellcheck disable=SC2086,SC2154 # compile_setup sets $flags, a list of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	cell -q run macro
	cell -q run telemetry
	project_enter "$dir/metrics"
}

teardown() { node_stop; }

# build ATTRIBUTES [OPTION...]
build() {
	printf '#include <cell/cell.h>\nint f(struct cell_call *);\n[[%s]] int f(struct cell_call *) { return 0; }\n' "$1" >f.c
	cellc $flags -Werror "${@:2}" -c f.c
}

# warns ATTRIBUTES TEXT
warns() {
	run -0 build "$1"
	[[ $output == *warning:*"$2"* ]]
	[ "$(grep -c warning: <<<"$output")" -eq 1 ]
}

@test "a placeholder, a name of Cell's and a repeated series get a warning, also with -Werror" {
	warns 'telemetry::counter("a", labels = ["x:1", "id:{}-{job.id}"])' 'labels have no placeholders'
	warns 'telemetry::counter(help = "Calls", name = "cell_calls_total")' "may not get 'cell_calls_total'"
	warns 'telemetry::histogram("h"), telemetry::histogram("h")' "has 'h' twice"
	warns 'telemetry::counter("a", labels = ["x:1", "y:1"]), telemetry::counter("a", labels = ["y:1", "x:1"])' "has 'a' twice"
	run -0 build 'telemetry::span("a"), telemetry::counter("a"), telemetry::counter("a", labels = ["x:{1, 2}"]), telemetry::counter("cells", help = "{id}")'
	[ -z "$output" ]
}
