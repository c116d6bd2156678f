#!/usr/bin/env bats
# Times in a table that another program owns. celldb adopts nothing, so sqlite runs in its place.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/engine"

setup() {
	local create='CREATE TABLE login (id bigint PRIMARY KEY, until bigint NOT NULL)'

	# Only PostgreSQL shows that a deletion waits. But its bigint has no fraction.
	case $database:$BATS_TEST_DESCRIPTION in
	*:PostgreSQL*) engine_choose postgres ;;
	celldb:* | postgres:*fraction*) engine_choose sqlite ;;
	esac
	compile_setup
	node_start
	engine_start
	project_enter "$dir/shop" shop
	soon=$((EPOCHSECONDS + 3600)) past=$((EPOCHSECONDS - 3600))
	case $database in
	postgres) sql "$create" ;;
	sqlite)
		sqlite3 dev.db "$create"
		cell sqlite adopt shop dev.db
		sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$1"; }
		;;
	esac
}

teardown() {
	engine_stop
	node_stop
}

# owner_put ID UNTIL
owner_put() {
	case $database in
	mongo) mongo_py "db.login.replace_one({'_id': $1}, {'until': $2}, upsert=True)" ;;
	*) sql "INSERT INTO login VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET until = $2" ;;
	esac
}

# ids TABLE: as the owner sees them
ids() {
	case $database in
	mongo) mongo_py "print(*sorted(db.$1.distinct('_id')))" ;;
	*) sql "SELECT id FROM $1 ORDER BY id" | xargs ;;
	esac
}

# build TYPE-OF-UNTIL [CODE]: by default, ./shop reads login 1
build() {
	local reader='int main(void) { struct cell_call *call = cell_open("shop"); struct login row;
		return cell_exit(call, login_get(call, 1, &row)); }'

	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		struct [[db::table]] login { [[db::key]] int64_t id; $1 until; };
		struct [[db::table]] probe { [[db::key]] int64_t id; [[db::expires]] int64_t until; };
		${2:-$reader}
	C
	cellc --start ${flags/-Werror/} -o shop shop.c ${2:+$main} $libs
}

# Tables are swept in the order of their names.
await_sweep() {
	cell db put probe id=1 until=1
	until_so 60 prints '' ids probe
}

health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

expires='[[db::expires]] int64_t'

@test "times in another unit cannot expire, and a cell_time gets a warning" {
	owner_put 1 "${soon}000000"
	for time in 20000 "$soon" "${soon}000000000" "${soon}000"; do
		owner_put 2 "$time"
		run -1 build "$expires"
		[[ $output == *"error: $ns::expires: 'until' of shop/login has times that look like"* ]]
	done
	# There, a cell_time is never a number.
	if [ "$database" != postgres ]; then
		run -0 build cell_time
		[[ $output == *"warning: "*"'until' of shop/login"*milliseconds*int64_t* ]]
	fi
	build int64_t
	run -1 build "$expires"
	[[ $output == *milliseconds* ]]
	owner_put 2 "${past}000000"
	cp shop old
	build "$expires"
	./old
	await_sweep
	[ "$(ids login)" = '1 2' ]
}

@test "expiry begins when the program runs, and a restart forgets neither state" {
	owner_put 1 "${soon}000000"
	owner_put 2 "${past}000000"
	build "$expires"
	engine_crash_cell
	cell db get login 1
	await_sweep
	[ "$(ids login)" = '1 2' ]
	./shop
	until_so 60 prints 1 ids login
	engine_crash_cell
	owner_put 1 "${past}000000"
	until_so 60 prints '' ids login

	mark=$(sed -n "s/^$database //p" "$CELL_TOP/tests/formats/expiry-waits-1.txt")
	if [ "$database" = mongo ]; then mongo_py "$mark"; else sql "$mark"; fi
	engine_crash_cell
	owner_put 1 "${past}000000"
	await_sweep
	[ "$(ids login)" = 1 ]
}

@test "expiry begins when the program starts as a cell" {
	owner_put 1 "${past}000000"
	build "$expires" '[[cell::handler(service = "shop")]] static int hello(struct cell_call *) { return 0; }'
	await_sweep
	[ "$(ids login)" = 1 ]
	printf '[cell]\nexec = shop\n[uses]\n%s = app macro\n' "$database" >shop.cell
	cell -q run .
	until_so 60 prints '' ids login
}

@test "a later row in another unit stays, and fails health" {
	owner_put 1 "${soon}000000"
	build "$expires"
	./shop
	owner_put 2 "${soon}000"
	owner_put 3 "${past}000000"
	owner_put 4 1
	until_so 30 prints '1 2' ids login
	until_so 60 health_says "'until' of shop/login has times that look like seconds or milliseconds"
	run ! cell db put login id=2 until=0
	./shop
	owner_put 2 "${soon}000000000"
	until_so 60 health_says nanoseconds
	owner_put 2 "${soon}000000"
	until_so 60 cell health
}

@test "PostgreSQL keeps a row that gets seconds while expiry deletes it" {
	build "$expires"
	owner_put 1 0
	./shop
	sql "DO 'BEGIN
		INSERT INTO login SELECT id, (extract(epoch FROM clock_timestamp()) + 2) * 1e6 FROM generate_series(2, 3) id;
		COMMIT;
		UPDATE login SET until = $soon WHERE id = 2;
		WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted) LOOP PERFORM pg_sleep(0.02); END LOOP;
	END'"
	await_sweep
	until_so 10 prints '1 2' ids login
}

@test "nanoseconds fail health in a table of our own too, and the largest number does not" {
	build int64_t
	cell db put probe id=1 until="${soon}000000000"
	until_so 30 health_says "'until' of shop/probe has times that look like nanoseconds"
	cell db put probe id=1 until=9223372036854775807
	until_so 30 cell health
}

@test "a time with a fraction fails health, and holds up no other row" {
	owner_put 1 "${soon}000000"
	build "$expires"
	./shop
	owner_put 2 "$soon.5"
	owner_put 3 "${past}000000"
	until_so 30 health_says "the expiry of shop/login fails"
	health_says until
	[ "$(ids login)" = '1 2' ]
	owner_put 2 "${soon}000000"
	until_so 60 cell health
}

@test "a row whose deletion breaks a check fails health" {
	build int64_t '
		struct [[db::table]] hold { [[db::key, db::ref("probe")]] int64_t id; };
		struct [[db::table, db::check(!is_null(probe))]] cart {
			[[db::key]] int64_t id;
			bool has_probe;
			[[db::ref("probe", on_delete = "set_null")]] int64_t probe;
		};'
	for id in 1 2; do cell db put probe id=$id until=0; done
	cell db put hold id=1
	cell db put cart id=1 probe=2
	for id in 1 2 3; do cell db put probe id=$id until=1; done
	until_so 30 health_says 'the expiry of shop/probe fails'
	[ "$(ids probe)" = '1 2' ]
	cell db delete cart 1
	until_so 30 cell health
	[ "$(ids probe)" = 1 ]
}
