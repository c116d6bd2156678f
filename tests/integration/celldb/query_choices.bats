#!/usr/bin/env bats
# Queries with lists, optional filters and orders. The unit test query_test counts celldb's rows.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	node_start
	project_enter "$dir/project" choices
}

teardown() {
	postgres_stop
	node_stop
}

# build [SED-SCRIPT]: ./choices under $ns, with this change
build() {
	sed -e "${1:-}" -e "s/db::/$ns::/" "$CELL_TOP/tests/integration/celldb/query/choices.c" >choices.c
	cellc --start $flags -o choices choices.c $libs
}

fills() {
	run -0 build
	[[ $output != *warning* ]]
	./choices fill
}

answers() {
	./choices ask >answers
	diff - answers <<-'E'
		2999
		2999 2998 2997 end
		0 1 2 end
		2007 2005 1007 end
		5 7 1005 end
		end
		42 end
		page has no order 1
		0
		1
		3
	E
	[ "$(./choices change | xargs)" = '0 6 3 1 2' ]
}

# refuses SED-SCRIPT PATTERN
refuses() {
	run -1 build "$1"
	grep -q "$2" <<<"$output"
}

refuses_mistakes() {
	refuses 's/= "title"/= "titel"/' "choices.c:$(grep -n -m1 '= "title"' choices.c | cut -d: -f1):.*titel"
	refuses 's/feed IN/title IN/' "'feeds' is .*text"
	refuses 's/(\(.1 IS NULL\) OR \(feed IN (.1)\)/(\2 OR \1 OR id = 0/' '.1 is a list: write'
}

@test "celldb takes lists, optional filters and orders" {
	ns=db
	fills
	answers
	refuses_mistakes
	refuses 's/, BY_TITLE = "title"//' 'BY_TITLE needs one order'
	refuses 's/(NEWEST =/(NEW =/' 'enum order has no enumerator NEW'
	refuses 's/BY .4/BY id/' "'order' picks the order: write ORDER BY .4"
	refuses 's/enum order order/int order/' 'an enum picks the order'
	refuses 's/= "title"/= "state"/' 'add ..db::index(state)'
}

@test "SQLite takes the same" {
	ns=sqlite
	fills
	answers
}

@test "PostgreSQL takes the same, and its plans use indexes" {
	ns=postgres
	# With the costs of a spinning disk, so small a table is cheaper to walk in order.
	postgres_start session_preload_libraries=auto_explain auto_explain.log_min_duration=0 random_page_cost=1.1
	fills
	sql 'ANALYZE entry'
	: >"$dir/pg.log"
	answers
	grep 'Index Cond: (feed = ANY' "$dir/pg.log"
	grep "Index Cond: (title = 't0042'" "$dir/pg.log"
	run -1 grep 'Seq Scan on entry' "$dir/pg.log"
	refuses_mistakes
	# An array before IN is compared with the whole list, here [5, 7].
	run -0 cell call --json postgres Query '{"text": "SELECT 1 WHERE ARRAY[5, 7] IN ($1)", "parameters": "CgIFBw==",
		"parameter_types": [{"name": "a", "number": 1, "type": "COLUMN_TYPE_INT32", "repeated": true}]}'
	[ "$(jq -r .changed <<<"$output")" = 1 ]
	# The same holds in a build, and in a transaction.
	build 's/count(\*) FROM entry WHERE title IN.*"/count(*) FROM entry WHERE ARRAY[title] NOT IN ($1) AND state <> ALL($2)"/'
	run -0 ./choices ask
	[ "${lines[-1]}" = "$(sql 'SELECT count(*) FROM entry')" ]
}
