#!/usr/bin/env bats
# Signed addresses and variants at the doors of three servers.
# shellcheck disable=SC2154 # the helpers set $dir, $home and $name

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup_file() {
	! has_sanitizer || return 0
	node_start
	cd "$BATS_FILE_TMPDIR" || return
	sed 's/max = "50M"/&, database = "raft"/' "$CELL_TOP/tests/integration/image/album.c" >album.c
	MANIFEST='[uses]\nblob = app macro\nimage = macro\ncelldb = app macro' dir=$PWD http_build album "$PWD/album.c"
	node_stop
	/usr/bin/python3 "$CELL_TOP/tests/integration/image/pictures.py"
	seq 1000000 >large
	printf '[app]\ncells = album\n' >site.app
}
teardown_file() { node_stop; }
setup() {
	skip_if_sanitized
	cd "$BATS_FILE_TMPDIR" || return
}
teardown() { mesh_stop; }

# at I PATH [CURL-OPTION...]
at() { url=$(mesh_on "$1" cell http address) http_get "${@:2}" -f; }
link() { at 1 "/links/$2" | jq -er ".$1"; }

@test "an address holds at each door, past a damaged copy and the loss of its signer" {
	servers_start 3
	cell deploy --node "${name[1]}"
	at 2 "$(link upload large)" -T large
	at 3 "$(link upload photo)" -T wide.png
	original=$(link original large) thumb=$(link thumb photo) upload=$(link upload large)
	for i in 1 2 3; do
		at $i "$original" | cmp - large
		at $i "$original" -r -9 | cmp - <(tail -c 9 large)
		at $i "$thumb" -o thumb$i
		cmp thumb1 thumb$i
	done

	file=$(find "${home[2]}/state/blob.shipped/contents" -type f -size +1M)
	printf X | dd conv=notrunc status=none bs=1 seek=5000000 of="$file"
	at 2 "$original" | cmp - large

	mesh_kill 1
	until_so 60 at 3 "$upload" -T wide.gif
	at 2 "$original" | cmp - wide.gif
	at 2 "$thumb" | cmp - thumb1
}
