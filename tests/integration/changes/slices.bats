#!/usr/bin/env bats
# New columns and indexes of large tables, which celldb fills in slices.

load site
load "$CELL_TOP/tests/lib/replicas"

teardown() { site_stop; }

# shop TABLE-ATTRIBUTE [ATTRIBUTE [MEMBERS]]: build the shop, with ATTRIBUTE on the column `name`
shop() {
	site_program shop <<-C
		struct [[$1]] item {
			[[db::key]] int64_t id;
			${2:+[[$2]]} const char *name;
			${3:-}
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

token='[[db::unique, db::default(uuid())]] uint8_t token[16];'

tokens_are_whole() {
	cell db scan shop/item --index token --json | jq -r .token | uniq >../tokens
	[ "$(wc -l <../tokens)" = "$(site_rows shop/item)" ]
}

# Do what a deploy does before it sends its order, as if it were killed then.
deploy_interrupt() {
	local request
	request=$(grep -aoE 'db [0-9a-f]{40,}' shop/build/shop | head -n 1 | cut -c 4- | tr a-f A-F |
		basenc --base16 -d | base64 -w 0)
	until [ -z "$(cell call celldb Backfill "{\"table\": \"$request\"}" | jq -r '.progress // ""')" ]; do :; done
	[ "$(item '.backfills | length')" -gt 0 ]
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
	is_settled
	deploy_interrupt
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

@test "new columns are filled in slices, and a dropped one goes so" {
	local members="$token"' [[db::default(3), db::index]] int32_t stock;'
	site_start
	stocked db::table
	shop db::table '' "$members"' [[db::unique, db::computed(id % 5000)]] int64_t rest;'
	run ! cell deploy --check
	[[ $output == *'the same rest; see the rows (id 1) and (id 5001)'* ]]
	is_settled

	shop db::table '' "$members"' [[db::unique, db::computed(id * 2)]] int64_t rest;'
	run -0 site_deploy
	[[ $output == *'table shop/item: '*'a new column'* ]]
	tokens_are_whole
	[ "$(site_rows shop/item --where 'stock == 3 && rest == id * 2')" = 6000 ]

	shop 'db::table, db::dropped("stock", "rest")' '' "$token"
	site_deploy
	until_so 30 prints 3 item .columns
	until_so 30 is_settled
	tokens_are_whole
}

@test "a new leader keeps a backfill right, and all copies agree" {
	local raft='db::table(replicate = "raft")'
	site_start 3
	stocked "$raft"
	shop "$raft" db::index "$token"
	deploy_interrupt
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
	[[ $output != *'a new column'* && $output != *'a new index'* ]]
	index_is_whole
	tokens_are_whole
}
