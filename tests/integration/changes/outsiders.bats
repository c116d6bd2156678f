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

# shop_write [MEMBER]
shop_write() {
	sed "$to_engine" <<-C | site_program shop
		struct [[db::table]] item { [[db::key]] int64_t id; ${1:-} };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
}

# The node that builds gets the settings of the first one.
laptop_start() {
	site_builder_start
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

@test "a node outside the mesh does not migrate a deployed table" {
	laptop_start
	shop_write
	laptop_build
	site_deploy
	laptop_build

	shop_write '[[db::default(4)]] int64_t stock;'
	run ! laptop_build
	[[ $output == *'table item is deployed on '*'give this node a database of its own'* ]]
	advice=${output#*has ended, run \`}
	advice=${advice%%\`*}
	run ! has_column stock
	# It is for a copy of the database. pymongo spells the method otherwise than mongosh.
	server_do "${advice/deleteMany/delete_many}"
	laptop_build
	has_column stock

	server_do "$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/deployed-1.txt")"
	shop_write '[[db::default(4)]] int64_t stock; [[db::default(1)]] int64_t price;'
	run ! laptop_build
	[[ $output == *'table item is deployed on web1 (/var/lib/cell)'* ]]
	# The node of the deployment goes by what it knows itself.
	cell -q build --fix -- -s
	run ! site_builder timeout 60 shop/build/shop
	[[ $output == *'table item is deployed on web1'* ]]
	site_deploy
	has_column price
}
