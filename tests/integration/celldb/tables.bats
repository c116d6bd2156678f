#!/usr/bin/env bats
# Tables by attribute, from the source to what is left after a crash: with the real macro cell,
# the real database and programs that cellc builds.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

# DEPOSITS=2500 INCREMENTS=10000 runs the full size. Raise BATS_TEST_TIMEOUT for that.

setup() {
	compile_setup
	export CELL_TELEMETRY_HTTP=off
	# Thousands of commits: what is killed is processes, so memory is as good as a disk.
	memory=
	[ ! -w /dev/shm ] || memory=$(mktemp -d /dev/shm/cell-tables.XXXXXX)
	[ -z "$memory" ] || chmod 755 "$memory"
	NODE_STATE=${memory:+$memory/state} node_start
	cell -q run celldb
}

teardown() {
	postgres_stop
	node_stop
	[ -z "${memory:-}" ] || rm -rf "$memory"
}

# project NAME: a folder for the program of that name, which becomes the current one
project() {
	project_enter "$dir/$1" "$1"
	printf '[cell]\nname = %s\nexec = %s/%s\n[uses]\ncelldb = app macro\n' "$1" "$PWD" "$1" >"$1.cell"
}

# program NAME: build NAME.c, without a word, and run it as a cell
program() {
	cellc $flags -c "$1.c" 2>said || { cat said; return 1; }
	[ -z "$(grep -v 'note: created' said)" ] || { cat said; return 1; }
	cellc -o "$1" "$1.o" $main $libs
	cell -q run .
}

# client NAME: build NAME.c
client() {
	cellc $flags -o "$1" "$1.c" $libs
}

# ---- the examples -----------------------------------------------------------------------------

# example NAME: a fresh copy, which becomes the current folder
example() {
	cp -r "$CELL_TOP/cells/examples/$1" "$dir/$1"
	cd "$dir/$1" || return
}

# passes_its_tests: the example, which is built, on a node that has none of its tables. They
# are made at the start, whatever order the linker found them in.
passes_its_tests() {
	run cell -q test
	[ "$status" -eq 0 ] || { echo "$output"; return 1; }
	[[ $output == *"ok: "* ]]
}

@test "the bank: its table is there before it runs, and it passes its own tests" {
	example bank
	# gcc finds more to warn about when it optimizes.
	export CFLAGS=-O2 LDFLAGS=-Wl,--strip-debug
	cell -q run telemetry
	make CC=cellc build/fraud >"$dir/made" 2>&1 || { cat "$dir/made"; false; }
	cell -q run ./fraud.cell
	make CC=cellc build/bank.o >"$dir/made" 2>&1 || { cat "$dir/made"; false; }
	[ ! -e build/bank ]
	cell db describe account >described
	grep -qE '^ *1  id +uint64 +key, not null$' described
	grep -qE '^ *2  owner +text +not null$' described
	grep -qx 'unique     owner (owner)' described
	grep -qx 'check      balance >= 0' described
	[ "$(cell db count account)" -eq 0 ]
	make CC=cellc >"$dir/made" 2>&1 || { cat "$dir/made"; false; }
	[ -z "$(grep -E 'warning|error:' "$dir/made")" ]
	passes_its_tests
}

@test "the grocer passes its own tests, on a node and a state of its own" {
	compile_by_make
	example grocer
	run cell -q test
	[ "$status" -eq 0 ] || { echo "$output"; false; }
	[[ $output == *"ok: "* ]]
	passes_its_tests
	[ -z "$(cell db tables 2>/dev/null)" ]
}

