#!/usr/bin/env bats
# Custom tables, rule by rule. tests/unit/celldb/custom_test.c tries many more histories.
# shellcheck disable=SC2154 # variables of the helpers

bats_require_minimum_version 1.5.0
load cart

teardown() { replicas_stop; }

cart() { cart_on 1 "$@"; }
versions() { versions_on 1 "$1"; }

@test "a put replaces the versions that its call has read, and no others" {
	cart_start 1
	cart new 1 add 1 put new 1 add 2 put
	cart new 1 add 3 update
	[ "$(versions 1)" = "[1] [2] [3]" ]
	[ "$(cart get 1 show)" = "1: 1 2 3" ]
	[ "$(cart each)" = "1: 1 2 3" ]
	[ "$(cart watch 3 | xargs)" = "1: 1 1: 1 2 1: 1 2 3" ]
	[ "$(db_on 1 count cart)" = 1 ]

	# Neither the reads of earlier calls nor a watch count.
	cart watch 3 new 1 add 4 put
	[ "$(versions 1)" = "[1] [2] [3] [4]" ]
	cart get 1 remove 2 put remove 3 put
	[ "$(versions 1)" = "[1,4]" ]
	cart each new 1 add 5 put
	[ "$(versions 1)" = "[5]" ]
	cart new 2 add 1 insert add 2 put
	[ "$(versions 2)" = "[1,2]" ]
	cart get 2 delete get 2 add 3 put
	[ "$(versions 2)" = "[3]" ]

	# A transaction
	cart new 2 add 4 put
	[ "$(cart begin get 2 remove 3 put get 2 show add 5 put each end | xargs)" = "2: 4 1: 5 2: 4 5" ]
	[ "$(versions 2)" = "[4,5]" ]
	cart begin new 2 add 6 update end
	[ "$(versions 2)" = "[4,5] [6]" ]
}

@test "a put fails if it may rest on the older of two reads" {
	local other='./cart get 1 add 2 put'
	cart_start 1
	cart new 1 add 1 put
	run -1 cart get 1 sh "$other" peek 1 add 3 put
	[[ $output == "ABORTED: cart with id 1 has changed between two reads"* ]]
	[ "$(cart get 1 sh "${other/2/4}" peek 1 try put get 1 add 3 put)" = ABORTED ]
	cart get 1 sh "${other/2/5}" get 1 add 6 put
	cart get 1 peek 1 add 7 put
	cart peek 1 sh "${other/2/8}" begin get 1 add 9 put end
	[ "$(versions 1)" = "[1,2,3,4,5,6,7,8,9]" ]
}

@test "a blind put is refused at the limit, and a merge that fails loses nothing" {
	local i
	cart_start 1
	for i in {1..16}; do cart new 1 add "$i" put; done
	run -1 cart new 1 add 17 put
	[[ $output == "RESOURCE_EXHAUSTED: cart with id 1 would have 17 versions, limit 16; "* ]]
	mesh_on 1 cell health celldb
	cart get 1 add 17 put
	[ "$(versions 1)" = "[$(seq -s, 17)]" ]

	cart new 2 add 1 put new 2 add -1 put
	run -1 cart get 2
	[ "$output" = "FAILED_PRECONDITION: cart_merge failed for cart with id 2: poison" ]
	run -1 cart each
	[[ $output == *"cart_merge failed for cart with id 2: poison" ]]
	cart try get 2 add 3 put
	[ "$(versions 2)" = "[1] [-1] [3]" ]
	cart new 3 add 1 put new 3 add -2 put
	run -1 cart get 3
	[[ $output == *"it changed the key" ]]
	db_on 1 delete cart 2
	run -3 db_on 1 get cart 2
}

