#!/usr/bin/env bats
# Typed conditions on one table: db-find(7).
# bats file_tags=engines
# shellcheck disable=SC2086,SC2154 # the helpers set lists of words

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	project_enter "$dir/shop" shop
	cp "$BATS_TEST_DIRNAME/columns/check.h" .
}

teardown() {
	engine_stop
	node_stop
}

# build MEMBERS STATEMENTS [ATTRIBUTES]: the program ./shop, with the table user
build() {
	sed "$to_engine" >shop.c <<-C
		#include "check.h"
		struct [[db::find, db::table${3:-}]] user { [[db::key]] int64_t id; $1 };
		#define WHERE(...) (&(struct user_where){ __VA_ARGS__ })
		#define PUT(...) CHECK(user_put(call, &(struct user){ __VA_ARGS__ }) == 0)
		/* Prints the ids, or the error. */
		#define FIND(...) show(user_find(call, WHERE(__VA_ARGS__)))
		void show(struct user_cursor found)
		{
			for (struct user *row; (row = user_next(&found));)
				printf("%" PRId64 " ", row->id);
			printf("%s;", user_end(&found) ? cell_error(call)->text : "");
		}
		int main(void) { call = cell_open("shop"); $2 return cell_exit(call, 0); }
	C
	cellc $flags -o shop shop.c $libs
}

@test "2,000 generated finds give the rows of the same SQL" {
	sed "$to_engine" "$BATS_TEST_DIRNAME/find/generated.c" >shop.c
	cellc $flags -o shop shop.c $libs -lsqlite3
	./shop "${SEED:-1}"
	[ "$database" = celldb ] || return 0
	sed -i 's/db::table/&(name = "spread", replicate = "sharded", key = shelf)/' shop.c
	cellc $flags -o shop shop.c $libs -lsqlite3
	./shop "${SEED:-2}"
}

@test "conditions hold on columns of the engine's own forms" {
	local seconds='' labels='' uuid='' index
	case $database in
	postgres) seconds='db::timestamptz(0)' labels='db::enum("mood")' uuid=db::uuid ;;
	sqlite | mongo) seconds='db::time(seconds)' ;;
	esac
	for index in '' '[[db::index]]'; do
		build "$index [[$seconds]] cell_time at; $index [[$labels]] enum mood { SAD, GLAD } mood;
			$index [[$uuid]] uint8_t tag[16];" '
			const uint8_t tag[16] = { 2 };
			for (int i = 1; i <= 3; i++)
				PUT(.id = i, .at = i * 1000000, .mood = i == 2, .tag = { i });
			FIND(.at = DB_BETWEEN(1000001, 2999999));
			FIND(.at = DB_AND(DB_GT(1999999), DB_LT(2000001)));
			FIND(.at = DB_EQ(2000001));
			FIND(.mood = DB_EQ(GLAD));
			FIND(.mood = DB_GT(SAD));
			FIND(.tag = DB_EQ(DB_BYTES(16, tag)));
			FIND(.tag = DB_LT(DB_BYTES(16, tag)));'
		run -0 ./shop
		[ "$output" = '2 ;2 ;;2 ;2 ;2 ;1 ;' ]
	done
}

@test "a wrong member or type does not compile" {
	local members='int32_t age; const char *name; double score; [[db::encrypted]] const char *pin;
		size_t n_tags; const char *const *tags;' wrong
	build "$members" 'FIND(.age = DB_GE(18), .name = DB_EQ("x"), .score = DB_LT(1.0));'
	flags+=' -w'
	for wrong in 'FIND(.age = 0);' 'FIND(.age = 18);' 'FIND(.score = 0.5);' 'FIND(.name = NULL);' \
		'int n = 1; struct user_where all[] = { { .id = DB_EQ(1), .age = n } };' \
		'FIND(.age = DB_AND(DB_GE(1), 5));'; do
		run ! build "$members" "$wrong"
		[[ $output == *"shop.c:14:"*"error: a condition needs a test"*DB_EQ* ]]
	done
	build "$members" 'struct user_where none = { 0 }, empty = {}, copy = { .age = none.age };'
	for wrong in '.aeg = DB_GE(18)' '.age = DB_GE("18")' '.age = DB_GE(1.5)' '.name = DB_EQ(7)' \
		'.name = DB_EQ(NULL)' '.name = "x"' '.id = DB_AND(DB_NE(3), DB_BETWEEN(1, 5))' \
		'.age = DB_PREFIX("1")' '.age = DB_BETWEEN(1, "2")' \
		'.pin = DB_EQ("1")' '.tags = DB_EQ("x")' '.order_by.age = DB_ASC'; do
		run ! build "$members" "FIND($wrong);"
		[[ $output == *error* ]]
	done
}

@test "a program without the attribute may use its names" {
	sed "$to_engine" >shop.c <<-C
		#include <cell/cell.h>
		struct [[db::table]] user { [[db::key]] int64_t id; };
		struct user_where { int DB_NULL; };
		enum { DB_ASC, DB_DESC };
		int DB_GE(int user_find) { return user_find; }
		int user_find;
	C
	cellc $flags -c shop.c
	sed -i "s/$ns::table/$ns::find/; s/\[\[$ns::key]]//; 3,\$d" shop.c
	run ! cellc $flags -c shop.c
	[[ $output == *"'user' is not a table"* ]]
}

