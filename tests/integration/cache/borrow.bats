#!/usr/bin/env bats
# cache::borrow: cache-macros(7).
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

BORROWS=2000

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/node"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	cell -q run cache
	cell -q run celldb
}

teardown_file() { has_sanitizer || node_stop; }

setup() {
	compile_setup
	project_enter "$dir/borrows" borrows
	cp "$BATS_TEST_DIRNAME/borrows.c" .
}

build() { cellc $flags "$@" -o borrows borrows.c "$CELL_BUILD/lib/libcell-cache.a" $libs; }
each() { echo $(($(sed -n 's/^totals: //p' "$1") / BORROWS)); }

@test "a borrowed row outlives its change, its eviction and its branch, and is freed" {
	build -fsanitize=address
	CELL_CACHE_PROCESS_KIB=600 ./borrows outlive
}

@test "a borrow of 64 KiB takes the instructions of one of 64 bytes" {
	skip_unless_countable
	build -O2
	valgrind -q --tool=callgrind --callgrind-out-file=out --zero-before=counted \
		--dump-after=counted ./borrows count
	small=$(each out.1) large=$(each out.2)
	echo "64 bytes: $small instructions; 64 KiB: $large"
	[ "$small" -gt 100 ]
	[ "$large" -le $((small * 11 / 10)) ]
}

@test "a table without cached rows, or with sealed ones, is refused" {
	refuses() {
		echo "struct [[db::table, $1]] t { [[db::key]] uint64_t id; $2 };" |
			cat <(echo '#include <cell/cell.h>') - >wrong.c
		run ! cellc --start $flags -c wrong.c
		[[ $output == *"$3"* ]]
	}
	refuses cache::borrow '' 'add cache::table'
	refuses 'security::subject(id), cache::table, cache::borrow' \
		'[[security::pii]] const char *name;' "'name' is personal"
}