@test "commands show and keep all versions, and refuse what cannot merge" {
	cart_start 1
	cart new 1 add 1 put new 1 add 2 put new 2 add 3 put
	[[ $(db_on 1 tables) == *custom* && $(db_on 1 describe cart) == *custom* ]]
	db_on 1 scan cart --csv >rows.csv
	[ "$(xargs <rows.csv)" = "id,items 1,[1] 1,[2] 2,[3]" ]
	[ "$(db_on 1 watch cart --after 0 --limit 2 --json | jq -c .row.items | xargs)" = "[1] [1] [2]" ]
	db_on 1 put cart id=1 'items=[4]'
	[ "$(versions 1)" = "[1] [4]" ]
	db_on 1 update cart --where 'id == 1' 'items=[5]'
	[ "$(versions 1)" = "[1] [5]" ]

	for sql in 'select count(*) from cart' 'delete from cart'; do
		run ! db_on 1 sql --write "$sql"
		[[ $output == *"SQL cannot use the custom table cart"* ]]
	done
	run ! db_on 1 replicate cart --to local
	[[ $output == *"table cart is custom, not local; stop its programs, save its rows"* ]]
	run ! db_on 1 rename cart basket
	[[ $output == *"table cart is custom"* ]]
	mesh_on 1 cell health celldb
	[ "$(db_on 1 scan cart/cart --csv | xargs)" = "id,items 1,[1] 1,[5] 2,[3]" ]
}

@test "an export has each version as a row, beside the other tables" {
	cart_start 1
	cart new 1 add 1 put new 1 add 2 put new 2 add 3 put
	run -0 db_on 1 export --sqlite alone.sqlite
	[[ $output == *"cart/cart is custom: each version is a row"*"3 rows of 1 table"* ]]
	cat >more.c <<-'C'
		#include <cell/cell.h>
		#include <cell/date.h>
		#include <cell/decimal.h>
		struct [[db::table]] plain { [[db::key]] int64_t id; };
		struct [[db::table(replicate = "custom", merge = join)]] bill {
			[[db::key]] uint64_t id;
			cell_decimal sum;
			cell_date day;
			struct { int32_t zip; } to;
		};
		static int join(struct cell_call *, struct bill *, const struct bill *) { return 0; }
	C
	# shellcheck disable=SC2086 # a list of words
	mesh_on 1 cellc --start $flags -c more.c
	db_on 1 put plain id=7
	db_on 1 put bill id=1 sum=1.50 day=2020-02-29 'to={"zip": 5}'
	db_on 1 export --sqlite all.sqlite
	[ "$(sqlite3 all.sqlite 'select * from cart; select * from plain' | xargs)" = "1|[1] 1|[2] 2|[3] 7" ]
	[ "$(sqlite3 all.sqlite 'select * from bill')" = '1|1.50|2020-02-29|{"zip":5}' ]
}

@test "a table becomes custom, or plain again, only by way of a file" {
	local from
	replicas_start 0 1
	cart_build
	cart_build gossip -DGOSSIP
	cart_build local -DLOCAL
	for from in local gossip; do
		mesh_on 1 "./$from" new 1 add 1 put
		run -1 cart each
		[[ $output == *"table cart is $from, not custom; stop its programs, save its rows (cell db scan cart/cart --csv)"*"db-custom(7)"* ]]
		db_on 1 scan cart/cart --csv >rows.csv
		db_on 1 drop --force cart/cart
		cart new 1 add 2 put
		db_on 1 put cart/cart --csv <rows.csv
		[ "$(versions 1)" = "[2] [1]" ]
		run -1 mesh_on 1 "./$from" each
		[[ $output == *"table cart is custom, not $from; "* ]]

		db_on 1 scan cart/cart --csv >rows.csv
		db_on 1 delete cart 1
		db_on 1 put cart/cart --csv <rows.csv
		[ "$(versions 1)" = "[2] [1]" ]
		db_on 1 drop --force cart/cart
	done
}

@test "an older program replaces what it knows of a version, and keeps the new column" {
	cart_start 1
	cart_build newer -DNEWER
	cart new 1 add 1 put new 1 add 2 put
	[ "$(mesh_on 1 ./newer get 1 show)" = "1: 1 2 ''" ]
	printf '%s\n' 'id,items,note' '1,[3],swordfish' '1,[4],apple' | db_on 1 put cart --csv
	run ! grep -rq swordfish "${home[1]}/state/celldb"
	run ! db_on 1 scan cart --where 'note == "apple"'
	[[ $output == *"can use only the key, not 'note'"* ]]
	cart get 1 add 5 remove 3 put remove 4 put
	# One for each note: none, swordfish and apple.
	[ "$(versions 1)" = "[1,2,5] [1,2,5] [1,2,5]" ]
	[ "$(mesh_on 1 ./newer get 1 show put)" = "1: 1 2 5 'swordfish'" ]
	cart get 1 remove 1 put
	[ "$(db_on 1 scan cart --csv | tail -n +2)" = '1,"[2,5]",swordfish' ]
}

