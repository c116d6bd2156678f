#!/usr/bin/env bats
# An INSERT stores a NULL that it is given, also if the member has a default.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines,not-mongo

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	project_enter "$dir/shop" shop
}

teardown() {
	engine_stop
	node_stop
}

# build MEMBERS STATEMENT [ATTRIBUTES]: the program prints what its transaction sees of n
build() {
	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		struct [[db::table${3:-}]] item { [[db::key]] int64_t id; $1 };
		[[db::exec("$2")]] int add(struct cell_call *call);
		[[db::query("SELECT count(n) FROM item")]] int count(struct cell_call *call, int64_t *ret);
		[[db::atomic]] static int run(struct cell_call *call, int64_t *ret)
		{
			return add(call) ?: count(call, ret);
		}
		int main(void)
		{
			struct cell_call *call = cell_open("shop");
			int64_t n = -1;
			int err = run(call, &n);

			printf("%d\n", (int)n);
			return cell_exit(call, err);
		}
	C
	[ $ns != postgres ] || sed -i 's/FROM item"/&, atomic = true/' shop.c
	cellc --start $flags -o shop shop.c $libs
}

rows() { cell db scan item --json | jq -r '"\(.n),\(.m)"' | xargs | tee /dev/stderr; }

n='bool has_n; [[db::default(7)]] int64_t n;'
m='bool has_m; [[db::default(8)]] int64_t m;'

@test "a given NULL stays, and an omitted column gets its default" {
	build "$n $m" 'INSERT INTO item (id, n) VALUES (1, NULL), (2, 5), (3, nullif(1, 1))'
	[ "$(./shop)" = 1 ]
	[ "$(rows)" = 'null,8 5,8 null,8' ]
	cell db delete item 1
	build "$n $m" 'INSERT INTO item (id, n) VALUES (1, NULL), (2, NULL) ON CONFLICT (id) DO UPDATE SET n = excluded.n'
	[ "$(./shop)" = 0 ]
	[ "$(rows)" = 'null,8 null,8 null,8' ]
}

@test "so it does in a row with personal data" {
	build "$n $m bool has_mail; [[security::pii]] const char *mail;" \
		'INSERT INTO item (id, n) VALUES (1, NULL)' ', security::subject(id)'
	./shop
	[ "$(rows)" = null,8 ]
}

@test "a column that the program does not know gets its default" {
	build "$n" 'INSERT INTO item VALUES (1, NULL)'
	mv shop old
	build "$n $m" 'INSERT INTO item (id) VALUES (2)'
	./shop
	./old
	[ "$(rows)" = 'null,8 7,8' ]
}

@test "a build warns of NULL for a required column, which gets its default" {
	flags+=' -Wno-error'
	run -0 build '[[db::default(7)]] int64_t n;' 'INSERT INTO item VALUES (1, 2), (2, NULL)'
	[[ $output == *'warning: '*'item.n cannot be NULL, so this NULL stands for its default'* ]]
	./shop
	[ "$(rows)" = '2,null 7,null' ]
	run -0 build '[[db::default(7)]] int64_t n;' 'INSERT INTO item (id) VALUES (3)'
	[[ $output != *warning* ]]
}

@test "a program logs once that a computed NULL has got the default" {
	build '[[db::default(7)]] int64_t n;' 'INSERT INTO item VALUES (1, nullif(1, 1)), (2, nullif(2, 2))'
	run -0 ./shop
	[[ ${lines[0]} == *level=warn*null_as_default*'table=item column=n'* && ${lines[1]} = 2 ]]
	build '[[db::default(7)]] int64_t n;' 'INSERT INTO item (id) VALUES (3)'
	[ "$(./shop 2>&1)" = 3 ]
}

# bats test_tags=not-sqlite,not-postgres
@test "cell db sql stores a given NULL, too" {
	build "$n $m" 'INSERT INTO item (id) VALUES (1)'
	./shop
	cell db sql --write 'INSERT INTO item (id, n) VALUES (2, NULL)'
	[ "$(rows)" = '7,8 null,8' ]
}
