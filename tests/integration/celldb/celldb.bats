#!/usr/bin/env bats
# cell db, over tables of every type: what people type, what programs read, and what is said of
# mistakes.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	cell -q run celldb
	project_enter "$dir/things" things
	cat >things.c <<-'C'
		#include <cell/cell.h>
		enum colour { RED, GREEN = 5 };
		/* Things of all kinds. */
		struct [[db::table]] thing {
			[[db::key, db::serial]]      uint64_t id;
			[[db::unique]]               const char *name;
			[[db::index]]                int32_t weight;
			bool has_price;              double price;
			                             enum colour colour;
			[[db::default(true)]]        bool good;
			                             uint8_t mark[4];
			size_t n_sizes;              const int64_t *sizes;
			size_t n_tags;               const char *const *tags;
			[[db::computed(weight * 2)]] int64_t twice;
			                             uint64_t big;
			                             float ratio;
		};
		struct [[db::table]] place {
			[[db::key]] char     city[20];
			[[db::key]] uint32_t number;
			            const char *who;
		};
		struct [[db::table]] both { [[db::key]] uint64_t id; };
	C
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c things.c
}

teardown_file() {
	[ -z "${dir:-}" ] || node_stop
}

setup() {
	skip_if_sanitized
	cd "$dir" || return
}

# empty TABLE: delete its rows
empty() { cell -q db delete "$1" --limit 200000; }

# put NAME [COLUMN=VALUE...]: a thing of which only this is of interest
put() { cell -q db put thing "${@:2}" name="$1" $(required "${@:2}") >/dev/null; }

# required COLUMN=VALUE...: the other columns that have no default
required() {
	local pair
	for pair in weight=0 colour=RED mark=0x00000000 big=0 ratio=0; do
		[[ " $*" == *" ${pair%%=*}="* ]] || echo "$pair"
	done
}

# said STATUS WORDS ARGUMENT...: cell db ends so, and says so on stderr
said() {
	local code=$1 words=$2
	shift 2
	run cell db "$@"
	[ "$status" -eq "$code" ] || { echo "status $status, not $code: $* : $output"; return 1; }
	[[ $output == *"$words"* ]] || { echo "said: $output"; return 1; }
}

@test "tables are listed and described before anything runs" {
	[ "$(cell db tables --json | jq -c 'map([.store, .name, .rows, .columns, .indexes])')" = \
		'[["things","both",0,1,0],["things","place",0,3,0],["things","thing",0,12,2]]' ]
	[ -z "$(cell db tables nobody 2>/dev/null)" ]
	cell db describe thing >described
	grep -qx 'table      thing of things' described
	grep -qx 'about      Things of all kinds.' described
	grep -qE '^ *1  id +uint64 +key, not null, serial$' described
	grep -qE '^ *4  price +double +nullable$' described
	grep -qE '^ *[0-9]+  good +bool +not null, default true$' described
	grep -qE '^ *[0-9]+  twice +int64 +not null, computed weight \* 2$' described
	grep -qx 'unique     name (name)' described
	grep -qx 'index      weight (weight)' described
	[ "$(cell db describe place --json | jq -c .key.columns)" = '["city","number"]' ]
	[ "$(cell db describe thing --json | jq_in_order -c '.columns[] | select(.name == "colour") | .values')" = \
		'{"RED":0,"GREEN":5}' ]
}