# box_build NAME MEMBERS: a program that gets row 1, adds its arguments to n and in.a, and puts it
# shellcheck disable=SC2086 # lists of words
box_build() {
	cat >box.c <<-C
		#include <cell/cell.h>
		#include <stdlib.h>
		struct [[db::table(replicate = "custom", merge = join)]] box {
			[[db::key]] int64_t id;
			int32_t n;
			struct { int32_t a; $2 } in;
		};
		static int join(struct cell_call *, struct box *into, const struct box *other)
		{
			*into = *other;
			return 0;
		}
		int main(int, char **argv)
		{
			struct cell_call *call = cell_open("box");
			struct box box;
			int err = box_get(call, 1, &box);
			box.n += atoi(argv[1]);
			box.in.a += atoi(argv[2]);
			return cell_exit(call, err ?: box_put(call, &box));
		}
	C
	mesh_on 1 cellc --start $flags -o "$1" box.c $libs
}
boxes() { db_on 1 get box 1 --json | jq -r '"\(.n),\(.in.a),\(.in.b)"' | xargs; }

@test "an older program cannot change a struct in which a version has a new member" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/box" box
	box_build older ''
	box_build newer 'int32_t b;'
	printf '{"id": 1, "n": %d, "in": {"a": 1, "b": %d}}\n' 1 9 2 0 | db_on 1 put box
	mesh_on 1 ./older 5 0
	[ "$(boxes)" = '7,1,9 7,1,0' ]
	run -1 mesh_on 1 ./older 0 1
	[[ $output == *"box with id 1: the write would lose members"*"in: has no member 'b'"* ]]
	[ "$(boxes)" = '7,1,9 7,1,0' ]
	mesh_on 1 ./newer 0 1
	[ "$(boxes)" = 7,2,0 ]
}

@test "a struct in a header, with a text key, pages, and a migration that an old version stops" {
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/best" best
	cat >best.h <<-'C'
		#include <cell/cell.h>
		struct [[cell::message, db::table(replicate = "custom", merge = best_merge)]] best {
			[[db::key]] const char *name;
			int32_t score;
		};
		int best_merge(struct cell_call *call, struct best *into, const struct best *other);
	C
	cat >merge.c <<-'C'
		#include "best.h"
		int best_merge(struct cell_call *, struct best *into, const struct best *other)
		{
			if (other->score > into->score)
				*into = *other;
			return 0;
		}
	C
	cat >best.c <<-'C'
		#include "best.h"
		#include <stdio.h>
		int main(void)
		{
			struct cell_call *call = cell_open("best");
			const char *token = NULL;
			int err;
			do {
				struct best_cursor all = best_each_with_prefix(cell_page(call, 1, token, &token), "a");
				struct best *best = best_next(&all);
				err = !best || printf("%s=%d\n", best->name, best->score) < 0 || best_put(call, best);
				err = err || best_next(&all) || best_end(&all);
			} while (!err && *token);
			return err;
		}
	C
	# shellcheck disable=SC2086 # lists of words
	build() { mesh_on 1 cellc --start $flags -o best best.c merge.c $libs; }
	build
	printf '%s\n' name,score al,-1 al,9 al,3 ann,2 bo,4 | db_on 1 put best --csv
	cp best old
	sed -i 's/int32_t score/[[db::check(score >= 0)]] &/' best.h
	run ! build
	[[ $output == *"first let the old program get and put each row"* ]]
	mesh_on 1 cell health celldb
	[ "$(mesh_on 1 ./old | xargs)" = "al=9 ann=2" ]
	build
	mesh_on 1 ./best
	[ "$(db_on 1 scan best --csv | xargs)" = "name,score al,9 ann,2 bo,4" ]
}

@test "a put outlives a concurrent delete, and a restore brings deleted versions back" {
	mesh_apart=unrecorded cart_start 2
	cart new 1 add 1 put new 2 add 1 put new 2 add 2 put
	until_so 30 carts_agree
	db_on 1 -q backup all.backup
	mesh_around 2 cut
	cart_on 2 get 1 add 2 put
	cart get 1 delete get 2 delete
	mesh_around 2 heal
	until_so 60 carts_agree
	[ "$(cart each)" = "1: 1 2" ]

	celldb_off 1
	rm -r "${home[1]}/state/celldb"
	db_on 1 restore all.backup --only gossip
	celldb_on 1
	until_so 60 carts_agree
	[ "$(cart_on 2 each | xargs)" = "1: 1 2 2: 1 2" ]
}

