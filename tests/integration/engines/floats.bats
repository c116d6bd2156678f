#!/usr/bin/env bats
# Another program has stored doubles where the struct has floats.
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	project_enter "$dir/shop" shop
	[ "$database" != sqlite ] || sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$@"; }
}

teardown() {
	engine_stop
	node_stop
}

# build MEMBERS [STATEMENTS [ATTRIBUTES]]: the program ./shop, with the table spot
build() {
	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		#include <math.h>
		#include <stdio.h>
		struct box { ${side:-float} side; ${more:-int32_t n;} };
		struct [[db::table]] ${3:-} spot { [[db::key]] int32_t id; $1 };
		int main(int, char **argv) { struct cell_call *call = cell_open("shop"); struct spot row = { 0 }; int err = 0;
			(void)argv; (void)row; ${2:-} return cell_exit(call, err); }
	C
	cellc --start $flags -o shop shop.c $libs
}

# store NUMBER: x of the first row
store() {
	case $database in
	mongo) mongo_py "db.spot.update_one({'_id': 1}, {'\$set': {'x': $1}})" ;;
	postgres) sql "ALTER TABLE spot ALTER x TYPE float8; UPDATE spot SET x = $1 WHERE id = 1" ;;
	sqlite) sql "UPDATE spot SET x = $1 WHERE id = 1" ;;
	esac
}

# bats test_tags=not-celldb
@test "a search by a float misses no row that reads as equal" {
	search() {
		build "[[db::unique]] $1 x;" "
			if (argv[2] && cell_txn_begin(call) < 0) return 1;
			const $1 x = 19.99; struct spot_cursor some = spot_by_x_between(call, *argv[1] == 't' ? -INFINITY : x, *argv[1] == 'f' ? INFINITY : x);
			for (struct spot *it; (it = spot_next(&some));) printf(\"%d\", it->id);
			err = spot_end(&some);
			if (*argv[1] == 'g') err = spot_by_x(call, x, &row);
			if (argv[2]) err = cell_txn_end(call, err ?: spot_delete(call, 2));"
	}
	search float
	cell db put "$database:shop/spot" id=1 x=19.99
	[ "$(./shop get)$(./shop from)$(./shop to atomic)" = 111 ]
	# The next doubles belong to other floats.
	for case in 'from 19.989998' 'to 19.990001'; do
		store "${case#* }"
		[ "$(./shop "${case% *}")" = '' ]
	done
	for case in 'from 19.9899995' 'to 19.99' 'get 19.99'; do
		store "${case#* }"
		run ! ./shop "${case% *}" atomic
		run ! ./shop "${case% *}"
		[[ $output == *'spot.x: the search would miss a stored number'* ]]
	done
	run -0 cell health
	[[ $output == *"column 'x' of table shop/spot; make it a double"* ]]
	search double
	[ "$(./shop get)" = 1 ]
}

# bats test_tags=not-celldb
@test "a condition sees the float that a read shows, and health warns" {
	build 'float x; float y;'
	cell db put "$database:shop/spot" id=1 x=19.99 y=19.99
	store 19.99
	[[ $(cell db scan --json "$database:shop/spot" --where 'x == y') == *19.99* ]]
	run -0 cell health
	[[ $output == *"column 'x' of table shop/spot; make it a double"* ]]
}

# bats test_tags=not-celldb
@test "a migration keeps the digits of a stored double" {
	build 'float x; int32_t n;'
	cell db put "$database:shop/spot" id=1 x=1 n=1
	store 19.99
	build 'float x; int64_t n;'
	[ "$database" = mongo ] || [ "$(sql 'SELECT x FROM spot')" = 19.99 ]
	run ! build '[[db::encrypted]] float x; int64_t n;'
	[[ $output == *"would round a stored number in 'x'"* ]]
	build 'double x; int64_t n;'
	build '[[db::encrypted]] double x; int64_t n;' 'err = spot_get(call, 1, &row); printf("%d", row.x == 19.99);'
	[ "$(./shop)" = 1 ]
}

# bats test_tags=not-celldb
@test "a write changes no number of a nested struct that it has not changed" {
	build 'struct box box;' "row.id = 1; row.box.side = *argv[1] == 'b' ? 52.520008123 : 1073741824; row.box.n = 2; err = spot_put(call, &row);"
	./shop first
	# The cell has read neither number. The second is a float, which prints as 1073741800.
	for case in 'blind 52.520008123' 'exact 1073741824'; do
		side=${case#* }
		if [ "$database" = mongo ]; then
			mongo_py "db.spot.update_one({}, {'\$set': {'box': {'side': float($side), 'n': 1}}})"
			./shop "$case"
			[ "$(mongo_py "print(db.spot.find_one()['box'] == {'side': $side, 'n': 2})")" = True ]
			continue
		fi
		sql "UPDATE spot SET box = '{\"side\": $side, \"n\": 1}'"
		run ! ./shop "$case"
		[[ $output == *"the write would round a stored number in 'box'"* ]]
	done
}

# bats test_tags=not-celldb
@test "a migration of a nested struct rounds none of its numbers" {
	build 'struct box box;'
	cell db put "$database:shop/spot" id=1 'box={"side": 1, "n": 1}'
	more='[[db::renamed(from = "n")]] int32_t count;'
	if [ "$database" = mongo ]; then
		mongo_py "db.spot.update_one({}, {'\$set': {'box.side': 52.520008123}})"
		build 'struct box box;'
	else
		sql "UPDATE spot SET box = '{\"side\": 52.520008123, \"n\": 1}'"
		run ! build 'struct box box;'
		[[ $output == *"would round a stored number in 'box'"* ]]
	fi
	side=double build 'struct box box;' 'err = spot_get(call, 1, &row); printf("%d %d", row.box.side == 52.520008123, row.box.count);'
	[ "$(./shop)" = '1 1' ]
}

@test "the floats that Cell has stored are found, and health does not warn" {
	build 'struct box box;'
	cell db put "$database:shop/spot" id=1 'box={"side": 1073741824}'
	build 'struct box box; [[db::default(0.1), db::index]] float x;' '
		struct spot_cursor some = spot_by_x(call, 0.1f);
		for (struct spot *it; (it = spot_next(&some));) row = *it;
		row.box.n++;
		err = spot_end(&some) ?: spot_update(call, &row);'
	./shop
	run -0 cell health
	[[ $output != *'a double'* ]]
}