@test "the grocer is the same on PostgreSQL, by its attributes alone" {
	postgres_start
	for cell in postgres cache egress resilience search; do
		cell -q run $cell
	done
	example grocer
	export CFLAGS=-O2 LDFLAGS=-Wl,--strip-debug
	# As its README says.
	sed -i 's/\<db::/postgres::/g' ./*.[ch]
	sed -i 's/celldb/postgres/' grocer.cell .cell/project
	make CC=cellc >"$dir/made" 2>&1 || { cat "$dir/made"; false; }
	[ -z "$(grep -E 'warning|error:' "$dir/made")" ]
	run sh tests/checkout.sh
	[ "$status" -eq 0 ] || { echo "$output"; false; }
	[ "$output" = "ok: checkout" ]
	[ "$(sql 'SELECT sum(total) FROM line')" -eq $((3 * 450 + 2200 + 7 * 450)) ]
	[ -z "$(cell db tables 2>/dev/null)" ]
}

# ---- migrations --------------------------------------------------------------------------------

# people: a table with 20 rows, and its source as base.c
people() {
	project people
	cat >base.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] person {
			[[db::key]] uint64_t id;
			const char *name;
			bool has_nick; const char *nick;
			int64_t age;
			int64_t score;
			uint64_t org;
		};
		struct [[db::table]] org { [[db::key]] uint64_t id; };
	C
	cp base.c p.c
	cellc $flags -c p.c
	for i in $(seq 20); do
		nick=
		[ "$i" -gt 3 ] || nick=", \"nick\": \"n$i\""
		echo "{\"id\": $i, \"name\": \"name$((i % 18))\", \"age\": $((i > 17 ? 5 : -i)), \"score\": $((i == 7 ? 5000000000 : i)), \"org\": $((i > 17 ? 9 : i % 4))$nick}"
	done | cell -q db put person
	printf '{"id": %d}\n' 1 2 | cell -q db put org
	before=$(cell db describe person --json)
}

# changed SED: p.c is base.c with that change
changed() { sed "$1" base.c >p.c; }

# refused SED LINE:COLUMN:TEXT NOTE: that change is, there, and nothing has happened
refused() {
	changed "$1"
	rm -f p.o
	run cellc $flags -c p.c
	[ "$status" -eq 1 ] || { echo "not refused: $1"; return 1; }
	[ "${lines[0]}" = "p.c:$2 [-Wcell=db]" ] || { echo "$1: ${lines[0]}"; return 1; }
	[[ ${lines[1]} == *" | "* && ${lines[2]} =~ ^\ +\|\ +\^~*$ ]] || { echo "no caret: $output"; return 1; }
	[[ -z $3 || $output == *"note: $3"* ]] || { echo "$1 has no note: $output"; return 1; }
	[ ! -e p.o ] || { echo "an object: $1"; return 1; }
	[ "$(cell db describe person --json)" = "$before" ] || { echo "the table has changed: $1"; return 1; }
}

@test "what rows forbid is refused at its attribute, with how many, and what helps" {
	people
	refused '6s/int64_t/[[db::check(age >= 0)]] int64_t/' "6:3: error: db::check: 17 rows violate age >= 0" \
		"change or delete them first; the filter !(age >= 0) finds them"
	refused '2s/table/table, db::check(score > 0), db::check(score < 100)/' "2:43: error: db::check: 1 row violates score < 100" \
		"change or delete them first"
	refused '5d' "2:10: error: db::table: 3 rows have a value of 'nick', which is no longer declared" \
		'if another branch or program uses it, declare it here too; to delete the values, write [[db::dropped("nick")]] at the table'
	refused '7s/int64/int32/' "7:9: error: db::table: 1 row has a value of 'score' that does not fit int32" \
		"it was int64: change those values first, or leave the type as it was"
	refused '7a int64_t level;' "8:9: error: db::table: 'level' would have no value in the 20 rows that are there" \
		"write [[db::default(0)]] before it, or make it nullable (a 'bool has_"
	refused '5s/bool has_nick; //' "5:13: error: db::table: 17 rows have NULL in 'nick', which may be NULL no longer" \
		'write [[db::default("")]] before it, or leave it nullable'
	refused '4s/const/[[db::unique]] const/' "4:3: error: db::unique: 2 rows have the same name as another; see the rows (id 1) and (id 19)" \
		"change or delete them first, or write [[db::index]]"
	refused '2s/table/table, db::unique(name, id), db::unique(age, org)/' "2:43: error: db::unique: 2 rows have the same age, org as another; see the rows (id 18) and (id 19)" \
		"change or delete them first"
	refused '3s/\[\[db::key\]\] //; 4s/const/[[db::key]] const/' "4:3: error: db::key: the key of person has changed, and the table has 20 rows" \
		"leave the key as it was"
	refused '8s/uint/[[db::ref("org")]] uint/' "8:3: error: db::ref: 11 rows refer to a row of org that does not exist" \
		"first add those rows, or change the references to them"
	# What else is in the file is not done either.
	refused '6s/int64_t/[[db::index]] int64_t/; 10s/id;/id; [[db::ref("nobody")]] uint64_t x;/' \
		"10:55: error: db::ref: there is no table 'nobody' in store 'people' to refer to" ""
	# A mistake in the source is found before anything is compiled, also in a second line.
	refused '6s/int64_t/[[db::check(age >= 0 \&\&\n score < nam)]] int64_t/' "7:10: error: db::check: no column 'nam' (did you mean 'name'?)" ""
}

@test "what is safe is applied, a remedy makes it so, and older programs go on" {
	people
	cat >>base.c <<-'C'
		[[cell::service("people")]];
		struct [[cell::message]] which { uint64_t id; };
		struct [[cell::message]] who { const char *name; int64_t score; };
		[[cell::handler]]
		static int find(struct cell_call *call, const struct which *in, struct who *out)
		{
			struct person person;
			int err = person_get(call, in->id, &person);

			if (err)
				return err;
			*out = (struct who){ person.name, ++person.score };
			return person_put(call, &person);
		}
	C
	cp base.c people.c
	cellc $flags -c people.c
	cellc -o people people.o $main $libs
	cell -q run .
	[ "$(cell call people find '{"id": 2}' | jq -c .)" = '{"name":"name2","score":"3"}' ]
	# A column with a default, one that may be NULL, an index, a check that holds.
	changed '7a [[db::default(3)]] int32_t level; bool has_note; const char *note;
		6s/int64_t/[[db::index, db::check(age < 100)]] int64_t/'
	cellc $flags -c p.c 2>said
	grep -qx 'cellc: note: added column level to table person' said
	grep -qx 'cellc: note: added column note to table person' said
	grep -qx 'cellc: note: added index age to table person' said
	[ "$(cell db count person --where 'level == 3 && is_null(note)')" -eq 20 ]
	# The older one knows nothing of it, and takes nothing away.
	cell -q db put person id=2 level=9 note=kept >/dev/null
	[ "$(cell call people find '{"id": 2}' | jq -c .)" = '{"name":"name2","score":"4"}' ]
	[ "$(cell db get person 2 --json | jq -c '[.score, .level, .note]')" = '[4,9,"kept"]' ]
	# Renamed, its values are kept, and who was built with the old name is told so.
	cp p.c base.c
	changed '5s/nick/alias/g; 5s/const/[[db::renamed(from = "nick")]] const/'
	cellc $flags -c p.c 2>said
	grep -qx 'cellc: note: renamed column nick of table person to alias' said
	[ "$(cell db get person 1 --json | jq -r .alias)" = n1 ]
	# That is the same column to who knows it by its number.
	[ "$(cell call people find '{"id": 2}' | jq -c .)" = '{"name":"name2","score":"5"}' ]
	# Given up, and who was built with it is told so, running or started.
	cp p.c base.c
	changed '5d; 2s/table/table, db::dropped("alias")/'
	cellc $flags -c p.c 2>said
	[ "$(cell db get person 1 --json | jq 'has("alias")')" = false ]
	run ! cell call people find '{"id": 2}'
	[[ $output == *nick* && $output == *"build it again"* ]]
	cell -q retire people
	run ! cell run .
	[[ $output == *nick* && $output == *"build it again"* ]]
}

@test "a change that is taken back in the source is one more" {
	project back
	printf '#include <cell/cell.h>\nstruct [[db::table]] pet {\n\t[[db::key]] uint64_t id;\n\t%s;\n\t%s;\n};\n' \
		'[[db::unique]] const char *name' 'int32_t age' >back.c
	sed 's/\[\[db::unique\]\] //; s/int32_t/int64_t/' back.c >wide.c
	cellc $flags -c back.c
	cellc $flags -c wide.c
	cellc $flags -c back.c 2>said
	grep -qx 'cellc: note: changed column age of table pet from int64 to int32' said
	grep -qx 'cellc: note: added unique index name to table pet' said
	cellc $flags -c wide.c
	cell -q db put pet id=1 name=Rex age=5000000000 >/dev/null
	run -1 cellc $flags -c back.c
	[[ $output == *"back.c:5:"*"1 row has a value of 'age' that does not fit int32"* ]]
	cell -q db put pet id=1 age=5 >/dev/null
	cell -q db put pet id=2 name=Rex age=6 >/dev/null
	run -1 cellc $flags -c back.c
	[[ $output == *"back.c:4:11: error: db::unique: 1 row has the same name as another"* ]]
}

@test "the lock does not follow what a database happens to have" {
	project branches
	printf '#include <cell/cell.h>\nstruct [[db::table]] row { [[db::key]] uint64_t id; };\nint x = wrong;\n' >r.c
	# The first build fails, the next one makes the table: flags has -Werror.
	run -1 cellc $flags -c r.c
	[[ $output == *undeclared* ]]
	sed -i 3d r.c
	[ "$(cellc $flags -c r.c 2>&1)" = "cellc: note: created table row" ]
	cp -r .cell ../committed
	rm -r ../committed/state
	# Another branch has a column more, which this database gets.
	cp r.c other.c
	sed -i 's/id; }/id; bool has_nick; const char *nick; }/' other.c
	cellc $flags -c other.c
	# Back here nothing is new, also for who has but the commit.
	rm -r .cell
	cp -r ../committed .cell
	cellc $flags --locked -c r.c
	cellc $flags -c r.c
	diff -r -x state .cell ../committed
	# And in a fresh clone, on a database without the table.
	rm -r .cell
	cp -r ../committed .cell
	cell -q retire celldb
	rm -rf "$CELL_STATEDIR/celldb"
	cell -q run celldb
	[ "$(cellc $flags --locked -c r.c 2>&1)" = "cellc: note: created table row" ]
	cellc $flags -c r.c
	diff -r -x state .cell ../committed
}

# ---- all or nothing -----------------------------------------------------------------------------

@test "a handler that fails half-way leaves nothing, in tables and in its state" {
	project pair
	cat >pair.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] half { [[db::key]] uint64_t id; int64_t n; };
		struct [[cell::service("pair"), db::persist]] pair { int64_t moved; };
		struct [[cell::message]] move { int64_t n; bool fails; };
		struct [[cell::message]] sum { int64_t of_both, moved; };

		static int take(struct cell_call *call, uint64_t id, int64_t n)
		{
			struct half half;
			int err = half_get(call, id, &half);

			half.n += n;
			return err ? err : half_put(call, &half);
		}

		[[cell::handler, db::atomic]]
		static int move(struct cell_call *call, const struct move *in)
		{
			int err = take(call, 1, -in->n);

			if (!err && in->fails)
				return cell_refuse(call, CELL_FAILED_PRECONDITION, "on purpose");
			return err ? err : take(call, 2, in->n);
		}

		[[cell::handler]]
		static int count(struct cell_call *call, struct pair *pair, const struct move *in)
		{
			pair->moved += in->n;
			return in->fails ? cell_refuse(call, CELL_FAILED_PRECONDITION, "on purpose") : 0;
		}

		[[cell::handler(idempotent = true)]]
		static int look(struct cell_call *call, struct pair *pair, struct sum *out)
		{
			struct half_cursor halves = half_each(call);

			out->moved = pair->moved;
			for (struct half *h; (h = half_next(&halves)); )
				out->of_both += h->n;
			return half_end(&halves);
		}
	C
	program pair
	cell -q db put half id=1 n=1000 >/dev/null
	cell -q db put half id=2 n=0 >/dev/null
	cell call pair move '{"n": 10}'
	run -1 cell call pair move '{"n": 10, "fails": true}'
	[[ $output == *"on purpose"* ]]
	[ "$(cell db scan half --json | jq -c .n | tr '\n' ' ')" = '990 10 ' ]
	cell call pair count '{"n": 5}'
	run -1 cell call pair count '{"n": 7, "fails": true}'
	[ "$(cell call pair look '{}' | jq -r .moved)" = 5 ]
	[ "$(cell db scan pair --json | jq .moved)" = 5 ]
	# It is there for the next instance.
	node_kill pair
	until [[ $(cell call pair look '{}' 2>/dev/null) == *'"moved":"5"'* ]]; do sleep 0.02; done
	[[ $(cell call pair look '{}') == *'"ofBoth":"1000"'* ]]
}

# settings NAME MEMBERS: the source of a service that shares MEMBERS
settings() {
	project "$1"
	cat >"$1.c" <<-C
		#include <cell/cell.h>
		#define KEPT [[db::persist(shared = "global.config")]]
		struct [[cell::service("$1")]] $1 {
			long runs, *at;
			unsigned is_open : 1;
			$2
			char cache[8 << 20];
		};
		struct [[cell::message]] step { int64_t by; const char *who; };
		struct [[cell::message]] seen { int64_t n, runs; const char *who; };

		[[cell::start]]
		static int begin(struct cell_call *call, struct $1 *self)
		{
			(void)call;
			self->at = &self->runs;
			return 0;
		}

		[[cell::handler]]
		static int add(struct cell_call *call, struct $1 *self, const struct step *in,
			       struct seen *out)
		{
			int64_t was = self->n;

			++*self->at;
			self->n += in->by;
			if (in->by)
				self->has_who = true, self->who = in->who;
			/* Wait until a second call has run. It must not see our change. */
			for (int err; in->by == 100 && !self->is_open;)
				if ((err = cell_sleep_ms(call, 5)))
					return err;
			self->is_open = in->by >= 7;
			if (self->n != was + in->by || in->by < 0)
				return cell_refuse(call, CELL_FAILED_PRECONDITION, "on purpose");
			*out = (struct seen){ self->n, self->runs, self->who };
			return 0;
		}
	C
	sed -i 's/KEPT /[[db::persist(shared = "global.config")]] /g; 2d' "$1.c"
}

