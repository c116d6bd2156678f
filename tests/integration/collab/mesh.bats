#!/usr/bin/env bats
# Documents on servers: cell-collab(8).
# second tier: takes long
# shellcheck disable=SC2034,SC2046,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/backup/mesh"
load clients
load talks

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	[ -z "${frozen:-}" ] || kill -CONT "$frozen" 2>/dev/null || true
	mesh_stop
}

@test "one node grows to three servers, and a document outlives its owners" {
	mesh_up 1
	put a "$(typed 1 0 a)"
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
	servers_at 1
	until_so 60 prints a text_of a
	attend ada a
	first=$(listed a owner)
	frozen=$(node_pids collab)
	servers_at 2
	visit a "$(update "$(typed 1 1 b)")"
	until_so 60 heard ada 0162
	[ "$(listed a owner)" = "$first" ]

	# The old owner wakes with an edit of its client, and must not store it.
	kill -STOP "$frozen"
	until_so 60 put a "$(typed 1 2 c)"
	[ "$(listed a owner)" != "$first" ]
	frames "$(update "$(typed 9 0 X)")" >&"$to"
	kill -CONT "$frozen"
	until_so 60 grep UNAVAILABLE ada.end
	run ! heard ada 0158

	servers_at 3
	attend bob a
	mesh_kill 2
	until_so 60 grep UNAVAILABLE bob.end
	until_so 60 prints abc text_of a

	{ unhex <<<"010101002301016D016B$(number 8388000)" && head -c 8388001 /dev/zero; } >large
	until_so 120 cell collab import talks/deck/large large
	cell retire collab
	until_so 120 mesh_on 1 cell collab export talks/deck/large "$PWD/copy"
	cmp copy large
}

@test "a node without collab blames itself, and not the visitor" {
	servers_start 2
	mesh_on 2 cell -q run collab
	talks_build
	cell -q run "$dir/talks"
	url=$(cell http address)
	cell -q disable collab
	until_so 60 prints 500 http_code /boards/a
	run ! cell call talks show '{"id": "a"}'
	[[ $output == *'enable the cell collab on this node'* ]]
}

@test "a user's cell named collab keeps its name, and gets no edit" {
	mesh_up 1
	talks_build
	cell -q run "$dir/talks"
	cell -q retire collab
	mkdir "$dir/collab"
	cp "$CELL_BUILD/cells/greeter/greeter" "$dir/collab"
	sed 's/^name = .*/name = collab/' "$CELL_BUILD/cells/greeter/greeter.cell" >"$dir/collab/collab.cell"
	cell -q run "$dir/collab"
	cell call collab greet '{"name": "Ada"}'
	run ! cell call talks edit '{"id": "a", "verb": "title", "text": "a"}'
	[[ $output == *"a user's cell has that name"* ]]
}

@test "a restored mesh has its documents, and takes new edits" {
	servers_new 1
	put a "$(typed 1 0 a)"
	cell -q backup --mesh mesh.tar
	servers_lose 1
	servers_new 2
	cell collab
	cell -q restore mesh.tar
	until_so 60 prints 1 listed a records
	[ -z "$(listed a owner)" ]
	until_so 60 put a "$(typed 1 1 b)"
	[ "$(text_of a)" = ab ]
}

@test "removing an application with --data deletes only its documents" {
	servers_new 1
	talks_build
	cd "$dir"
	printf '%s\n' '[app]' 'cells = talks' >meetings.app
	cell -q deploy
	put a "$(typed 1 0 a)"
	cell collab export talks/deck/a - | cell collab import talks2/deck/a -
	cell app remove --data meetings <<<meetings
	[ "$(cell collab --json | jq -r '.documents[].name')" = talks2/deck/a ]
}
