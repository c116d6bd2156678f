#!/usr/bin/env bats
# An attribute is enough: a source needs no #include for it, and a Makefile no library.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	compile_by_make
	unset CC
	export CELL_TELEMETRY_HTTP=off
	node_start
	project_enter "$dir/enough" enough
	# shellcheck disable=SC2016 # for make
	echo 'include $(shell cellc --makefile)' >Makefile
	printf '[cell]\nexec = build/enough\n' >enough.cell
}

teardown() {
	[ -z "${PG_DIR:-}" ] || postgres_stop
	node_stop
}

@test "the attributes of each provider build alone in a file, also without a node" {
	cp "$BATS_TEST_DIRNAME"/enough/* .
	run ! grep -r '#include' .
	# tests/real/mongo.bats builds this one, since it needs that server.
	rm mongo.c
	postgres_start
	printf hello | cell -q secret set motto
	cell -q build --fix program WARNINGS='-Wall -Wextra -Werror'
	# Each provider has its file, so a new one must get one, too.
	for manifest in "$CELL_BUILD"/cells/*/*.cell; do
		for namespace in $(sed -n 's/^namespace *= *//p' "$manifest"); do
			grep -q "$namespace::" "$BATS_TEST_DIRNAME"/enough/*.c || { echo "no file has $namespace::"; false; }
		done
	done
	cell -q build --fix build/test CC='cellc -DCELL_TEST' RUN=true \
		WARNINGS='-Wall -Wextra -Werror'

	rm build/{enough,coord.o,jobs.o}
	CELL_RUNDIR=$dir/none XDG_CACHE_HOME=$dir/cache cell -q build --frozen WARNINGS='-Wall -Wextra -Werror'
	[ -x build/enough ]
}

@test "added headers leave the source's own macros, names and lines as they are" {
	cell -q run macro
	cat >late.h <<-'C'
		struct [[cell::message]] late { int64_t n; };
	C
	cat >own.c <<-'C'
		#define _GNU_SOURCE
		#include "late.h"
		#include <cell/cell.h>
		#include <string.h>
		static int auth_user(int n) { return n; }
		int main(void) { return auth_user(strchrnul("", 'x') == NULL); }
	C
	for compiler in gcc clang; do
		CELLC_CC=$compiler cellc $flags -o own own.c $libs
		./own
	done
	printf 'struct [[cell::message]] m { int64_t n; };\nint f(void)\n{\n\treturn nobody;\n}\n' >wrong.c
	run -1 cellc -std=gnu2x -c wrong.c
	[[ $output == *'wrong.c:4:16: error: '*nobody* ]]
	sed s/nobody/0/ wrong.c | cellc -std=gnu2x -MMD -c -o right.o -x c -
	grep -q cell/cell.h right.d
	# An editor gets them, too.
	sed -i s/nobody/0/ wrong.c
	cellc -std=gnu2x -c wrong.c
	cell -q ide
	grep -x '#include <cell/cell.h>' .cell/ide/before/wrong.c.decls.h
}

@test "an edit of the manifest compiles nothing, unless it takes a right away" {
	cp "$BATS_TEST_DIRNAME/enough/db.c" .
	cell -q build --fix program
	printf '; A comment.\ngreeter = app\n[limits]\nmemory = 64M\n' >>enough.cell
	run -0 cell -q build program
	[[ $output != *CC* && $output != *LD* ]]
	sed -i /^celldb/d enough.cell
	run -2 make -s program
	[[ $output == "db.c:1:10: error: db::table calls cell 'celldb', which enough.cell does not list"* ]]
}
