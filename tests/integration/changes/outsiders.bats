#!/usr/bin/env bats
# A node outside the mesh, such as a laptop, uses the database server of a deployed cell.
# shellcheck disable=SC2154 # variables of the helpers

load site
load "$CELL_TOP/tests/lib/engine"

setup() {
	site_start
	[ "$database" = mongo ] || engine_choose postgres
	engine_start
}

teardown() {
	site_builder_stop
	engine_stop
	site_stop
}

ping='[[cell::handler]] static int ping(struct cell_call *) { return 0; }'
stock='[[db::default(4)]] int64_t stock;'

# shop_write [MEMBER [DECLARATION]]
shop_write() {
	sed "$to_engine" <<-C | site_program shop
		struct [[db::table]] item { [[db::key]] int64_t id; ${1:-} };
		${2:-}
		$ping
	C
}

# The node that builds gets the settings of the first one, and even its name.
laptop_start() {
	builder=$(folder_new builder)
	site_builder cell -q init --name "$(cell gateway --json | jq -r .node)"
	site_builder cell -q up -t 60s
	if [ "$database" = mongo ]; then
		CELL_STATEDIR=$builder/state mongo_use cell
	else
		mkdir -p "$builder/state/postgres/s"
		cp "$PG_STATE/postgres.conf" "$builder/state/postgres"
		ln "$PG_SOCKET/.s.PGSQL.5432" "$builder/state/postgres/s"
	fi
	site_builder cell -q run "$database"
}

laptop_build() { site_builder cell -q build --fix -- -s; }
server_do() { if [ "$database" = mongo ]; then mongo_py "$1"; else sql "$1"; fi; }

has_column() {
	if [ "$database" = mongo ]; then
		mongo_py "sys.exit('$1' not in str(db['cell-tables'].find_one()))"
	else
		sql "SELECT $1 FROM item"
	fi
}

# is_refused NODE COMMAND...: it fails, because shop is deployed there
is_refused() {
	run ! "${@:2}"
	[[ $output == *"shop is deployed on $1"*'this node needs a database of its own'* ]]
}

shop_deploy() {
	laptop_start
	shop_write "$@"
	laptop_build
	site_deploy
}

@test "a node outside the mesh does not migrate a deployed table" {
	shop_deploy
	laptop_build
	shop_write "$stock"
	is_refused node1 laptop_build
	advice=${output#*, run \`}
	advice=${advice%%\`*}
	run ! has_column stock

	cell -q build --fix -- -s
	is_refused node1 site_builder timeout 60 shop/build/shop
	is_refused node1 site_builder cell deploy --grant
	run ! has_column stock
	site_deploy
	has_column stock
	site_undo
	shop_write
	laptop_build

	# The advice is for a copy. pymongo spells the method otherwise than mongosh.
	[[ $advice == *"'shop'"* ]]
	server_do "${advice/deleteOne/delete_one}"
	shop_write "$stock ${stock/stock/price}"
	laptop_build
	has_column price
	server_do "$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/deployed-1.txt")"
	shop_write "$stock ${stock/stock/price} ${stock/stock/weight}"
	is_refused web1 laptop_build
}

@test "a node outside the mesh neither binds, takes nor rewrites a deployed table" {
	first='[[db::migration(1)]] int first(struct cell_call *) { return 0; }'
	shop_deploy '' "$first"
	shop_write '' "$first"'
		struct [[db::table]] like { [[db::key]] int64_t id; [[db::ref("item")]] int64_t of; };'
	is_refused node1 laptop_build
	shop_write '' "$first"'
		[[db::migration(2)]] int fill(struct cell_call *call) { return item_put(call, &(struct item){ 7 }); }'
	is_refused node1 laptop_build
	[ "$(site_rows shop/item)" -eq 0 ]

	sed "$to_engine" <<-'C' | site_program store
		struct [[db::table, db::renamed(from = "shop/item")]] item { [[db::key]] int64_t id; };
	C
	site_cells store
	is_refused node1 laptop_build
	cell db put shop/item id=1
}

@test "another program outside the mesh neither changes nor binds a deployed table" {
	# In MongoDB a collection has one program, and the other gets a new one.
	[ "$database" = mongo ] || sql 'CREATE TABLE item (id bigint PRIMARY KEY, stock bigint NOT NULL)'
	shop_deploy 'int64_t stock;'
	cell db put shop/item id=1 stock=5
	site_cells store
	store_write() { sed "$to_engine" <<<"$1 $ping" | site_program store; }
	store_write 'struct [[db::table]] item { [[db::key]] int64_t id; int64_t stock; };'
	laptop_build

	store_write 'struct [[db::table, db::dropped("stock")]] item { [[db::key]] int64_t id; };'
	[ "$database" = mongo ] || is_refused node1 laptop_build
	[ "$database" = postgres ] || laptop_build
	[ "$(cell db get --json shop/item 1 | jq .stock)" -eq 5 ]

	store_write 'struct [[db::table]] item { [[db::key]] int64_t id; int64_t stock; };
		struct [[db::table]] like { [[db::key]] int64_t id; [[db::ref("item")]] int64_t of; };'
	[ "$database" = mongo ] || is_refused node1 laptop_build
}
