#!/usr/bin/env bats
# Texts as editors, shells and spreadsheets of other systems save them: each is read as if it
# had been written here.

load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"

setup_file() {
	node_start
	export dir core
}

teardown_file() {
	[ -z "${dir:-}" ] || node_stop
}

setup() {
	cd "$dir" || return
}

# each_form COMMAND...: run it with a file that has the text of stdin in every form
each_form() {
	cat >text
	{ printf '\357\273\277' && sed 's/$/\r/' text; } >bom
	tr '\n' '\r' <text >cr
	iconv -t UTF-16 text >utf16
	sed 's/$/\r/' text | iconv -t UTF-16LE >utf16le
	iconv -t UTF-16BE text >utf16be
	for form in text bom cr utf16 utf16le utf16be; do
		"$@" "$form" || { echo "wrong: $form"; return 1; }
	done
}

@test "requests from a file and from stdin" {
	greets() {
		[ "$(cell call greeter greet "@$1" | jq -r .text)" = 'Hello, Zoë €!' ] || return
		[ "$(cell call greeter greet - <"$1" | jq -r .text)" = 'Hello, Zoë €!' ]
	}
	printf '{\n"name":\n"Zoë €"}\n' | each_form greets
	many() { [ "$(cell call greeter greet_each <"$1" | jq -r .text | tr '\n' ' ')" = 'Hello, Zoë! Hello, Ada! ' ]; }
	printf '{"name": "Zoë"}\n{"name": "Ada"}\n' | each_form many
}

@test "manifests" {
	mkdir -p hallo
	cp "$CELL_BUILD/cells/greeter/greeter" hallo/hallo
	runs() {
		cp "$1" hallo/hallo.cell && cell -q run ./hallo &&
			[ "$(cell ps -a --json hallo | jq -r '.. | .summary? // empty')" = 'Grüßt' ] &&
			cell -q retire hallo && cell -q forget hallo
	}
	printf '[cell]\nname = hallo\nsummary = Grüßt\nexec = hallo\n' | each_form runs
}

@test "the settings of a node and of a project" {
	mkdir -p other project/.cell
	named() {
		cp "$1" other/node.conf && CELL_RUNDIR=$dir/other cell -q init --name zwei &&
			grep -qx 'name = zwei' other/node.conf && grep -qx '# Zoë' other/node.conf
	}
	printf '# Zoë\n[node]\nname = eins\n' | each_form named
	echo 'int one;' >project/one.c
	compiles() { cp "$1" project/.cell/project && cellc -c project/one.c -o one.o; }
	printf '# Zoë\n[project]\nprogram = one\n' | each_form compiles
}
