#!/usr/bin/env bats
# cell_decimal and cell_date in tables, and times in other forms.
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	project_enter "$dir/shop" shop
	table=$database:shop
}

teardown() {
	engine_stop
	node_stop
}

# build MEMBERS [STATEMENTS [DECLARATIONS]]: the program ./shop, with the table bill
build() {
	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		#include <cell/date.h>
		#include <cell/decimal.h>
		#include <stdio.h>
		struct [[db::table]] bill { [[db::key]] int64_t id; $1 };
		${3:-}
		int main(void) { struct cell_call *call = cell_open("shop"); int err = 0; ${2:-} return cell_exit(call, err); }
	C
	cellc $flags -o shop shop.c $libs
}

rows() { cell db scan "$table/bill" --csv | tail -n +2 | xargs; }

@test "decimals and dates are exact in rows, keys, indexes, rules and statements" {
	local queries='' plain=''
	! engine_has_queries || queries=-DQUERIES
	[ "$database" != postgres ] || plain='s/decimal_sum/sum/; s/decimal_sub(total, $1)/total - $1/'
	sed "$plain; $to_engine" "$BATS_TEST_DIRNAME/types/invoice.c" >shop.c
	cellc $flags $queries -o shop shop.c $libs
	./shop
}

@test "commands keep every digit, and a migration loses none" {
	build 'const char *total; const char *due; int64_t fee;'
	cell db put "$table/bill" id=1 total=12345678901234567890.10 due=2031-05-06 fee=7
	cell db put "$table/bill" id=2 total=much due=2031-02-30 fee=7
	run ! build 'cell_decimal total; cell_date due; cell_decimal fee;'
	[[ $output == *total* && $output == *due* ]]
	cell db delete "$table/bill" 2
	build 'cell_decimal total; cell_date due; cell_decimal fee;'
	printf '%s\n' id,total,due,fee 2,0.10,0001-01-01,-1.5 >more.csv
	cell db put "$table/bill" --csv <more.csv
	[ "$(rows)" = '1,12345678901234567890.10,2031-05-06,7 2,0.10,0001-01-01,-1.5' ]
	[ "$(cell db get "$table/bill" 2 --json | jq -c '[.total, .due]')" = '["0.10","0001-01-01"]' ]
	echo '{"id": 3, "total": 0.1, "due": "2031-05-06", "fee": 1}' >more.json
	run ! cell db put "$table/bill" <more.json
	[[ $output == *"a decimal in quotes"* ]]
	run ! build 'cell_decimal total; cell_date due; int64_t fee;'
	run ! build 'double total; cell_date due; cell_decimal fee;'
	build 'const char *total; const char *due; cell_decimal fee;'
	[ "$(rows)" = '1,12345678901234567890.10,2031-05-06,7 2,0.10,0001-01-01,-1.5' ]
}

# refused SELECTION ADVICE
refused() {
	run ! build 'cell_decimal total; int64_t n;' '' \
		"[[db::query(\"SELECT $1\")]] int ask(struct cell_call *call, ${3:-}cell_decimal *ret);"
	[[ $output == *"$2"* ]]
}

# bats test_tags=not-postgres,not-mongo
@test "a statement that would not be exact is refused" {
	refused 'sum(total) FROM bill' 'write decimal_sum in place of sum'
	refused 'total * n FROM bill' 'write decimal_mul(total, n)'
	refused 'total FROM bill WHERE total > 0.1' "write '0.1'"
	refused 'total FROM bill WHERE total > n' 'write decimal(n)'
	refused 'decimal_sum(total) FROM bill GROUP BY n ORDER BY 1' 'decimal_sum(total) COLLATE decimal'
	refused 'n * $1 FROM bill' 'use decimal_add()' 'cell_decimal by, '
	refused 'total FROM bill WHERE total > $1' "'least' is double" 'double least, '
	[ "$database" = celldb ] || return 0
	build 'cell_decimal total; int64_t n;'
	cell db sql --write "INSERT INTO bill VALUES (1, '9', 1), (2, '10.0', 2), (3, \$1, 2)" '"0.25"'
	run -0 cell db sql --csv \
		'SELECT decimal_sum(total) COLLATE decimal AS s FROM bill GROUP BY n HAVING s > $1 ORDER BY s' 8
	[ "$(xargs <<<"$output")" = 's 9 10.25' ]
}