# add CELL BY: what the call sees afterwards
add() { cell call "$1" add "{\"by\": $2, \"who\": \"$1\"}" | jq -r '"\(.n) \(.runs) \(.who)"'; }

@test "some members of a service last and are shared, and the others stay in memory" {
	members='KEPT int64_t n; bool has_who; KEPT const char *who;'
	settings one "$members"
	program one
	[ "$(add one 1)" = "1 1 one" ]
	# A failure takes back what is stored, and nothing else.
	run -1 cell call one add '{"by": -5}'
	[ "$(add one 1)" = "2 3 one" ]
	[ "$(cell db scan global.config/global_config --json | jq -c keys)" = '["n","who"]' ]
	settings two "$members"
	program two
	[ "$(add two 0)" = "2 1 one" ]
	# The first call loses the race, and runs again: both runs count in memory.
	add two 100 >slow 3>&- &
	slow=$! looks=1
	until [ "$(add two 0)" != "2 $((++looks)) one" ]; do sleep 0.02; done
	[ "$(add two 7)" = "9 $((looks + 2)) two" ]
	wait "$slow"
	[ "$(<slow)" = "109 $((looks + 3)) two" ]
	[ "$(add one 0)" = "109 4 two" ]
	settings three 'KEPT int64_t n; bool has_who; const char *who;'
	run ! cellc $flags -c three.c
	[[ $output == *'to delete the values, write [[db::dropped("who")]]'* ]]
}

