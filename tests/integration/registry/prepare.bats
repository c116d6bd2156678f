#!/usr/bin/env bats
# cell build and cell up in a project that names packages.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/registry"
load "$CELL_TOP/tests/lib/until"

setup() {
	registry_start
	index_new public
	become alice public
	cell registry trust add -q alice "$(key_file alice)"
	node_start
}

teardown() { node_stop; }

# library NAME VERSION EXPRESSION [NEED]: publish a library whose NAME() returns EXPRESSION
library() {
	local at=$REGISTRY/packages/$1
	package_new "$1" "$2" ${4:+"$4 = 1.0.0"} '[provides]' "library = lib$1.a" "headers = $1.h" \
		'[build]' 'libraries = m'
	echo "double $1(double x);" >"$at/$1.h"
	printf '#include <%s.h>\ndouble %s(double x) { return %s; }\n' "${4:-math}" "$1" "$3" >"$at/$1.c"
	printf 'lib%s.a: %s.o\n\tar rc $@ $^\n' "$1" "$1" >"$at/Makefile"
	package_publish "$1"
}

@test "a program includes and links libraries, and follows an update" {
	library root 1.0.0 'cbrt(x)'
	library twice 1.0.0 '2 * root(x)' root
	mkdir 'my project' && cd 'my project'
	printf '[dependencies]\ntwice = 1.0.0\n' >cell.package
	printf '#include <twice.h>\nint main(void) { return twice(27) + 0.5; }\n' >main.c
	printf 'CFLAGS = -MMD\nmain: main.o\n-include main.d\n' >Makefile
	run ! cell build --locked
	[ ! -e cell.lock ]
	cell build
	run -6 ./main
	cell build --frozen -- --question
	grep -qr -e '-I.*/packages/include' .cell/state/commands

	library root 1.1.0 'cbrt(x) + 1'
	cell registry update
	cell build
	run -8 ./main

	cell registry trust remove alice
	run -5 cell up
}

@test "a project of cell new is published, and one of --app calls it and is reproducible" {
	skip_if_sanitized
	(cd packages && cell new parrot && cell new --app shop)
	cell registry init packages/parrot
	package_publish parrot

	cd packages/shop
	cell registry init
	cell registry install parrot
	cat >client.c <<-'END'
		#include <cell/cell.h>
		#include <stdio.h>
		[[cell::remote(parrot = "parrot")]];
		int main(void)
		{
			struct parrot_echo_request in = { .text = "hello" };
			struct parrot_echo_reply out;
			return parrot_echo(cell_open("client"), &in, &out) || puts(out.text) < 0;
		}
	END
	CFLAGS=-g cell build --fix
	[ "$(build/client)" = hello ]
	package_publish shop

	mkdir ../../user && cd ../../user
	touch cell.package
	cell registry install shop
	[ "$(cell registry verify --rebuild shop)" = 'shop 0.1.0: equal' ]
}

@test "cell up loads a project's cells, also in the foreground, and replaces old versions" {
	is_loaded() { [[ $(readlink "$CELL_RUNDIR/manifests/idle.cell") == */"$1"-* ]]; }
	for version in 1.0.0 1.1.0; do
		package_new idle $version '[provides]' 'cells = idle.cell'
		printf '[cell]\nexec = /bin/true\n' >packages/idle/idle.cell
		package_publish idle
	done
	mkdir -p project/src && cd project/src
	printf '[dependencies]\nidle = 1.0.0\n' >../cell.package
	kill "$core" && wait "$core"
	cell up --foreground --timeout 60s 3>&- &
	core=$!
	until_so 60 is_loaded idle-1.0.0
	sed -i s/1.0.0/1.1.0/ ../cell.package
	cell up --json 2>said | jq -e .node
	grep 'cell idle: network none' said
	is_loaded idle-1.1.0

	become bob public
	package_new other 1.0.0 '[provides]' 'cells = idle.cell'
	cp "$REGISTRY"/packages/{idle,other}/idle.cell
	package_publish other
	become alice
	cell registry trust add -q bob "$(key_file bob)"
	printf '[dependencies]\nother = 1.0.0\n' >../cell.package
	run -7 cell up
	[[ $output == *"'idle' from someone else"* ]]
	is_loaded idle-1.1.0

	# A cell of the user's own is never replaced.
	cell forget idle
	cell run --load "$REGISTRY/packages/idle"
	run -7 cell up
}

@test "two packages cannot provide the same header" {
	for name in one two; do
		package_new $name 1.0.0 '[provides]' 'headers = util.h'
		touch packages/$name/util.h
		package_publish $name
	done
	mkdir project && cd project
	printf '[dependencies]\none = 1.0.0\ntwo = 1.0.0\n' >cell.package
	run -7 cell registry prepare
	[[ $output == *"two 1.0.0: product 'include/util.h' collides with another"* ]]
}

@test "a link in a project cannot lead to other folders" {
	mkdir -p project/.cell && cd project
	touch cell.package ../packages/mine
	ln -s ../.. .cell/state
	run -5 cell up
	[[ $output == *".cell/state is a link"* && -e ../packages/mine ]]
}
