#!/usr/bin/env bats
# cell-tutorial(7), and the examples of cell-macros(7): every command runs as typed, and prints
# what the page says.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/restricted"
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
	[ ! -e "${dir:-}/dev.pid" ] || kill "$(<"$dir/dev.pid")" 2>/dev/null || true
	[ -z "${dir:-}" ] || cell -q down >/dev/null 2>&1 || true
	rm -rf "${dir:-}"
}

# The reader leaves `cell dev` in a first terminal, and looks at it before each request.
# shellcheck disable=SC2317 # the reader's shell calls them
first_terminal_open() {
	dev_await() {
		until [ -z "$(find . -name '*.c' -newer "$dir/dev.out")" ] &&
			grep '^cell dev: ' "$dir/dev.out" | tail -n 1 | grep -q 'is ready\|failed'; do
			sleep 0.05
		done
	}
	cell() {
		if [ "$1" = dev ]; then
			: >"$dir/dev.out"
			(command cell "$@" >"$dir/dev.out" 2>&1 & echo $! >"$dir/dev.pid")
			dev_await
			cat "$dir/dev.out"
		else
			command cell "$@"
		fi
	}
	curl() {
		dev_await
		command curl "$@"
	}
	export dir
	export -f dev_await cell curl
}

tutorial_follow() {
	local cell
	# It makes a cell `hello`; the tree may have one of its own.
	mkdir "$dir/cells"
	for cell in "$CELL_BUILD"/cells/*; do
		[ "${cell##*/}" = hello ] || ln -s "$cell" "$dir/cells/"
	done
	compile_by_make
	cell -q init
	sed -i "/^\[node\]/a cells = $dir/cells" "$CELL_RUNDIR/node.conf"
	first_terminal_open
	follow cell-tutorial.7
	[ "$(ls "$dir"/steps/*.printed | wc -l)" -ge 35 ]
}

# tutorial_in_container UID
tutorial_in_container() {
	restricted_setup
	export CELL_SANDBOX=landlock
	# shellcheck disable=SC2034 # follow reads it
	follow_in=(restricted_run "$1" "$dir")
	tutorial_follow
	grep -q ' landlock, rlimits only ' "$dir"/steps/*.printed
}

@test "every command of the tutorial prints what it says" {
	tutorial_follow
}

@test "the tutorial passes as root of a container without user namespaces" {
	tutorial_in_container 0
}

@test "the tutorial passes as a user without a name, on a read-only root with one volume" {
	[ -z "$(getent passwd 1000570000)" ]
	tutorial_in_container 1000570000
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