# bats test_tags=not-postgres,not-mongo
@test "no decimal gets past the check of types" {
	local both='bill JOIN (SELECT 1 AS id) USING (id)'
	refused "decimal(c * 2) FROM (WITH t(a, c, d) AS (SELECT * FROM $both) SELECT c FROM t)" 'in place of *'
	refused "decimal(total * 2) FROM (SELECT * FROM $both UNION ALL SELECT * FROM bill)" 'in place of *'
	refused "total FROM bill WHERE EXISTS (SELECT 1 FROM json_each('[1]') WHERE bill.total * 2 > 1)" decimal_mul
	refused "decimal_sum(total) AS s FROM bill, json_each('[1]') GROUP BY n HAVING s * 2 > 1" decimal_mul
	refused 'decimal(x) FROM (WITH a AS (SELECT total * 2 AS x FROM b), b AS (SELECT total FROM bill) SELECT x FROM a)' 'WITH'
	refused 'total FROM bill FULL JOIN (SELECT total FROM bill) USING (total) ORDER BY total' 'ON in place of'
	build 'int64_t n;' '' \
		"[[db::query(\"SELECT n * 2 FROM (SELECT * FROM $both)\")]] int ask(struct cell_call *call, int64_t *ret);"
}

# bats test_tags=not-postgres,not-sqlite,not-mongo
@test "a sharded table has decimals and dates, but no decimal picks a shard" {
	cell -q run consensus
	cell db -q shards 4
	run ! build '' '' 'struct [[db::table(replicate = "sharded")]] price { [[db::key]] cell_decimal amount; };'
	[[ $output == *"the shard key 'amount' is a decimal"* ]]
	build 'int64_t n;' '
		char text[CELL_DECIMAL_TEXT_SIZE]; cell_decimal sum; struct price p;
		for (int i = 1; !err && i <= 12; i++)
			err = price_put(call, &(struct price){ cell_decimal_from_units(i * 10, 2), i })
				?: price_get(call, cell_decimal_from_units(i, 1), i, &p) ?: day_put(call, &(struct day){ i, p.amount });
		struct price_cursor all = price_each(call);
		for (struct price *it; (it = price_next(&all));) printf("%d ", it->due);
		err = price_end(&all) ?: err ?: ask(call, 3, &sum);
		if (!err) puts(cell_decimal_format(sum, text));' '
		struct [[db::table(replicate = "sharded", key = due)]] price { [[db::key]] cell_decimal amount; [[db::key]] cell_date due; };
		struct [[db::table(replicate = "sharded")]] day { [[db::key]] cell_date due; cell_decimal total; };
		[[db::query("SELECT decimal_sum(total) FROM day WHERE due >= $1")]] int ask(struct cell_call *call, cell_date from, cell_decimal *ret);'
	run -0 ./shop
	[[ $output == *'1 2 3 4 5 6 7 8 9 10 11 12 7.50' ]]
	run -0 cell db sql --csv "SELECT due FROM price WHERE amount = '0.300' UNION ALL SELECT due FROM day WHERE due = '1970-01-06'"
	[ "$(xargs <<<"$output")" = 'due 1970-01-04 1970-01-06' ]
}

# bats test_tags=not-celldb,not-postgres
@test "a time that has several spellings is in no key or index" {
	for form in 'text), db::key' 'iso), db::index' 'nanoseconds), db::unique'; do
		run ! build "[[db::time($form]] cell_time a;"
		[[ $output == *"'a' may be stored in several ways"* ]]
	done
}

# bats test_tags=not-celldb
@test "a finer time is rounded alike in a transaction, and refused in a key" {
	local form='db::time(seconds)'
	[ "$database" != postgres ] || form='db::timestamptz(0)'
	build "[[$form, db::index]] cell_time a; [[$form, db::unique]] cell_time u;" '
		struct bill b; struct tick t = { 0 };
		err = change(call) ?: bill_get(call, 1, &b) ?: tick_insert(call, &t) ?: tick_get(call, t.at, &t) ?: tick_put(call, &(struct tick){ 1000000 });
		if (err) return cell_exit(call, err);
		printf("%d", (int)b.a);
		printf(" %d", bill_put(call, &(struct bill){ 2, 0, 2700000 }) == CELL_OUT_OF_RANGE);
		printf(" %d", tick_put(call, &(struct tick){ 2700000 }) == CELL_OUT_OF_RANGE);
		printf(" %d", tick_get(call, 1200000, &t) < 0);' "
		struct [[db::table]] tick { [[db::key, $form, db::default(now())]] cell_time at; };"'
		[[db::atomic]] static int change(struct cell_call *call) {
			struct bill b = { 1, 1700000, 0 };
			int err = bill_put(call, &b) ?: tick_put(call, &(struct tick){ 5000000 }) ?: bill_get(call, 1, &b);
			struct bill_cursor same = bill_by_a(call, 1000000);
			printf("%d ", (int)b.a);
			while (bill_next(&same)) printf("found ");
			return bill_end(&same) ?: err;
		}'
	run -0 ./shop
	[ "$output" = '1000000 found 1000000 1 1 1' ]
}

