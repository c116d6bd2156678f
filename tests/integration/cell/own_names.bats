#!/usr/bin/env bats
# A user's verb and state keep their names when Cell ships a cell of the same name.

load "$CELL_TOP/tests/lib/node"

setup() {
	node_start
	cd "$dir"
}
teardown() { node_stop; }

# own_program NAME: in the folder bin
own_program() {
	mkdir -p bin
	printf '#!/bin/sh\necho "mine: $*"\n' >"bin/$1"
	chmod +x "bin/$1"
}

group_of() { cell help | awk -v verb="$1" '/^[A-Z]/ { title = $0 } $1 == verb { print title }'; }
restore() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$dir/new/state cell -q restore "$@"; }

@test "a user's verb takes the place of a newer cell's, also in help and completion" {
	[ "$(group_of search)" = 'Keep and measure:' ]
	own_program cell-search
	[ "$(CELL_EXEC_PATH=$dir/bin cell search a)" = 'mine: a' ]
	PATH=$PATH:$dir/bin
	[ "$(cell search a)" = 'mine: a' ]
	[ "$(cell help search)" = 'mine: --help' ]
	[ "$(cell --complete search a)" = 'mine: --complete a' ]
	[ "$(group_of search)" = 'Cells and others:' ]
	cell help | grep -qx '  search *'
}

@test "older verbs stay Cell's, and another installation replaces none" {
	PATH=$dir/bin:$PATH
	for verb in ps test coord backup restore; do
		own_program "cell-$verb"
		[[ $(cell $verb --help) == *"cell $verb"* ]]
	done
	own_program cell-search
	own_program cellcore
	[[ $(cell search --help) == *"cell search"* ]]
}

@test "a backup applies a shipped cell's rules to its own folder only" {
	mkdir mine
	cp "$CELL_BUILD/cells/greeter/greeter" mine
	sed 's/^name = .*/name = search/' "$CELL_BUILD/cells/greeter/greeter.cell" >mine/search.cell
	cell -q run mine/search.cell
	mkdir -p state/search state/search.shipped
	touch state/search{,.shipped}/{cell-index,notes}
	cell -q backup node.tar
	restore node.tar
	[ "$(ls new/state/search)" = $'cell-index\nnotes' ]
	[ "$(ls new/state/search.shipped)" = notes ]
}

@test "a backup without keys leaves out a shipped cell that this version does not know" {
	mkdir state/unknown.shipped
	echo opensesame >state/unknown.shipped/file
	run -0 cell backup --no-keys open.tar
	[[ $output == *"state/unknown.shipped"*"which files are keys"* ]]
	run -1 grep -q opensesame open.tar
	cell -q backup all.tar
	grep -q opensesame all.tar
}

@test "a stored backup with a folder that lies apart is restored" {
	restore "$CELL_TOP/tests/formats/backup-1/apart.tar"
	[ "$(cat new/state/nats.shipped/notes)" = precious ]
	[ ! -e new/state/nats.shipped/reader ]
	[ "$(cat new/state/nats/reader)" = mine ]
}
