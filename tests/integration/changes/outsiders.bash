# A deployed cell on node1, and a laptop that uses the same database server.
# shellcheck disable=SC2034,SC2154 # stories use them; variables of the helpers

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

# laptop_start [NAME]: the node that builds gets the settings of the first one, and even its name
# shellcheck disable=SC2120 # stories pass it
laptop_start() {
	builder=$(folder_new builder)
	site_builder cell -q init --name "${1:-$(cell gateway --json | jq -r .node)}"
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
	[[ $output == *"shop is deployed on $1"*'give this node a database of its own'* ]]
}

shop_deploy() {
	laptop_start
	shop_write "$@"
	laptop_build
	site_deploy
}

# mark_remove CELL: by the page's statement. pymongo spells the method otherwise than mongosh.
mark_remove() {
	local place=cell.deployed advice
	[ "$database" != mongo ] || place=cell-deployed
	advice=$(mandoc -T ascii "$CELL_TOP/man/cell-changes.7" | grep -F "$place" | grep "'shop'")
	server_do "$(sed "s/^[[:space:]]*//; s/deleteOne/delete_one/; s/shop/$1/" <<<"$advice")"
}

# store_build: on a node with an empty database
store_build() {
	site_builder_start
	(
		export CELL_RUNDIR=$builder/run CELL_STATEDIR=$builder/state
		dir=$builder PG_PID=
		trap engine_stop EXIT
		engine_start
		site_builder cell -q build --fix -- -s
	)
	site_builder_stop
}
