#!/usr/bin/env bats
# cell-tutorial(7), and the examples of cell-macros(7): every command runs as typed, and prints
# what the page says.
# second tier: takes long

load "$CELL_TOP/tests/lib/compile"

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

# blocks PAGE [SECTION]: the literal blocks of the page, as a reader sees them
blocks() {
	awk -v section="${2:-}" '
		/^\.Sh/ { is_in = section == "" || $0 == ".Sh " section }
		/^\.Bd -literal/ { is_literal = 1 }
		is_in && is_literal
		/^\.Ed/ { is_literal = 0 }' "$CELL_TOP/man/$1" |
		sed -e '/^\.Bd/d' -e '/^\.Ed/d' -e 's/\\e/\\/g' -e 's/^\\&//'
}

# What differs from run to run: numbers, times, paths, the node's name; of commands in the
# background, the order; and where /tmp is in memory, a warning that the state is.
normalise() {
	sed -E -e 's,SHA256:[^ ]*,FINGERPRINT,' \
		-e '/^late /d' -e '/ is lost when this machine stops/d' -e 's,(^|[ (])/[^ ,)]*,\1PATH,g' -e 's/node [^ ]+ is/node NAME is/' \
		-e 's/bwrap, rlimits only/bwrap/' -e 's/^[A-Z][a-z][a-z] +[0-9]+ /DATE /' -e 's/"(number|left)":("?)[0-9]+/"\1":\2N/g' \
		-e 's/[0-9]+([.:][0-9]+)*[a-zA-Z]*/N/g' -e 's/ +- / N /g' -e 's/ +/ /g' -e 's/ $//' | sort
}

# Splits the page: steps/N.command and steps/N.wanted.
steps() {
	awk -v dir="$dir/steps" '
		in_document { print >command; if ($0 == "E") in_document = 0; next }
		/^\$ / {
			n++
			command = sprintf("%s/%02d.command", dir, n)
			wanted = sprintf("%s/%02d.wanted", dir, n)
			print substr($0, 3) >command
			printf "" >wanted
			in_document = /<<.E.$/
			next
		}
		{ print >wanted }'
}

# as_told STEP: it printed what the page says
as_told() {
	[ -s "$1.wanted" ] || [ -s "$1.printed" ] || return 0
	normalise <"$1.wanted" >"$1.a"
	normalise <"$1.printed" >"$1.b"
	cmp -s "$1.a" "$1.b" || {
		printf 'typed:\n%s\nprinted:\n%s\nwanted:\n%s\n' "$(cat "$1.command")" \
			"$(cat "$1.printed")" "$(cat "$1.wanted")"
		false
	}
}

# follow PAGE [SECTION]: what is typed there, in one shell of its own, prints what is there
follow() {
	mkdir "$dir/steps"
	blocks "$@" | steps
	export -f normalise as_told
	# One shell for all, as a reader has; of its own, as `wait` is typed in it. It stops at what
	# differs: the next step may wait for that.
	cat >"$dir/reader" <<-'READER'
		for command in "$1"/*.command; do
			. "$command" >"${command%.command}.printed" 2>&1
			as_told "${command%.command}" || exit 1
		done
	READER
	bash "$dir/reader" "$dir/steps" </dev/null 3>&-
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