@test "a node that is set back, and its clone, reuse no counter" {
	local i
	mesh_apart=unrecorded cart_start 3
	cart new 1 add 1 put
	replicas_pause 1 celldb
	cp -a "${home[1]}/state/celldb" copy
	replicas_resume
	cart get 1 add 2 put
	until_so 30 carts_agree
	for i in 1 2; do
		mesh_around "$i" cut
		celldb_off "$i"
		rm -r "${home[i]}/state/celldb"
		cp -a copy "${home[i]}/state/celldb"
		celldb_on "$i"
		[ "$(cart_on "$i" get 1 add "1$i" put show)" = "1: 1 1$i" ]
	done
	for i in 1 2; do mesh_around "$i" heal; done
	until_so 60 carts_agree
	[ "$(versions_on 3 1)" = "[1,2] [1,11] [1,12]" ]
}

@test "a plain and a custom table of one name exchange nothing, and both nodes say so" {
	mesh_apart=unrecorded replicas_start 0 2
	cart_build
	cart_build gossip -DGOSSIP
	mesh_around 2 cut
	cart new 1 add 1 put
	mesh_on 2 ./gossip new 1 add 2 put
	mesh_around 2 heal
	until_so 60 health_has 1 'it is gossip there, and custom here'
	until_so 60 health_has 2 'it is custom there, and gossip here'
	[ "$(versions 1)" = "[1]" ]
	[ "$(versions_on 2 1)" = "[2]" ]
}

# is_refused TEXT ATTRIBUTES [MEMBER [REST]]
# shellcheck disable=SC2086 # a list of words
is_refused() {
	cat >bad.c <<-C
		#include <cell/cell.h>
		struct [[cell::message]] entry { const char *key; int64_t value; };
		struct [[cell::message, cell::oneof]] pay { enum { NONE, CASH } kind; union { bool cash; }; };
		struct [[$2]] bad { [[db::key]] int64_t id; ${3:-int n;} };
		static int join(struct cell_call *, struct bad *, const struct bad *) { return 0; }
		${4:-}
	C
	run ! mesh_on 1 cellc --start $flags -c bad.c
	[[ $output == *"$1"* ]] || { echo "$output"; false; }
}

@test "the build refuses what cannot merge" {
	local custom='db::table(replicate = "custom", merge = join)'
	replicas_start 0 1
	project_enter "$BATS_TEST_TMPDIR/bad" bad
	is_refused 'write merge = bad_merge' 'db::table(replicate = "custom")'
	is_refused "only a custom table has 'merge'" 'db::table(replicate = "gossip", merge = join)'
	is_refused 'write: int abs(struct cell_call' "${custom/join/abs}" '' 'int abs(int);'
	is_refused 'cannot have the index' "$custom" '[[db::index]] int n;'
	is_refused 'merges whole rows' "$custom" '[[db::merge(sum)]] int n;'
	is_refused 'only a put can change it' "$custom" '[[db::counter]] int n;'
	is_refused 'cannot have a computed column' "$custom" '[[db::computed(id + 1)]] int64_t n;'
	is_refused 'cannot have db::crud' "$custom, db::crud"
	is_refused 'cannot have cache::table' "$custom, cache::table"
	is_refused 'cannot have db::find' "$custom, db::find"
	is_refused 'cannot have cache::borrow' "$custom, cache::table, cache::borrow"
	is_refused 'only a map of a persistent state' "$custom" \
		'size_t n_all; [[cell::map, db::entries]] const struct entry *all;'
	is_refused 'a persistent state cannot be custom' db::table '' \
		'struct [[cell::service("bad"), db::persist(replicate = "custom")]] state { int n; };'
	is_refused 'a member for each alternative' "$custom" 'size_t n_pays; const struct pay *pays;'
	is_refused 'write [[db::nested]]' "$custom" 'struct entry entry;'
	is_refused 'a member for each alternative' "$custom" 'struct pay pay;'
	is_refused 'cannot have security::subject' "$custom, security::subject(id)"
	is_refused 'SQL cannot use the custom table bad' "$custom" '' \
		'[[db::query("select count(*) from bad")]] int total(struct cell_call *call, int64_t *ret_n);'
}
