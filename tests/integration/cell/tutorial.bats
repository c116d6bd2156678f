#!/usr/bin/env bats
# cell-tutorial(7), and the examples of cell-macros(7): every command runs as typed, and prints
# what the page says.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/follow"

setup() {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	command -v protoc >/dev/null || skip "protoc is not installed"
	compile_setup
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-tutorial.XXXXXX")
	export HOME=$dir/home CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state PYTHONDONTWRITEBYTECODE=1
	mkdir -p "$HOME" "$dir/prefix/share/cell"
	ln -s "$CELL_TOP" "$HOME/cell"
	# As if it were installed, without touching the tree's own notes about that.
	ln -s "$CELL_TOP/proto" "$dir/prefix/share/cell/proto"
	cat >"$dir/prefix/cell.pc" <<-PC
		prefix=$dir/prefix
		Name: cell
		Description: the tree
		Version: 0
		Cflags: -I$CELL_TOP/core/include
		Libs: $libs
	PC
	export PKG_CONFIG_PATH=$dir/prefix
	cd "$HOME" || return 1
}

teardown() {
	[ -z "${dir:-}" ] || cell -q down >/dev/null 2>&1 || true
	rm -rf "${dir:-}"
}

@test "every command of the tutorial prints what it says" {
	local cell
	# It makes a cell `hello`; the tree may have one of its own.
	mkdir "$dir/cells"
	for cell in "$CELL_BUILD"/cells/*; do
		[ "${cell##*/}" = hello ] || ln -s "$cell" "$dir/cells/"
	done
	compile_by_make
	cell -q init
	sed -i "/^\[node\]/a cells = $dir/cells" "$CELL_RUNDIR/node.conf"
	follow cell-tutorial.7
	[ "$(ls "$dir"/steps/*.printed | wc -l)" -ge 25 ]
}

@test "every command of the examples of attributes prints what it says" {
	export CELL_TELEMETRY_HTTP=off
	compile_by_make
	follow cell-macros.7 EXAMPLES
	[ "$(ls "$dir"/steps/*.printed | wc -l)" -ge 15 ]
}

@test "every command of the example of a provider prints what it says" {
	compile_by_make
	follow cell-providers.7 EXAMPLES
	[ "$(ls "$dir"/steps/*.printed | wc -l)" -ge 10 ]
}

@test "every command of the tutorial on publishing prints what it says" {
	load "$CELL_TOP/tests/lib/registry"
	registry_start "$dir"
	become ada
	cd "$HOME"
	follow cell-publish.7
	[ "$(ls "$dir"/steps/*.printed | wc -l)" -ge 20 ]
}
