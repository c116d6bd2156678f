#!/usr/bin/env bats
# cell build and cell up in a project that names packages.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/registry"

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
	manifest_of() { readlink "$CELL_RUNDIR/manifests/idle.cell"; }
	for version in 1.0.0 1.1.0; do
		package_new idle $version '[provides]' 'cells = idle.cell'
		printf '[cell]\nexec = /bin/true\n' >packages/idle/idle.cell
		package_publish idle
	done
	mkdir -p project/src && cd project/src
	printf '[dependencies]\nidle = 1.0.0\n' >../cell.package
	kill "$core" && wait "$core"
	cell up --foreground 3>&- &
	core=$!
	until [[ $(manifest_of) == */idle-1.0.0-* ]]; do sleep 0.02; done
	cell registry update
	cell up
	[[ $(manifest_of) == */idle-1.1.0-* ]]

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