@test "values of every type go in and come out" {
	empty thing
	cell db put thing name='a "thing"' weight=-5 price=2.5 colour=GREEN mark=0x01020aff sizes='[1, -2]' \
		tags='["a", "b,c"]' big=18446744073709551615 ratio=0.1 --json >one
	id=$(jq .id one)
	[ "$(jq_in_order -c 'del(.id)' one)" = '{"name":"a \"thing\"","weight":-5,"price":2.5,"colour":"GREEN","good":true,"mark":"AQIK/w==","sizes":[1,-2],"tags":["a","b,c"],"twice":-10,"big":"18446744073709551615","ratio":0.1}' ]
	[ "$(cell db get thing "$id" --json)" = "$(cat one)" ]
	# For people.
	cell db get thing "$id" >shown
	[ "$(wc -l <shown)" -eq 2 ]
	grep -qF '0x01020aff' shown
	grep -qF '["a", "b,c"]' shown
	# The others stay; text may look like a number; NULL and its name are two things.
	[ "$(cell db put thing id="$id" name=12 price=NULL --json | jq -c '[.name, .price, .weight]')" = '["12",null,-5]' ]
	[ "$(cell db put thing id="$id" name='"NULL"' tags='[]' sizes='[]' --json | jq -c '[.name, .tags, .sizes]')" = '["NULL",[],[]]' ]
	cell db get thing "$id" | grep -q '"NULL".* NULL '
	# What was written can be read again, by another name.
	cell db scan thing --json | jq -c 'del(.id, .twice) | .name = "copy"' | cell -q db put thing
	[ "$(cell db get thing --index name copy --json | jq -c 'del(.id, .name)')" = \
		"$(cell db get thing "$id" --json | jq -c 'del(.id, .name)')" ]
}

@test "what a column cannot be is said with its name" {
	empty thing
	said 2 "column 'weight': 'x' is not a number" put thing name=a weight=x
	said 2 "column 'weight': 3000000000 does not fit int32" put thing name=a weight=3000000000
	said 2 "column 'colour': 'BLUE'" put thing name=a colour=BLUE
	said 2 "column 'mark'" put thing name=a mark=0x01
	said 2 "column 'good': 'maybe' is neither true nor false" put thing name=a good=maybe
	said 2 "column 'sizes' is a list, as in JSON: [1, 2]" put thing name=a sizes=1
	said 2 "thing has no column 'nme'" put thing nme=a
	said 2 "'name': write COLUMN=VALUE" put thing name
	said 2 "column 'name' is given twice" put thing name=a name=b
	said 2 "column 'twice' is computed: weight * 2" put thing name=a twice=1
	said 2 "column 'weight': 'NULL' is not allowed" put thing name=a weight=NULL
	said 2 "thing.weight: is NULL, and may not be" put thing name=a
	run -2 cell db put thing <<<'{"name": "a", "weight": true}'
	[[ $output == *"row 1: column 'weight': expected a whole number"* ]]
	run -2 cell db put thing <<<'{"name": "a", "weight": 1, "colour": "RED", "mark": "AAAAAA==", "big": 0, "ratio": 0} {"tags": [1]}'
	[[ $output == *"row 2: column 'tags': expected a string"* ]]
	run -2 cell db put thing <<<'{"name": "a"'
	[[ $output == *"line 1, row 1: "*", in line 2 of the row"* ]]
	[ "$(cell db count thing)" -eq 0 ]
}

@test "what is not there, what is taken, and who may not" {
	empty thing
	put a id=7
	said 3 "no thing with id 8" get thing 8
	said 3 "no thing with name b" get thing --index name b
	said 3 "no thing with id 8" delete thing 8
	said 3 "'thing'" get thin 7
	said 3 "thing has no index 'size': there are name, weight" scan thing --index size
	said 2 "index 'weight' is not unique: cell db scan thing --index weight --prefix KEY" get thing --index weight 1
	said 2 "thing takes 1 value: id, not 2" get thing 7 8
	said 2 "place takes 2 values: city number, not 1" get place Rome
	said 7 "another thing has name a" put thing weight=0 colour=RED mark=0x00000000 big=0 ratio=0 name=a
	said 2 "no column 'wait'" scan thing --where 'wait > 3'
	said 2 "--prefix cannot be combined with --from or --to" scan thing --prefix 1 --to 3
	said 2 "--limit must be at least 1" scan thing --limit 0
	said 2 "--limit must be at least 1" watch thing -n 0
	said 2 "the key has 2 columns; 'x' is one value too many" scan place --from Rome,3,x
	said 2 "unknown command 'tabels' (did you mean 'tables'?)" tabels
	[ "$(cell db delete thing 7 --json | jq 'has("version")')" = true ]
	[ "$(cell db count thing)" -eq 0 ]
}