@test "a program cannot leave out a check of a shared state, and older ones still build" {
	tax='KEPT [[db::check(n <= 50)]] int64_t n; bool has_who; KEPT const char *who;'
	fee='KEPT [[db::default(1), db::check(fee > 0)]] int32_t fee;'
	settings shop "$tax"
	program shop
	add shop 20
	settings till "${tax/'[[db::check(n <= 50)]]'/} $fee"
	run ! cellc $flags -c till.c
	[[ $output == *'share global_config, which has the check n <= 50'*'db::check(true)'* ]]
	settings till "$tax $fee"
	cellc $flags -c till.c
	cd ../shop
	cellc $flags -c shop.c
	run ! cell call shop add '{"by": 31}'
	[[ $output == *'n <= 50'* ]]
	[ "$(cell db scan global.config/global_config --json | jq .fee)" = 1 ]
	settings till "${tax/n <= 50/true} $fee"
	cellc $flags -c till.c
	add shop 31
	# A second member can lift its check, too.
	settings till "${tax/n <= 50/true} ${fee/fee > 0/true}"
	cellc $flags -c till.c
	# The first source brings its check back, and leaves the later member alone.
	cell -q db update global.config/global_config -w true n=5
	cd ../shop
	run -0 cellc $flags -c shop.c
	[[ $output == *'added check n <= 50'* && $output != *fee* ]]
}