@test "what a find cannot do is refused" {
	build '[[db::index("place")]] const char *city; [[db::index("place")]] int32_t limit;
		[[db::computed(limit * 2)]] int64_t twice;' '
		const char *none = NULL;
		PUT(.id = 1, .city = "Rome", .limit = 4);
		FIND(.twice = DB_EQ(8), .limit_ = DB_BETWEEN(4, 5), .limit = 1);
		FIND(.order_by.limit = DB_ASC);
		FIND(.order_by = { .id = DB_ASC, .city = DB_ASC });
		FIND(.city = DB_EQ(none));
		FIND(.city = DB_EQ("\xff"));
		CHECK(cell_txn_begin(call) == 0);
		PUT(.id = 2, .city = "Rome", .limit = 4);
		FIND(.twice = DB_EQ(8));'
	run -0 ./shop
	[[ $output == "1 ;no index of user"*"order of limit"*";"*"both id and city"* ]]
	[[ $output == *"write DB_NULL;"*"not UTF-8;"*"only its commit computes twice"* ]]
}

@test "a find has a limit or page tokens, but not both" {
	build '' '
		const char *token = "";
		for (int i = 1; i <= 4; i++)
			PUT(.id = i);
		show(user_find(cell_page(call, 2, NULL, NULL), WHERE(.limit = 3)));
		show(user_find(cell_page(call, 2, token, &token), WHERE()));
		show(user_find(cell_page(call, 2, NULL, &token), WHERE(.limit = 3)));
		show(user_find(cell_page(call, 2, token, NULL), WHERE(.limit = 3)));'
	run -0 ./shop
	[[ $output == "1 2 ;1 2 ;a find in user"*"leave .limit out"*";a find in user"* ]]
}

@test "a transaction loses to a new row that it would have found, and to no other" {
	build 'int32_t age;' '
		for (int age = 17; age <= 18; age++) {
			char command[100];

			CHECK(cell_txn_begin(call) == 0);
			FIND(.age = DB_GE(18));
			PUT(.id = 1);
			sprintf(command, "cell -q db put '"$database"':shop/user id=%d age=%d", age, age);
			CHECK(system(command) == 0);
			CHECK(cell_txn_end(call, 0) == (age == 18 ? CELL_ABORTED : 0));
		}'
	./shop
}

# bats test_tags=not-celldb,not-mongo
@test "a find in a transaction sees what the owner's trigger makes of its writes" {
	local table='CREATE TABLE "user" (id bigint NOT NULL PRIMARY KEY, score double precision NOT NULL);'
	case $database in
	postgres)
		sql "$table CREATE FUNCTION twice() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN NEW.score = 2 * NEW.score; RETURN NEW; END';
			CREATE TRIGGER twice BEFORE INSERT ON \"user\" FOR EACH ROW EXECUTE FUNCTION twice()"
		;;
	sqlite)
		sqlite3 their.db "$table CREATE TRIGGER twice AFTER INSERT ON user
			BEGIN UPDATE user SET score = 2 * score WHERE id = NEW.id; END"
		cell -q sqlite adopt shop their.db
		;;
	esac
	# No expression holds an infinity, so the program tests the second find's rows.
	build 'double score;' '
		CHECK(cell_txn_begin(call) == 0);
		for (int i = 1; i <= 4; i++)
			PUT(.id = i, .score = i);
		FIND(.score = DB_GE(4.0), .limit = 2);
		FIND(.score = DB_GE(__builtin_inf()));' '(external = true)'
	run -0 ./shop
	[ "$output" = '2 3 ;;' ]
}

@test "a find opens personal members, and takes no condition on them" {
	local members='[[security::pii, db::index]] const char *mail; int32_t age;' wrong
	cell -q run celldb
	cell -q run security
	build "$members" '
		struct user_cursor found;
		PUT(.id = 1, .mail = "a@x", .age = 17);
		PUT(.id = 2, .mail = "b@x", .age = 18);
		found = user_find(call, WHERE(.age = DB_GE(18)));
		printf("%s", user_next(&found)->mail);
		show(found);' ', security::subject(id)'
	[ "$(./shop)" = 'b@x;' ]
	for wrong in '.mail = DB_EQ("a@x")' '.order_by.mail = DB_ASC'; do
		run ! build "$members" "FIND($wrong);" ', security::subject(id)'
		[[ $output == *error*mail* ]]
	done
}

@test "an older program finds by the names that it knows" {
	build 'int32_t age;' 'FIND(.age = DB_GE(18));'
	mv shop older
	cell db put "$database:shop/user" id=1 age=17
	cell db put "$database:shop/user" id=2 age=18
	build '[[db::renamed(from = "age")]] int32_t years;' 'FIND(.years = DB_GE(18));'
	[ "$(./shop)" = '2 ;' ]
	run -0 ./older
	[ "$output" = '2 ;' ]
}