@test "a table of one name in two stores has to be told apart" {
	project_enter other other
	printf '#include <cell/cell.h>\nstruct [[db::table]] both { [[db::key]] uint64_t id; };\n' >o.c
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c o.c
	said 2 "stores 'other' and 'things' both have a table 'both'" describe both
	cell -q db put other/both id=3 >/dev/null
	[ "$(cell db count other/both)" -eq 1 ]
	[ "$(cell db count things/both)" -eq 0 ]
	[ "$(cell db tables other --json | jq -r '.[].name')" = both ]
	said 2 "add --store other or --store things" sql 'SELECT * FROM both'
	said 3 "no store 'nobody'" sql --store nobody 'SELECT * FROM both'
	[ "$(cell db sql --store other --json 'SELECT * FROM both')" = '{"id":3}' ]
	[ "$(cell db sql --store things --json 'SELECT count(*) n FROM both')" = '{"n":0}' ]
	[ "$(cell db sql --json 'SELECT 1 AS both')" = '{"both":1}' ]
	# Completion says so as well.
	[ "$(cell db --complete get '' | cut -f 1 | sort | tr '\n' ' ')" = 'other/both place thing things/both ' ]
}

@test "scans go from, to, by prefix, backwards, and stop" {
	empty place
	for key in Oslo/1 Rome/1 Rome/2 Rome/10 Romeo/1 Zug/1; do
		echo "{\"city\": \"${key%/*}\", \"number\": ${key#*/}, \"who\": \"$key\"}"
	done | cell -q db put place
	keys() { cell db scan place --json "$@" | jq -r .who | tr '\n' ' '; }
	[ "$(keys)" = 'Oslo/1 Rome/1 Rome/2 Rome/10 Romeo/1 Zug/1 ' ]
	[ "$(keys --reverse --limit 2)" = 'Zug/1 Romeo/1 ' ]
	[ "$(keys --from Rome,2)" = 'Rome/2 Rome/10 Romeo/1 Zug/1 ' ]
	[ "$(keys --from Rome --to Rome)" = 'Rome/1 Rome/2 Rome/10 ' ]
	[ "$(keys --to Rome,2 -r)" = 'Rome/2 Rome/1 Oslo/1 ' ]
	[ "$(keys --prefix Rom)" = 'Rome/1 Rome/2 Rome/10 Romeo/1 ' ]
	[ "$(keys --where 'number == 1 && city != "Zug"')" = 'Oslo/1 Rome/1 Romeo/1 ' ]
	[ "$(cell db count place --prefix Rom)" = 4 ]
	[ "$(cell db count place --where 'number > 1' --json)" = '{"rows":2}' ]
	cell db scan place --from Nowhere --to Nowhere 2>none
	[[ $(cat none) == *"no rows"* ]]
	# By an index that is not unique.
	empty thing
	for i in 1 2 3; do put "n$i" weight=$((i % 2)); done
	[ "$(cell db scan thing --index weight --prefix 1 --json | jq -r .name | tr '\n' ' ')" = 'n1 n3 ' ]
	[ "$(cell db scan thing --index name --from n2 --json | jq -r .name | tr '\n' ' ')" = 'n2 n3 ' ]
}