@test "beside a member that lasts, an insert tells its handler which value is taken" {
	project shop
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		struct [[cell::service("shop")]] shop { [[db::persist]] int32_t joined; };
		struct [[cell::message, db::table]] buyer {
			[[db::key, db::serial]] uint64_t id;
			[[db::unique]] const char *mail;
			bool has_nick;
			[[db::unique]] const char *nick;
		};

		[[cell::handler]]
		static int join(struct cell_call *call, struct shop *shop, const struct buyer *in)
		{
			struct buyer row = *in;
			int err = buyer_insert(call, &row);

			shop->joined++;
			for (const char **rule = (const char *[]){ "id", "mail", "nick", NULL }; *rule; rule++)
				if (err && cell_error_violates(call, "buyer", *rule))
					return cell_refuse(call, err, "taken: %s", *rule);
			return err;
		}
	C
	program shop
	cell call shop join '{"mail": "a", "nick": ""}'
	cell call shop join '{"mail": "b"}'
	run -7 cell call shop join '{"mail": "a"}'
	[[ $output == *'taken: mail'* ]]
	run -7 cell call shop join '{"mail": "c", "nick": ""}'
	[[ $output == *'taken: nick'* ]]
	run -7 cell call shop join '{"id": 1, "mail": "c"}'
	[[ $output == *'taken: id'* ]]
	# Those who lose a race for a value learn it, too.
	seq 8 | xargs -P 8 -I{} cell call shop join '{"mail": "d"}' >raced 2>&1 || true
	[ "$(grep -o 'taken: mail' raced | wc -l)" -eq 7 ]
	[ "$(cell db scan shop --json | jq .joined)" = 3 ]
}

