#!/usr/bin/env bats
# New indexes of large tables, which celldb fills in slices.

load site
load "$CELL_TOP/tests/lib/replicas"

teardown() { site_stop; }

# shop TABLE-ATTRIBUTE [ATTRIBUTE]: build the shop, with ATTRIBUTE on the column `name`
shop() {
	site_program shop <<-C
		struct [[$1]] item {
			[[db::key]] int64_t id;
			${2:+[[$2]]} const char *name;
		};
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	site_build
}

# stocked TABLE-ATTRIBUTE: the shop runs, with 6000 rows
stocked() {
	shop "$1"
	site_deploy -q
	seq 6000 | sed 's/.*/{"id": &, "name": "n&"}/' | cell -q db put shop/item
}

item() { cell db tables --json | jq -r ".[] | select(.name == \"item\") | $1"; }
is_settled() { [ "$(item '.backfills | length')" = 0 ]; }

# The index has all rows, each under its present name.
index_is_whole() {
	cell db scan shop/item --json | jq -r .name | LC_ALL=C sort >../by_key
	cell db scan shop/item --index name --json | jq -r .name | diff ../by_key -
	cell db verify
}

rows_change() {
	cell -q db put shop/item id=1 name=z
	cell -q db put shop/item id=7000 name=a
	cell -q db delete shop/item 5999
}

@test "a deploy shows the filling of an index, and an undo removes it" {
	site_start
	stocked db::table
	shop db::table db::index
	cell deploy --check
	is_settled
	run -0 site_deploy
	[[ $output == *'table shop/item: '*'a new index'* ]]
	is_settled
	index_is_whole
	site_undo
	until_so 30 is_settled
	[ "$(site_rows shop/item)" = 6000 ]
}

@test "a unique rule names two rows, and its backfill outlasts a restore" {
	site_start
	stocked db::table
	cell -q db put shop/item id=4000 name=n3
	shop db::table db::unique
	run ! site_deploy
	[[ $output == *'the same name; see the rows (id 3) and (id 4000)'* ]]
	until_so 30 is_settled
	[ "$(item .indexes)" = 0 ]

	cell -q db put shop/item id=4000 name=n4000
	cell deploy --check
	[[ $(cell db tables 2>&1) == *'shop/item: a new index is filled, and waits'* ]]
	cell db backup ../middle.mdb
	cell disable celldb
	rm -r "$CELL_STATEDIR/celldb"
	cell db restore ../middle.mdb
	cell enable celldb
	cell -q run celldb
	[ "$(item '.backfills | length')" = 1 ]
	rows_change
	site_deploy
	index_is_whole
	run -7 cell db put shop/item id=7001 name=z
}

@test "a new leader keeps a backfill right, and all copies agree" {
	local raft='db::table(replicate = "raft")'
	site_start 3
	stocked "$raft"
	shop "$raft" db::unique
	cell deploy --check
	[ "$(item '.backfills | length')" = 1 ]
	leader=$(replicas_leader)
	mesh_kill "$leader"
	servers_at $((leader % 3 + 1))
	until_so 60 cell -q db put shop/item id=2 name=y
	rows_change
	mesh_again "$leader"
	servers_at 1
	mesh_wait 3
	until_so 60 cell db verify
	run -0 site_deploy
	# The backfill was ready, so nothing is filled again.
	[[ $output != *'a new index'* ]]
	index_is_whole
}
