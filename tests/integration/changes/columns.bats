#!/usr/bin/env bats
# Changes to columns and indexes, built on a fresh node and deployed over rows.
# shellcheck disable=SC2154 # variables of the helpers
# bats file_tags=engines

load site
load "$CELL_TOP/tests/lib/engine"

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	site_start
	dir=${home[1]}
	engine_start
	item=$database:shop/item
	edits=
	shop_change ''
	site_deploy -q
	cell -q db put "$item" id=1 name=ada qty=5
	cell -q db put "$item" id=2 name=bo qty=6
	cell -q db put "$item" id=3 name=ada qty=7
}

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT "$stopped"
	[ ! -e ../deploy.log ] || cat ../deploy.log
	[ -z "${caller:-}" ] || kill "$caller" || true
	engine_stop
	site_stop
}

# shop_try SED-SCRIPT: build the source so far with these edits, on a fresh node
shop_try() {
	local has_queries=
	engine_has_queries || has_queries='/total/d'
	sed -e "$edits" -e "$1" -e "$has_queries" -e "$to_engine" <<-'C' | site_program shop
		struct [[db::table]] item {
			[[db::key]] int64_t id;
			[[db::index]] const char *name;
			int32_t qty;
			/* members */
		};
		[[db::query("SELECT qty FROM item WHERE id = $1")]] int total(struct cell_call *call, int64_t id, int32_t *ret_qty);
		/* functions */
		[[cell::handler]] static int work(struct cell_call *call)
		{
			struct item row = { .id = 100, .name = "new", .qty = 1, /* values */ };
			struct item_cursor found = item_by_name(call, "bo");
			int err = item_next(&found) ? item_end(&found) : item_end(&found) ?: CELL_NOT_FOUND;

			err = err ?: item_put(call, &row) ?: item_get(call, 2, &row);
			err = err ?: total(call, 2, &(int32_t){ 0 });
			return err ?: item_delete(call, 100);
		}
	C
	grep -q "^$database" shop/shop.cell || echo "$database = app macro" >>shop/shop.cell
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

# shop_change SED-SCRIPT: the same, and later versions have the edits too
shop_change() {
	shop_try "$1"
	edits+=$'\n'$1
}

# under_load COMMAND...: no call of the shop may fail meanwhile
under_load() {
	rm -f ../stop
	steady_caller shop cell.shop.v1.Shop/Work '' 1 10 ../stop 3>&- &
	caller=$!
	"$@" --wait 500ms
	touch ../stop
	wait "$caller"
	caller=
}

says() { [[ $output == *"$1"* ]] || { echo "not '$1': $output"; false; }; }
lacks_column() { [ "$(cell db get "$item" 1 --json | jq "has(\"$1\")")" = false ]; }
has_index() { cell -q db scan "$item" --index name >/dev/null 2>&1; }
lacks_index() { ! has_index; }
value() { cell db get "$item" "$1" --json | jq -r ".$2"; }
plan() { run -0 site_deploy --plan "$@"; }
fails_health() { [[ $(cell health 2>&1) == *"$1"* ]]; }

# refused: the deploy changes nothing, and advises no --force
refused() {
	local before
	before=$(cell db scan "$item")
	run -1 site_deploy
	[[ $output != *--force* ]]
	[ "$(cell db scan "$item")" = "$before" ]
}

# What a program does once it no longer looks rows up by name.
no_lookup='s/item_by_name(call, "bo")/item_each(call)/'
qty_default='s/int32_t qty;/[[db::default(0)]] &/'
qty_drop='s/db::table/&, db::dropped("qty")/; /total/d; /int32_t qty/d; s/.qty = 1,//'

@test "a dropped index goes after the rollout, and an undo brings it back" {
	shop_change "s/..db::index..//; $no_lookup"
	plan
	says '3 rows'
	says 'dropped index name of table item'
	[[ $output != *undone* ]]
	under_load site_deploy
	until_so 60 lacks_index
	under_load site_undo
	has_index
	under_load site_undo
	until_so 60 lacks_index
	until_so 60 cell -q health
}

@test "a unique rule that fails names two rows, and goes with an undo" {
	shop_change "s/db::index/db::unique/; $no_lookup"
	refused
	says 'the same name as another; see the rows (id 1) and (id 3)'
	says 'change or delete them first'
	[[ $output != *ada* ]]
	[[ $output != *--accept* ]]
	cell -q db put "$item" id=3 name=cy qty=7
	under_load site_deploy
	run ! cell db put "$item" id=4 name=ada qty=8
	under_load site_undo
	until_so 60 cell -q db put "$item" id=4 name=ada qty=8
	# The table has had this declaration before.
	run -1 site_deploy --check
	says 'see the rows (id 1) and (id 4)'
}

@test "a required column is refused with two remedies, and both work" {
	shop_try 's|/\* members|int64_t stock; int64_t shelf; &|'
	refused
	says "'stock' would have no value in the 3 rows"
	says "write [[$ns::default(0)]] before it, or make it nullable (a 'bool has_stock' before it)"
	[[ $output != *--accept* ]]
	shop_change 's|/\* members|[[db::default(0)]] int64_t stock; bool has_shelf; int64_t shelf; &|'
	under_load site_deploy
	[ "$(value 1 stock)" = 0 ]
	under_load site_undo
}

@test "a column that is renamed with its index, and a new unique uuid, pass" {
	shop_change 's/const char .name;/[[db::renamed(from = "name")]] const char *title;/
		s/\.name/.title/; s/by_name/by_title/
		s|/\* members|[[db::unique, db::default(uuid())]] uint8_t token[16]; &|'
	under_load site_deploy
	[ "$(value 1 title)" = ada ]
	[ "$(value 1 token)" != "$(value 2 token)" ]
	under_load site_undo
	until_so 60 cell -q health
}

title_rename='s/const char .name;/[[db::renamed(from = "name")]] const char *title;/; s/\.name/.title/; s/by_name/by_title/'

@test "after a reverted rename, the plan and the advice do not take that column for a dropped one" {
	shop_change "$qty_default"
	site_deploy -q
	cp -a shop/.cell ../lock
	shop_try "$title_rename; $qty_drop"
	site_deploy -q
	until_so 60 lacks_column qty

	rm -r shop/.cell
	cp -a ../lock shop/.cell
	shop_try ''
	refused
	says "'qty' is gone with its values"
	[[ $output != *'dropped("title")'* ]]
	shop_try "$qty_drop"
	plan
	says 'renamed column title'
	[[ $output != *'cannot be undone'* ]]
	site_deploy -q
	[ "$(value 3 name)" = ada ]
}

@test "after a reverted rename, the later name leads no advice to move or drop those values" {
	cp -a shop/.cell ../lock
	shop_try "$title_rename"
	site_deploy -q
	rm -r shop/.cell
	cp -a ../lock shop/.cell
	shop_try ''
	site_deploy -q

	shop_try 's|/\* members|[[db::default("")]] const char *title; &|'
	refused
	says 'give the new one of title and name another name'
	[[ $output != *--column* ]]
	rm -r shop/.cell
	cp -a ../lock shop/.cell
	shop_try 's/db::table/&, db::dropped("title")/'
	refused
	says "remove [[$ns::dropped(\"title\")]]"
	shop_try 's|/\* members|[[db::default("")]] const char *heading; &|'
	site_deploy -q
	[ "$(value 3 name)" = ada ]
}

@test "a widened number passes, and the old version never reads a cut one" {
	shop_change 's/int32_t/int64_t/g'
	plan
	says 'changed column qty of table item from int32 to int64'
	under_load site_deploy
	under_load site_undo
	under_load site_undo

	cell -q db put "$item" id=2 name=bo qty=5000000000
	cell -q call shop work
	run -1 site_undo
	says "this version cannot read 1 row of item, since 'qty' needs 64 bits"
	[ "$(site_rows "$item" --where "$(sed -n 's/.*the filter \(.*\) finds them/\1/p' <<<"$output")")" = 1 ]
	site_undo --accept old-version
	run ! cell call shop work --json
	says OUT_OF_RANGE
	[ "$(value 2 qty)" = 5000000000 ]
}

@test "an undo is refused while rows have an enumerator that it lacks" {
	native=
	[ "$database" != postgres ] || native=', db::enum("kind")'
	shop_change "s|^struct .* item {|enum kind { PLAIN }; &|
		s|/\* members|[[db::default(PLAIN)$native]] enum kind kind; &|"
	site_deploy -q
	shop_change 's/PLAIN }/PLAIN, GIFT }/'
	site_deploy -q
	cell -q db put "$item" id=3 name=ada qty=7 kind=GIFT
	run -1 site_undo
	says "this version cannot read 1 row of item, since 'kind' is GIFT"
	[ "$(site_rows "$item" --where "$(sed -n 's/.*the filter \(.*\) finds them/\1/p' <<<"$output")")" = 1 ]
	cell -q db put "$item" id=3 name=ada qty=7 kind=PLAIN
	site_undo

	run -1 cell db put "$item" id=3 kind=GIFT
	says 'the deployed version of shop lacks GIFT of item.kind'
	run -1 cell db put "$item" <<<'{"id": 4, "name": "cy", "qty": 1, "kind": "GIFT"}'
	says 'lacks GIFT of item.kind'
	run -1 cell db update "$item" --where true kind=GIFT
	says 'lacks GIFT of item.kind'
	if [ "$database" = celldb ]; then
		run -1 cell db sql --write 'UPDATE item SET kind = 1'
		says 'lacks GIFT, which SQL could store'
		cell -q db sql --write 'UPDATE item SET qty = 1'
	fi
	cell -q db update "$item" --where true kind=PLAIN
	site_undo
	cell -q db put "$item" id=3 kind=GIFT
}

@test "an undo or a deploy is refused while rows have an alternative that it lacks" {
	local gift='s/CASH }/CASH, GIFT }/; s/int32_t cash;/& bool gift;/'
	shop_change "s|^struct .* item {|struct [[cell::oneof]] pay { enum { NONE, CASH } kind; union { int32_t cash; }; }; &|
		s|/\* members|struct pay pay; &|"
	site_deploy -q
	shop_try "$gift"
	site_deploy -q
	cell -q db put "$item" id=1 pay='{"cash": 1}'
	cell -q db put "$item" id=3 pay='{"gift": false}'
	run -1 site_undo
	says "this version cannot read 1 row of item, since 'pay' has gift"
	says 'change or delete them first; the first has id 3'
	shop_try 's/"new"/"same table"/'
	run -1 site_deploy
	says "this version cannot read 1 row of item, since 'pay' has gift"
	shop_try 's/int32_t qty;/& [[db::default(0)]] int32_t more;/'
	run -1 site_deploy --accept old-version
	says 'pay.gift is gone'

	cell -q db put "$item" id=3 pay='{}'
	site_undo
	run -1 cell db put "$item" id=3 pay='{"gift": true}'
	says 'the deployed version of shop lacks gift of item.pay'
	cell -q db put "$item" id=3 pay='{"cash": 2}'
}

@test "an undo is refused while a nested struct has an enumerator that it lacks" {
	shop_change "s|^struct .* item {|struct tag { enum kind { PLAIN } kind; }; &|
		s|/\* members|size_t n_tags; const struct tag *tags; &|"
	site_deploy -q
	shop_change 's/PLAIN }/PLAIN, GIFT }/'
	site_deploy -q
	cell -q db put "$item" id=3 tags='[{"kind": "PLAIN"}, {"kind": "GIFT"}]'
	run -1 site_undo
	says "this version cannot read 1 row of item, since 'tags' has GIFT"
	site_undo --accept old-version
}

@test "an undo past an enumerator names the row whose list has it" {
	shop_change "s|^struct .* item {|enum kind { PLAIN }; &|
		s|/\* members|size_t n_kinds; const enum kind *kinds; &|"
	site_deploy -q
	shop_change 's/PLAIN }/PLAIN, GIFT }/'
	site_deploy -q
	cell -q db put "$item" id=3 name=ada qty=7 kinds='["GIFT"]'
	run -1 site_undo
	says "this version cannot read 1 row of item, since 'kinds' has GIFT"
	says 'change or delete them first; the first has id 3'
	[[ $output != *warning* ]]
	cell -q db put "$item" id=3 kinds='["PLAIN"]'
	site_undo
	run -1 cell db put "$item" id=3 kinds='["PLAIN", "GIFT"]'
	says 'lacks GIFT of item.kinds'
}

@test "a column that was narrowed again is widened by an undo" {
	shop_try 's/int32_t/int64_t/g'
	site_deploy -q
	shop_try 's/int32_t qty;/[[db::default(1)]] &/'
	site_deploy -q --accept old-version
	site_undo
	cell -q db put "$item" id=2 name=bo qty=5000000000
	cell -q call shop work
}

# replace OLD MEMBER VALUE COPY LAST-EDITS DEFAULT-EDIT: the three deploys that a refusal advises
replace() {
	says "keep '$1' as it was, and replace it in three deploys"
	says "give '$1' a default"
	says "write [[$ns::dropped(\"$1\")]] at the table"
	shop_change "s|/\\* members|$2 &|; s|/\\* values|$3 &|"
	# It writes both members, and may seal one.
	under_load site_deploy --accept slower
	shop_change "$6; s|/\\* functions.*|[[db::migration(1)]] int fill(struct cell_call *call) { \\
		struct item_cursor all = item_each(call); int err = 0; char text[16]; (void)text; \\
		for (struct item *row; !err \\&\\& (row = item_next(\\&all));) { $4; err = item_put(call, row); } \\
		return item_end(\\&all) ?: err; }|"
	under_load site_deploy
	shop_change "s/db::table/&, db::dropped(\"$1\")/; /db::migration/d; $5"
	plan
	says "dropped column $1 of table item"
	says 'cannot be undone'
	under_load site_deploy
	until_so 60 lacks_column "$1"
	until_so 60 cell -q health
}

@test "a number becomes text by the steps that the refusal names" {
	shop_try '/total/d; s/int32_t qty/const char *qty/; s/qty = 1/qty = "1"/'
	refused
	says "3 rows have a value of 'qty', which was int32 and cannot become text"
	[[ $output != *--accept* ]]
	edits='1i #include <stdio.h>'
	replace qty '[[db::default("")]] const char *amount;' '.amount = "1",' \
		'snprintf(text, sizeof text, "%d", row->qty); row->amount = text' \
		'/total/d; /int32_t qty/d; s/.qty = 1,//' "$qty_default"
	[ "$(value 3 amount)" = 7 ]
}

@test "a column becomes personal by the steps that the refusal names" {
	echo 'security = app' >>shop/shop.cell
	edits='s/db::table/&, security::subject(id)/'
	shop_try 's/db::index/&, security::pii/'
	plan --accept old-version
	says 'sealed column name of table item'
	says 'cannot be undone'
	refused
	says 'item.name, which is personal data now'
	replace name '[[security::pii]] const char *owner;' '.owner = "new",' 'row->owner = row->name' \
		"/const char .name/d; s/.name = \"new\",//; $no_lookup" \
		's/const char .name;/[[db::default("")]] &/'
	[ "$(value 3 owner)" = ada ]
}

# till_add CELL...: the application gets the cell till. That fails to start while it is `broken`,
# and does not get ready while it is `slow`.
till_add() {
	site_cells "$@"
	site_program till <<-'C'
		#include <unistd.h>
		[[cell::start]] static int begin(struct cell_call *call)
		{
			while (access("/state/slow", F_OK) == 0 && cell_sleep_ms(call, 20) == 0)
				;
			return access("/state/broken", F_OK) ? 0 : CELL_INTERNAL;
		}
		[[cell::handler]] static int ring(struct cell_call *) { return 0; }
	C
	mkdir -p "$dir/state/till"
}

@test "a dropped column needs a default first, and a failed release loses none of its values" {
	cp -a shop/.cell ../lock
	shop_try "$qty_drop"
	refused
	says "item.qty, which has no value in the new version's rows"
	says "restore 'qty' and the lock file, and deploy this first: write [[$ns::default(0)]]"
	cp -a ../lock/. shop/.cell
	shop_change "$qty_default"
	site_deploy -q

	till_add shop till
	shop_change "$qty_drop"
	touch "$dir/state/till/broken"
	run ! site_deploy
	says 'shop, revision 3, has 1 instance'
	says 'site runs what ran before;'
	[ "$(value 3 qty)" = 7 ]
	cell -q call shop work

	rm "$dir/state/till/broken"
	under_load site_deploy
	until_so 60 lacks_column qty
}

@test "an undo or a revert past a dropped column names the edits that pass" {
	shop_change "$qty_default"
	site_deploy -q
	cp -a shop/.cell ../lock
	shop_try "$qty_drop; s|/\\* members|[[db::default(4)]] int64_t stock; &|"
	site_deploy -q
	until_so 60 lacks_column qty

	run -1 site_undo
	says "'qty' is gone with its values: remove it from the source, and write [[$ns::dropped(\"qty\")]]"
	says 'an undo changes no source'
	rm -r shop/.cell
	cp -a ../lock shop/.cell
	shop_try ''
	refused
	says "'qty' is gone with its values"
	says "declare 'stock' again, or write [[$ns::dropped(\"stock\")]]"
	shop_try "$qty_drop"'; s/("qty")/&, db::dropped("stock")/'
	under_load site_deploy
	[ "$(value 3 name)" = ada ]
}

@test "only a deploy adds a column, and a failed one says that it stays" {
	till_add shop till
	shop_change 's|/\* members|[[db::default(4)]] int64_t stock; &|'
	run -1 timeout 20 shop/build/shop
	says 'shop is deployed, so only `cell deploy` changes its table item'
	lacks_column stock

	touch "$dir/state/till/broken"
	run ! site_deploy
	says 'this stays: added column stock to table item'
	says 'site runs what ran before; if the new version has made tables or changed data, that stays'
	[ "$(value 1 stock)" = 4 ]
}

shop_is() { cell rollout status shop --json | jq -e "$1" >/dev/null; }
till_is_starting() { [[ $(cell ps) =~ till\ +starting ]]; }

# deploy_begin OPTION...: the command may end with the nucleus, and the rollout goes on
deploy_begin() {
	site_deploy "$@" >../deploy.log 2>&1 3>&- &
	caller=$!
}

deploy_end() {
	until_so 120 shop_is '.rollout == null'
	wait "$caller" || true
	caller=
}

# The nucleus hears of the rollout, but ends before the engine does.
announcement_lose() {
	touch "$dir/state/till/slow"
	deploy_begin
	until_so 60 till_is_starting
	stopped=$(node_pids "$database")
	kill -STOP "$stopped"
	rm "$dir/state/till/slow"
	until_so 60 shop_is '.rollout != null'
	node_kill nucleus
	kill -CONT "$stopped"
	stopped=
	deploy_end
}

@test "a nucleus that restarts in a rollout drops a column neither early nor never" {
	local has_server=
	[[ $database != postgres && $database != mongo ]] || has_server=yes
	shop_change "$qty_default"
	site_deploy -q
	till_add till shop
	shop_change "$qty_drop"
	if [ -n "$has_server" ]; then
		announcement_lose
		[ "$(value 3 qty)" = 7 ]
		run -0 cell rollout history shop
		says 'has not seen the deploy begin'
	fi

	deploy_begin --wait 5s
	until_so 60 shop_is '.rollout.phase == "watching"'
	node_kill nucleus
	deploy_end
	if [ -n "$has_server" ]; then
		run ! cell health
		says 'still has columns or indexes that it has dropped'
		says "cell db apply-rules $item shop"
		cell db apply-rules "$item" shop
	fi
	until_so 60 lacks_column qty
	until_so 60 cell -q health
}

@test "a column is required again after an undo, and no NULL is replaced for that" {
	shop_change "$qty_default"
	site_deploy -q
	shop_change 's/\[\[db::default(0)\]\] int32_t qty/bool has_qty; int32_t qty/; /total/d'
	site_deploy -q --accept old-version
	cell -q db put "$item" id=4 name=cy
	run -1 site_undo
	says 'the filter is_null(qty) finds them'
	run -0 site_undo --accept old-version
	says "1 row has NULL in 'qty'"
	until_so 60 fails_health "1 row has NULL in 'qty'"
	[ "$(value 4 qty)" = null ]
	cell -q db put "$item" id=4 name=cy qty=8
	until_so 90 cell -q health
	cell -q db put "$item" id=5 name=di
	[ "$(value 5 qty)" = 0 ]
}

@test "an undo gives an empty table its old key" {
	keyed() { echo "s|/\\* functions \\*/|struct [[db::table]] pair { [[db::key]] int64_t a; $1 int64_t b; };|"; }
	shop_try "$(keyed '')"
	site_deploy -q
	shop_try "$(keyed '[[db::key]]')"
	plan --accept old-version
	says 'changed the key of table pair'
	says 'undone'
	site_deploy -q --accept old-version
	site_undo --accept old-version
	cell -q db put "$database:shop/pair" a=1 b=1
	cell -q db put "$database:shop/pair" a=1 b=2
	[ "$(cell db scan "$database:shop/pair" --json | jq -s 'flatten | length')" = 1 ]
	until_so 60 cell -q health
}