# bats test_tags=not-celldb,not-postgres
@test "a time is stored in another unit, or as text" {
	build '[[db::time(seconds), db::index]] cell_time a; [[db::time(text)]] cell_time b; [[db::time(iso)]] cell_time c;' '
		err = bill_put(call, &(struct bill){ 1, 1500001, 1500001, 1500001 }) ?: bill_put(call, &(struct bill){ 2, 2000000, 0, 0 });
		struct bill_cursor cursor = bill_by_a_from(call, 1000001);
		for (struct bill *it; (it = bill_next(&cursor));) printf("%d", (int)it->id);
		err = err ?: bill_end(&cursor);'
	[ "$(./shop)" = 2 ]
	[[ $(rows) == '1,1970-01-01T00:00:01Z,1970-01-01T00:00:01.500001Z,1970-01-01T00:00:01.500Z '* ]]
	if [ "$database" = sqlite ]; then
		run -0 sqlite3 "$(cell sqlite path shop)" 'SELECT a, b, c FROM bill WHERE id = 1'
	else
		run -0 mongo_py 'print("%(a)d|%(b)s|%(c)s" % db.bill.find_one())'
	fi
	[ "$output" = '1|1970-01-01 00:00:01.500001|1970-01-01T00:00:01.500Z' ]
	before=$(rows)
	run ! build '[[db::index]] cell_time a; [[db::time(seconds)]] cell_time b; cell_time c;'
	build '[[db::time(milliseconds), db::index]] cell_time a; cell_time b; [[db::time(text)]] cell_time c;'
	[ "$(rows)" = "$before" ]
}

# bats test_tags=not-celldb,not-postgres,not-mongo
@test "a table of Django's keeps its values, and its doubles round no decimal" {
	sqlite3 dev.db "CREATE TABLE bill (id integer PRIMARY KEY, total decimal NOT NULL, due date NOT NULL, made datetime NOT NULL);
		INSERT INTO bill VALUES (1, '0.10', '2031-05-06', '2031-05-06 07:08:09.5'), (2, '0.2', '2031-05-07', '2031-05-06 07:08:09')"
	cell sqlite adopt shop dev.db
	build 'cell_decimal total; cell_date due; [[db::time(text)]] cell_time made;' '
		struct bill b; cell_decimal sum;
		err = bill_get(call, 1, &b) ?: bill_put(call, &b) ?: ask(call, b.made, &sum);
		if (!err) puts(cell_decimal_format(sum, (char[CELL_DECIMAL_TEXT_SIZE]){ 0 }));
		err = err ?: cell_decimal_parse("0.12345678901234567891", &b.total) ?: bill_put(call, &b);' \
		'[[db::query("SELECT decimal_sum(total) FROM bill WHERE made <= $1", full_scan = true)]]
		int ask(struct cell_call *call, cell_time made, cell_decimal *ret);'
	run ! ./shop
	[[ $output == *"would round the decimal"* ]]
	grep -x 0.3 <<<"$output"
	[ "$(sqlite3 "$(cell sqlite path shop)" 'SELECT * FROM bill WHERE id = 1')" = '1|0.1|2031-05-06|2031-05-06 07:08:09.5' ]
}

# bats test_tags=not-celldb,not-postgres,not-sqlite
@test "a Decimal128 loses no digit in a double" {
	build 'double total; size_t n_lines; const struct line { double price; } *lines;'
	mongo_py 'db.bill.insert_many([{"_id": i, "lines": [], "total": Decimal128(t)} for i, t in [(1, "0.10"), (2, "0.12345678901234567891")]])'
	cell db get "$table/bill" 1
	run ! cell db get "$table/bill" 2
	[[ $output == *"make its member a cell_decimal"* ]]
	mongo_py 'db.bill.update_one({"_id": 1}, {"$set": {"lines": [{"price": Decimal128("0.12345678901234567891")}]}})'
	run ! cell db get "$table/bill" 1
	[[ $output == *"'lines' has a decimal"* ]]
}
