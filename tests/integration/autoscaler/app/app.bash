# The application shop, whose cell front calls billing. Beside tests/lib/node and compile.

# app_build: for setup_file. It compiles both cells, on a node that it ends again.
# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
app_build() {
	local flags name
	! has_sanitizer || return 0
	compile_setup
	BATS_TEST_NUMBER=0 node_start
	for name in billing front; do
		project_enter "$BATS_FILE_TMPDIR/shop/$name" "$name"
		cp "$CELL_TOP/tests/integration/autoscaler/app/$name.c" .
		printf '[deploy]\nwait = 10ms\n' >"$name.cell"
		[ "$name" = billing ] || printf '[uses]\nbilling = app\n' >>front.cell
		cellc --start $flags -o "$name" "$name.c" $main $libs
		[ "$name" = front ] || cell -q run .
	done
	node_stop
}

# app_enter: a copy of them, as the current folder
app_enter() {
	skip_if_sanitized
	cp -r "$BATS_FILE_TMPDIR/shop" "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR/shop" || return
	app_write
}

# app_write [LINE...]: shop.app, with these lines after its cells
# shellcheck disable=SC2120 # the stories give lines
app_write() { printf '%s\n' '[app]' "cells = ${CELLS:-front billing}" "$@" >shop.app; }

# app_page [OPTION...]: what front answers: its page size, and billing's currency
app_page() { cell call front show '{}' "$@" | jq -r '"\(.size) \(.currency)"'; }
