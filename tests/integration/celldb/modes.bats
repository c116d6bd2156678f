#!/usr/bin/env bats
# Tables of several modes in one program, on a lone node: what the compiler makes and refuses.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	cell -q run celldb
	project_enter "$dir/shop" shop
}

teardown() { node_stop; }

# table NAME ARGUMENTS [MEMBERS]: the source of a table
table() { echo "struct [[db::table($2)]] $1 { [[db::key]] uint64_t id; ${3:-} };"; }

# compile LINE...: compile a file of these lines
compile() {
	printf '%s\n' '#include <cell/cell.h>' "$@" >shop.c
	cellc $flags -c shop.c
}

@test "one program has tables of every mode, and changes all of them or none" {
	cp "$CELL_TOP/tests/integration/celldb/replicas/shop.c" .
	cellc $flags -o shop shop.c $libs
	./shop fill
	[ "$(./shop stale)" = '10 1 1 1' ]
	[ "$(cell db get page 1 --stale 5s --json | jq .views)" -eq 5 ]
	[ "$(cell db count cache --stale 5s)" -eq 1 ]

	sed -i 's|/\* more \*/|int32_t age;|; s|]] cache {|& bool has_note; const char *note;|' shop.c
	run -1 cellc $flags -Wno-error -c shop.c
	[[ $output = *"'age' would have no value in the 1 row"* ]]
	[[ $(cell db describe cache) != *note* ]]
}

@test "a table with rows keeps its mode, and the refusal names the command that moves them" {
	compile "$(table user '' 'int64_t n;')"
	cell -q db put user id=1 n=5
	run -1 compile "$(table user 'replicate = true' '[[db::merge(sum)]] int64_t n;')"
	[[ $output = *'table user is local, not gossip; build with no replicate, or move its rows: cell db replicate shop/user --to gossip --merge n=sum --from '* ]]
	run -1 compile 'struct [[db::table(replicate = "sharded"), db::renamed("user")]] person' \
		'{ [[db::key]] uint64_t id; int64_t n; };'
	[[ $output = *'cell db replicate shop/user --to sharded --key id --from '* ]]
	[ "$(cell db count user)" -eq 1 ]
}

@test "an empty table is replaced by one of another mode" {
	compile "$(table user '')" "$(table post '' '[[db::ref("user")]] uint64_t by;')"
	run -0 compile "$(table user 'replicate = "raft"')" \
		"$(table post 'replicate = "raft"' '[[db::ref("user")]] uint64_t by;')"
	[[ $output = *'dropped the empty local table user'* ]]
	cell -q db put user id=1
	run -1 compile "$(table user '')"
	[[ $output = *'table user is raft, not local; build with replicate = "raft", or move its rows: cell db replicate shop/user --to local'* ]]
}

@test "a reference stays within one mode" {
	run -1 compile "$(table user 'replicate = "raft"')" "$(table post '' '[[db::ref("user")]] uint64_t by;')"
	[[ $output = *'shop.c:3:'*'db::ref: the local table post cannot refer to the raft table user'* ]]
	run -3 cell db describe user

	# Another program's shared table.
	compile "$(table town 'shared = "world"')"
	project_enter "$dir/map" map
	run -1 compile "$(table road 'shared = "world", replicate = "raft"' '[[db::ref("town")]] uint64_t to;')"
	[[ $output = *'the raft table road cannot refer to the local table town'* ]]
}

@test "a replicated table keeps its column numbers and its past without a lock file" {
	compile "$(table user 'replicate = "raft"' 'int32_t a; int32_t b;')"
	cell -q db put user id=1 a=2 b=3
	rm .cell/generated .cell/db.schema.lock
	compile 'struct [[db::table(replicate = "raft"), db::renamed("user")]] person' \
		'{ [[db::key]] uint64_t id; [[db::renamed("b")]] int32_t c; int32_t a; };'
	[ "$(cell db get person 1 --json | jq -c '[.a, .c]')" = '[2,3]' ]
}

@test "local tables need no consensus" {
	compile "$(table user '')"
	[[ $(cell ps) != *consensus* ]]
}
