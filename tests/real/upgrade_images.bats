#!/usr/bin/env bats
# `make check-upgrade`: blob beside an image cell of another release, which is in $RELEASED.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/blob/links"
load programs

# The node runs both cells of the older release, and has the programs of this one.
setup() {
	local source=$CELL_TOP/tests/integration/image build=$CELL_BUILD
	local -x CELL_BUILD=$RELEASED PATH=$RELEASED/bin:$PATH
	work=$BATS_TEST_TMPDIR
	programs_install 1 "$RELEASED"
	cellcore() { exec "$work/1.usr/bin/cellcore" "$@"; }
	node_start
	MANIFEST='[uses]\nblob = app macro\nimage = macro\ncelldb = app macro' http_app album "$source/album.c"
	cd "$dir" || return
	/usr/bin/python3 "$source/pictures.py"
	heif-enc -o phone.heic wide.png
	for file in wide.jpg scans-1.jpg phone.heic; do http_get "$(link upload $file)" -fT $file; done
	http_get "$(link icon wide.jpg)" -fo got
	programs_install 1 "$build"
}

teardown() { node_stop; }

link() { http_get "/links/$2" -f | jq -er ".$1"; }
thumb() { http_code "$(link thumb "$1")"; }

@test "nothing that an older image cell has said outlasts it" {
	cell retire blob
	[ "$(thumb phone.heic) $(thumb wide.jpg) $(thumb scans-1.jpg)" = '422 200 200' ]
	before=$(cell health blob 2>&1) || true
	cell retire image
	diff <(echo "$(thumb phone.heic) $(thumb wide.jpg) $(thumb scans-1.jpg)") - <<<'200 200 422'
	[[ $before == *'image is of an earlier release'* ]]
	cell health blob
}

@test "an older blob works with this image cell" {
	cell retire image
	[ "$(thumb phone.heic) $(thumb wide.jpg) $(thumb scans-1.jpg)" = '200 200 422' ]
}
