#!/usr/bin/env bats
# A new project has the name of a shipped cell.

load "$CELL_TOP/tests/lib/node"

setup() {
	node_start
	cd "$dir"
}
teardown() { node_stop; }

# builds NAME
builds() {
	cell -q build -C "$1"
	[ "$("$1/build/client" ada 5)" = 'ada has 5' ]
}

@test "it builds and runs, also from its lock on a fresh node" {
	cell -q new --app search
	builds search
	rm -r search/build search/.cell/state
	(cd search && cell test)
}

@test "a build that needs the displaced cell's macros names the clash" {
	cell -q new --app cache
	builds cache
	echo '[[cache::memo]] int f(void) { return 0; }' >other.c
	run -1 cellc -c other.c
	[[ $output == *"your cell 'cache' takes the place of Cell's own"* ]]
}

@test "cell new warns of a reserved name only" {
	run -0 cell new --app log mine
	[[ $output == *"the name 'log' is taken"* ]]
	run -7 cell run ./mine
	[[ $output == *"rename your cell"* ]]
	run -0 cell new --app events
	[[ $output != *taken* ]]
}