# revive CELL TARGET: run TARGET until CELL has a ready instance that is not one of $victims. The
# node refuses to run it until it has seen the victim end.
revive() {
	until cell ps | awk -v cell="$1" -v dead=" ${victims//$'\n'/ } " '
		$2 == cell && $3 == "ready" && !index(dead, " " $4 " ") { found = 1 }
		END { exit !found }'; do
		cell -q run "$2" >/dev/null 2>&1 || sleep 0.01
	done
}

@test "a counter that lasts, with program, database or both killed 50 times" {
	project counter
	cat >counter.c <<-'C'
		#include <cell/cell.h>
		struct [[cell::service("counter"), db::persist]] counter { int64_t value; };
		struct [[cell::message]] number { int64_t value; };

		[[cell::handler]]
		static int increment(struct cell_call *call, struct counter *counter, struct number *out)
		{
			(void)call;
			out->value = ++counter->value;
			return 0;
		}

		[[cell::handler(idempotent = true)]]
		static int look(struct cell_call *call, struct counter *counter, struct number *out)
		{
			(void)call;
			out->value = counter->value;
			return 0;
		}
	C
	program counter
	cat >client.c <<-'C'
		/*
		 * client N: increments until N were acknowledged and 50 lines came. For each of
		 * those it says "acked", after some more increments, and goes on meanwhile.
		 */
		#include <cell/cell.h>
		#include <poll.h>
		#include <stdio.h>
		#include <stdlib.h>
		#include <unistd.h>

		#define KILLS 50

		[[cell::remote(counter = "counter")]];

		static bool line_came(void)
		{
			struct pollfd in = { .fd = 0, .events = POLLIN };
			char byte;

			return poll(&in, 1, 0) == 1 && read(0, &byte, 1) == 1;
		}

		int main(int argc, char **argv)
		{
			int64_t wanted = argc > 1 ? atoll(argv[1]) : KILLS, acked = 0, sent = 0, value = 0;
			int64_t next = wanted / KILLS, kills = 0;
			struct cell_call *call = cell_open("client");
			struct cell_arena_mark mark = cell_mark(call);
			struct counter_number out;

			setvbuf(stdout, NULL, _IOLBF, 0);
			(void)alarm(600); /* when nobody waits for it any more */
			while (acked < wanted || kills < KILLS) {
				cell_rewind(call, mark);
				if (next < 0 && line_came()) {
					kills++;
					next = acked + wanted / KILLS;
				}
				sent++;
				if (counter_increment(cell_within_ms(call, 5000), &out))
					continue; /* it may have happened, or not */
				if (out.value <= value || out.value > sent)
					return printf("%" PRId64 " after %" PRId64 ", sent %" PRId64 "\n", out.value, value, sent), 1;
				value = out.value;
				acked++;
				if (next >= 0 && acked >= next && kills < KILLS) {
					next = -1;
					printf("acked\n");
				}
			}
			while (counter_look(cell_within_ms(call, 5000), &out))
				cell_rewind(call, mark);
			printf("%s: %" PRId64 " after %" PRId64 " of %" PRId64 " were acknowledged\n",
			       out.value >= value && out.value >= acked && out.value <= sent ? "ok" : "wrong",
			       out.value, acked, sent);
			return 0;
		}
	C
	client client
	kills=0
	mkfifo lines
	exec 7<>lines
	while read -r line; do
		[ "$line" = acked ] || break
		case $((RANDOM % 3)) in
		0) victims=$(node_pids counter) ;;
		1) victims=$(node_pids celldb) ;;
		2) victims="$(node_pids celldb) $(node_pids counter)" ;;
		esac
		# shellcheck disable=SC2086
		[ -z "${victims// /}" ] || kill -9 $victims 2>/dev/null || true
		kills=$((kills + 1))
		# The node pauses longer after each end; a start by hand does not wait.
		revive celldb celldb
		revive counter .
		printf x >&7
	done < <(./client "${INCREMENTS:-1000}" <lines 2>/dev/null 3>&-)
	exec 7>&-
	echo "$line, $kills kills"
	[ "$kills" -eq 50 ]
	[[ $line == "ok: "* ]]
	[ "$(cell db scan counter --json | jq .value)" -ge "${INCREMENTS:-1000}" ]
}