@test "sql prints what scan prints, and takes values that are never SQL" {
	empty thing
	put '=1+1' weight=3 colour=GREEN 'sizes=[1,-2]' 'tags=["a","b"]' price=1.5 ratio=0.1 good=false
	put $'it\'s \e[31m' weight=4
	put 007 weight=4
	for format in -q --csv --json; do
		diff <(cell db sql "$format" 'select * from THING order by id;') <(cell db scan "$format" thing)
	done
	[ "$(cell db sql --json 'SELECT weight FROM thing WHERE name = $1' 007)" = '{"weight":4}' ]
	[ "$(cell db sql --csv 'SELECT id FROM thing WHERE name = $1' "' OR 1 --" 2>&1)" = $'id\ncell db sql: no rows' ]
	[ "$(echo 'SELECT typeof($1) || typeof($2) || typeof($3) || typeof($4) || typeof($5) || $6 AS t' |
		cell db sql --csv -- - -7 1.5 '"7"' 0x0f NULL true)" = $'t\nintegerrealtextblobnull1' ]
	[ "$(cell db sql --json 'SELECT a.weight, b.weight FROM thing a, thing b WHERE a.weight < b.weight LIMIT 1')" = \
		'{"weight":3,"weight:2":4}' ]
	[ "$(cell db sql --csv "SELECT CAST(x'ff' AS TEXT) AS '=t'")" = $'\'=t\n0xff' ]
	[ "$(cell db sql $'SELECT 1 +\n2' | head -n 1)" = '1 + 2' ]
	[ "$(cell db sql --json "SELECT '' AS x")" = '{"x":""}' ]
	[ "$(cell db sql --json 'SELECT weight FROM thing WHERE colour = $1' GREEN)" = '{"weight":3}' ]
	[ "$(cell db sql --json 'SELECT weight FROM thing WHERE colour != $1' RED)" = '{"weight":3}' ]
	[ "$(cell db sql --json 'SELECT weight FROM thing WHERE colour IN ($1, 99)' GREEN)" = '{"weight":3}' ]
	[ "$(cell db sql --json "SELECT weight FROM thing WHERE colour IN ('GREEN', 99)")" = '{"weight":3}' ]
	said 2 "no value 'PINK'" sql "SELECT weight FROM thing WHERE colour = 'PINK'"
	said 2 PINK sql 'SELECT weight FROM thing WHERE colour = $1' PINK
}

@test "sql explains, and shows where a statement is wrong" {
	said 0 "weight" sql 'EXPLAIN SELECT * FROM thing WHERE weight = $1'
	said 0 "An index on (big) would avoid reading all of thing" sql 'explain query plan SELECT * FROM thing WHERE big = 1'
	[ "$(cell db sql --json 'EXPLAIN SELECT * FROM thing' | jq '.plan | length')" -gt 0 ]
	said 2 $'  \'é\', nme FROM thing\n       ^\n' sql $'EXPLAIN SELECT\n\'é\', nme FROM thing'
	[[ $output == *"line 2, column 6: "*nme* ]]
	said 2 nothing sql 'SELECT * FROM nothing'
	said 2 "takes 1 parameter, and got 0" sql 'SELECT $1'
	said 2 'has $2, but no $1' sql 'SELECT $2' a b
	said 2 "thing.colour is an enum's number" sql "SELECT id FROM thing WHERE +colour = 'RED'"
	said 2 'LIMIT and OFFSET take a whole number' sql 'SELECT 1 LIMIT $1' ten
	said 2 "in quotes" sql SELECT id FROM thing
	said 2 "no statement" sql </dev/null
	run ! cell db sql 'DELETE FROM thing'
	run ! cell db sql 'SELECT $1' 18446744073709551615
}

@test "the prompt takes statements as people type them, and Ctrl-C ends one" {
	endless='WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n;'
	{
		printf '%s\n' "select 'a;' || -- it's;" "  'b' AS \"c d\"; --json" 'sql SELECT 6 * 7; SELECT $1 + 1; 98' \
			"$endless --csv"
		until_so 60 grep -q '^1000' typed >&2
		printf '\003'
		until_so 60 bash -c 'tail -n 1 typed | grep -q "cell db> "' >&2
		printf '%s\n' "SELECT 'st' || 'ill'; -- a note" '-- another' 'DELETE FROM thing;' 'describe place;' 'exit;'
	} | script -qfec 'exec cell db' /dev/null >typed 3>&-
	tr -d '\r' <typed >plain
	grep -q '"c d": *"a;b"' plain
	grep -q ' 42$' plain
	grep -q ' 99$' plain
	grep -q '^still' plain
	grep -q 'SQL only reads' plain
	run -1 grep 'unknown command\|no table' plain
}

@test "many rows go in by one pipe and come out by another" {
	empty place
	# More than one commit, and more than one table of people's.
	for i in $(seq 2500); do echo "{\"city\": \"x\", \"number\": $i, \"who\": \"w$i\"}"; done >rows
	[ "$(cell db put place --json <rows | jq -c .rows)" = 2500 ]
	cell db scan place --json | cmp - <(jq_in_order -c . rows)
	[ "$(cell db scan place | grep -c '^city')" -eq 3 ]
	# As Windows saves them.
	[ "$(sed 's/$/\r/' rows | iconv -t UTF-16 | cell db put place --json | jq -c .rows)" = 2500 ]
	# A row that is wrong: nothing is written, though it comes after a commit's worth.
	sed '2490s/w2490/w\\u0000/' rows >bad
	sed -i 's/"x"/"y"/' bad
	run -2 cell db put place <bad
	[[ $output == *"nothing was written"*"line 2490, row 2490: "* ]]
	[ "$(cell db count place --prefix y)" -eq 0 ]
}

@test "watching begins anywhere, and goes on when the database is killed" {
	before=$(cell db stats --json | jq .version)
	cell -q db put place city=Oslo number=1 who=a >/dev/null
	cell -q db put place city=Oslo number=1 who=b >/dev/null
	cell -q db delete place Oslo 1
	cell db watch place --after "$before" -n 3 >seen 2>/dev/null
	[ "$(cut -d ' ' -f 2- seen)" = 'insert city="Oslo" number=1 who="a"
update city="Oslo" number=1 who="a" -> "b"
delete city="Oslo" number=1' ]
	[ "$(cell db watch place --after "$before" -n 3 --json 2>/dev/null | jq -c '[.change, .before.who, .row.who]' | tr '\n' ' ')" = \
		'["insert",null,"a"] ["update","a","b"] ["delete","b",null] ' ]
	cell db watch place -n 2 --json >live 2>note 3>&- &
	watcher=$!
	until_so 60 grep -q 'watching place after version' note
	cell -q db put place city=Rome number=1 who=c >/dev/null
	until_so 60 test -s live
	node_kill celldb
	until cell -q db put place city=Rome number=2 who=d >/dev/null 2>&1; do sleep 0.05; done
	wait "$watcher"
	[ "$(jq -r .row.who live | tr '\n' ' ')" = 'c d ' ]
	cell db stats --json | json_says '.watches == 0'
	run ! cell db watch place --after 99999999
}

@test "a backup while others write is whole, and is restored where there is none" {
	for i in $(seq 2000); do echo "{\"city\": \"b\", \"number\": $i, \"who\": \"w\"}"; done | cell -q db put place
	( i=0; until [ -e enough ]; do i=$((i + 1)); cell -q db put other/both id=$i >/dev/null || exit; done ) 3>&- &
	writer=$!
	cell -q db backup copy.mdb
	cell db backup - >stream.mdb
	touch enough
	wait "$writer"
	[ "$(stat -c %a copy.mdb)" = 600 ]
	said 7 "'copy.mdb' exists already: give another name, or --force" backup copy.mdb
	cell -q db backup --force copy.mdb
	[[ $(cell db verify) =~ ^[0-9]+\ entries,\ all\ good$ ]]
	said 1 "celldb is running: stop it first (cell disable celldb), and move its state away" restore copy.mdb
	run -1 cell db restore copy.mdb --only raft
	[[ $output == *"(cell disable celldb)" ]]
	count=$(cell db count other/both)
	cell -q retire celldb
	said 7 "has a database already: move its data.mdb away first; for a cluster's tables, keep it and give --only" restore copy.mdb
	[ "$(find "$CELL_STATEDIR/celldb" -name 'restore.*' | wc -l)" -eq 0 ]
	mv "$CELL_STATEDIR/celldb" "$dir/old"
	head -c 20000 copy.mdb >short.mdb
	said 1 "'short.mdb' is not a backup, or is damaged" restore short.mdb
	said 3 "opening 'nothing.mdb'" restore nothing.mdb
	cell -q db restore copy.mdb
	cell -q run celldb
	[ "$(cell db count place --prefix b)" -eq 2000 ]
	[ "$(cell db count other/both)" -eq "$count" ]
	# Where the rest stays: the folder is another user's if the node is root's.
	cell -q retire celldb
	mv "$CELL_STATEDIR/celldb/data.mdb" "$dir/older"
	: >"$CELL_STATEDIR/celldb/journal.1"
	said 7 "move its journal.1 away first" restore copy.mdb
	rm "$CELL_STATEDIR/celldb/journal.1"
	cell -q db restore copy.mdb
	cell -q run celldb
	[ "$(cell db count other/both)" -eq "$count" ]
	# The one that went through a pipe, while somebody wrote.
	cell db restore stream.mdb --into "$dir/second" --json | json_says '.entries > 2000'
}

@test "encrypted columns can be sealed anew, and a copy alone does not open them" {
	project_enter secret secret
	cat >s.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] secret { [[db::key]] uint64_t id; [[db::encrypted]] const char *word; };
	C
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c s.c
	cell -q db put secret id=1 word=abracadabra >/dev/null
	before=$(cell db stats --json | jq .key)
	[ "$(cell db rotate-key --json | jq -c .rows)" = 1 ]
	[ "$(cell db stats --json | jq .key)" -gt "$before" ]
	[ "$(cell db get secret 1 --json | jq -r .word)" = abracadabra ]
	cell db backup copy.mdb 2>note
	[[ $(cat note) == *"encrypted columns need the cell's key file, too: it is not in the copy"* ]]
	[ "$(cat copy.mdb "$CELL_STATEDIR/celldb/data.mdb" | grep -ca abracadabra)" -eq 0 ]
}

@test "a cell may ask about its own tables, and not for all of them" {
	project_enter nosy nosy
	printf '[cell]\nname = nosy\nexec = %s/nosy\n[uses]\ncelldb = app macro\n' "$PWD" >nosy.cell
	cat >nosy.c <<-'C'
		#include <cell/cell.h>
		#include <celldb.cell.h>
		#include <string.h>
		[[cell::service("nosy")]];
		struct [[cell::message]] answer { const char *tables; int stats, backup, rotate; };
		struct [[db::table]] mine { [[db::key]] uint64_t id; };
		[[cell::handler]]
		static int look(struct cell_call *call, struct answer *out)
		{
			struct celldb_admin_backup_cursor copy;
			struct celldb_database_stats stats;
			struct celldb_table_list list;
			struct celldb_rotated rotated;
			int err = celldb_admin_list_tables(call, &(struct celldb_tables_query){ .store = "" }, &list);

			out->tables = "";
			for (size_t i = 0; !err && i < list.n_tables; i++)
				out->tables = cell_arena_printf(cell_arena(call), "%s%s ", out->tables, list.tables[i].name);
			out->stats = celldb_admin_stats(call, &stats);
			out->rotate = celldb_admin_rotate_key(call, &rotated);
			copy = celldb_admin_backup(call);
			(void)celldb_admin_backup_next(&copy);
			out->backup = celldb_admin_backup_end(&copy);
			return err;
		}
	C
	cellc -std=gnu2x -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -o nosy nosy.c "$CELL_BUILD/lib/libcell-main.a" \
		"$CELL_BUILD"/lib/libcellproto.a "$CELL_BUILD/lib/libcell.a" -lev $(pkg-config --libs libprotobuf-c libsodium inih) -lm -lpthread
	cell -q run .
	[ "$(cell call nosy look '{}' | jq_in_order -c .)" = '{"tables":"mine ","stats":-1007,"backup":-1007,"rotate":-1007}' ]
}

@test "a slow disk holds up who writes, and nobody who reads" {
	local reads=0 writer
	empty place
	cell -q db put place city=Oslo number=1 who=a
	node_slow celldb 3
	cell -q db put place city=Oslo number=2 who=b 3>&- &
	writer=$!
	while kill -0 "$writer" 2>/dev/null; do
		[[ $(cell db get place Oslo 1 --json) == *'"a"'* ]]
		reads=$((reads + 1))
	done
	wait "$writer"
	[ "$reads" -gt 10 ]
	node_kill celldb
	[ "$(cell db get place Oslo 2 --json | jq -r .who)" = b ]
}
