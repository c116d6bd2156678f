#!/usr/bin/env bats
# A cell finds Cell's shared libraries, wherever its program is and whoever it runs as.

load "$CELL_TOP/tests/lib/story"

# A small installation, and far from it a cell that needs both libraries.
setup() {
	dir=$(folder_new libraries)
	mkdir -p "$dir"/prefix/{bin,lib}
	cp "$CELL_BUILD/bin/cell-sandbox" "$dir/prefix/bin"
	cp -a "$CELL_BUILD"/lib/{cell,*.so.0} "$dir/prefix/lib"
	cp "$CELL_BUILD/bin/cell-celldb" "$dir/copy"
	chmod -R a+rX "$dir"
	printf '[cell]\nexec = copy --version\n' >"$dir/copy.cell"
	node=test$$-$BATS_TEST_NUMBER
}

teardown() {
	"$dir/prefix/bin/cell-sandbox" --node "$node" --cleanup || true
	rm -rf "$dir"
}

# starts OPTION...
starts() {
	run "$dir/prefix/bin/cell-sandbox" --node "$node" "$@" "$dir/copy.cell"
	echo "$output"
	[[ "$status" -eq 0 && "${lines[-1]}" = "$("$CELL_BUILD/bin/cell-celldb" --version)" ]]
}

@test "a copy of a program starts, with and without a sandbox" {
	[[ $(readelf -d "$dir/copy") == *'[libcellstore.so.0]'* ]]
	starts
	starts --no-sandbox
}

@test "as root, libraries that are closed to the cell's user work" {
	[ "$(id -u)" -eq 0 ] || skip "only root can be another user"
	chmod 700 "$dir/prefix"
	starts
	starts --no-sandbox
	chmod 600 "$dir"/prefix/lib/*.so.0
	starts
}
