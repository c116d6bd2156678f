#!/usr/bin/env bats
# `cell db put` stores a NULL that it is given, also if the member has a default.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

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

# nulls_check [ATTRIBUTES MEMBERS]
nulls_check() {
	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		struct [[db::table${1:-}]] item {
			[[db::key, db::serial]] int64_t id;
			bool has_n; [[db::default(7)]] int64_t n;
			bool has_m; [[db::default(8)]] int64_t m;
			${2:-}
		};
		int main(void)
		{
			struct cell_call *call = cell_open("shop");

			return cell_exit(call, item_count(call, &(uint64_t){ 0 }));
		}
	C
	cellc --start $flags -o shop shop.c $libs
	./shop
	cell db put item n=NULL
	cell db put item <<<'{"n": null}'
	cell db put item m=1
	cell db put item id=5000 n=NULL
	cell db put item <<<'{"id": 5001, "n": null}'
	run -0 cell db scan item --json
	[ "$(jq -r '"\(.n),\(.m)"' <<<"$output" | xargs)" = 'null,8 null,8 7,1 null,8 null,8' ]
}

@test "a new row keeps a given NULL, and its other columns get their defaults" {
	nulls_check
}

@test "so does a row with personal data" {
	nulls_check ', security::subject(id)' 'bool has_mail; [[security::pii]] const char *mail;'
}
