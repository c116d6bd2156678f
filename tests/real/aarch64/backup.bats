#!/usr/bin/env bats
# `make check-aarch64`: a node for aarch64 takes over from one for x86-64. $CELL_BUILD is the
# first build, and $X86_BUILD the second.

load "$CELL_TOP/tests/lib/story"
load "$CELL_TOP/tests/lib/until"

setup() {
	node_folder aarch64
	project_enter "$dir/things" things
	cat >things.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] thing {
			[[db::key]]       const char *name;
			[[db::index]]     int32_t weight;
			[[db::index]]     double price;
			                  uint64_t big;
			[[db::encrypted]] const char *pin;
			                  const char *note;
		};
		struct [[db::table(replicate = "raft")]] purchase { [[db::key]] int64_t id; };
		struct [[db::table(replicate = "sharded", key = city)]] parcel {
			[[db::key]] const char *city;
		};
	C
}

teardown() {
	x86 cell -q down || true
	cell -q down || true
	rm -rf "$dir"
}

# x86 COMMAND...: with the programs and the node for x86-64
x86() {
	PATH=$X86_BUILD/bin:/usr/bin:$PATH CELL_RUNDIR=$dir/x86 CELL_STATEDIR=$dir/x86/state "$@"
}

# The texts have bytes above 127, since char has no sign on aarch64. Some notes fill pages.
rows_put() {
	jq -nc 'range(1000) | { name: (["Åsa", "zoe", "日本"][. % 3] + tostring), weight: (. - 500),
		price: ((500 - .) / 7), big: "18446744073709551615", pin: tostring,
		note: ("é" * (1 + . % 100 * 50)) }' | x86 cell -q db put thing
	jq -nc 'range(100) | { id: (. - 50) }' | x86 cell -q db put purchase
	jq -nc 'range(100) | { city: "Malmö \(.)" }' | x86 cell -q db put parcel
}

# rows_print [x86]: all rows, in the order of each key and index
rows_print() {
	"$@" cell db scan thing --limit 2000 --json
	"$@" cell db scan thing --limit 2000 --order weight --json
	"$@" cell db scan thing --limit 2000 --order price --json
	"$@" cell db scan purchase --limit 2000 --json
	"$@" cell db scan parcel --limit 2000 --json
}

@test "a backup from x86-64 restores its tables" {
	[[ $(readelf -h "$CELL_BUILD/cells/celldb/celldb") == *AArch64* ]]
	[[ $(readelf -h "$X86_BUILD/cells/celldb/celldb") == *X86-64* ]]
	x86 cell -q up
	x86 cell -q run celldb
	x86 cellc -I"$X86_BUILD/include" -I"$X86_BUILD/gen" -c things.c
	rows_put
	rows_print x86 >before
	[ "$(wc -l <before)" = 3200 ]
	x86 cell -q backup node.tar
	x86 cell -q down

	cell -q restore node.tar
	cell -q up
	cell -q run celldb
	until_so 120 prints 100 cell db count parcel
	rows_print >after
	cmp before after
	cell -q db verify
	[ "$(cell db get thing Åsa3 --json | jq -r .pin)" = 3 ]
	for n in {0..9}; do
		cell db get parcel "Malmö $n" >/dev/null
	done
	cell -q db put purchase id=50
	[ "$(cell db count purchase)" = 101 ]

	# The same source fits the restored tables.
	rm -r .cell things.o
	project_enter . things
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c things.c
	[[ $(readelf -h things.o) == *AArch64* ]]
	# Both processors share one ring here, and only one side has preadv2.
	[ "$("$X86_BUILD/bin/cell" db count thing)" = 1000 ]
}
