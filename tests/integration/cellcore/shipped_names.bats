#!/usr/bin/env bats
# Users had cells named jobs or search before Cell did.

load "$CELL_TOP/tests/lib/node"

setup() { node_start; }
teardown() { node_stop; }

# own_cell NAME: the greeter under another name
own_cell() {
	mkdir "$dir/$1"
	cp "$CELL_BUILD/cells/greeter/greeter" "$dir/$1/"
	sed "s/^name = .*/name = $1/" "$CELL_BUILD/cells/greeter/greeter.cell" >"$dir/$1/$1.cell"
}

@test "a user's cell takes the place of a later one of Cell, until it is forgotten" {
	own_cell search
	cell -q run "$dir/search/search.cell"
	run -0 cell call search greet '{"name": "Ada"}'
	[[ $output == *"Hello, Ada!"* ]]

	mkdir -p "$CELL_STATEDIR/search/index"
	echo mine >"$CELL_STATEDIR/search/index/words"
	cell -q backup "$dir/node.tar"
	[ "$(tar -xOf "$dir/node.tar" --wildcards '*search/index/words')" = mine ]
	run -0 cell -q backup --verify --json "$dir/node.tar"
	[ "$(jq -r '.cells[] | select(.cell == "search").how' <<<"$output")" = drained ]

	cell -q retire search
	cell -q forget search
	cell -q run search
	run ! cell call search greet '{"name": "Ada"}'
}

@test "a user's cell keeps the namespace of a later cell of Cell, but not of an older one" {
	own_cell memo
	printf '[macros]\nnamespace = cache codegen coord\n' >>"$dir/memo/memo.cell"
	cell -q run "$dir/memo/memo.cell"
	cell -q retire memo
	cell -q run macro
	run -0 cell macro list --json
	providers_of() { jq -r --arg ns "$1" '.. | objects | select(.namespaces | arrays | index($ns)) | .cell' <<<"$output" | xargs; }
	[ "$(providers_of cache)" = memo ]
	[ "$(providers_of codegen)" = memo ]
	[ "$(providers_of coord)" = 'coord memo' ]
}

@test "the older cells of Cell keep their names" {
	own_cell coord
	run -7 cell run "$dir/coord/coord.cell"
	[[ $output == *"coord is already known"* ]]
}
