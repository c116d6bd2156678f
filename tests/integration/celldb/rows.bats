#!/usr/bin/env bats
# cell db by hand: many rows at once, in any order, to and from spreadsheets; tables that go.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	cell -q run celldb
	project_enter "$dir/pets" pets
	cat >pets.c <<-'C'
		#include <cell/cell.h>
		enum kind { CAT, DOG = 5 };
		struct [[db::table]] owner { [[db::key]] uint64_t id; const char *name; };
		struct [[db::table]] pet {
			[[db::key, db::serial]]          uint64_t id;
			[[db::index]]                    const char *name;
			bool has_note;                   const char *note;
			                                 int32_t weight;
			                                 enum kind kind;
			[[db::default(true)]]            bool good;
			bool has_price;                  double price;
			uint8_t                          mark[2];
			size_t n_toys;                   const char *const *toys;
			bool has_owner; [[db::ref("owner")]] uint64_t owner;
			[[db::computed(weight * 2)]]     int64_t twice;
		};
	C
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c pets.c
}

teardown_file() {
	[ -z "${dir:-}" ] || node_stop
}

setup() {
	skip_if_sanitized
	cd "$dir" || return
	cell -q db delete pet --where true
	cell -q db delete owner --where true
}

# pet NAME WEIGHT [COLUMN=VALUE...]: a cat, unless it is said to be a dog
pet() {
	[[ " $*" == *' kind='* ]] || set -- "$@" kind=CAT
	cell -q db put pet mark=0x0000 "${@:3}" name="$1" weight="$2" >/dev/null
}

# names [OPTION...]: of the pets that a scan shows, in its order
names() { cell db scan pet --json "$@" | jq -r .name | tr '\n' ' '; }

# said STATUS WORDS ARGUMENT...: cell db ends so, and says so on stderr
said() {
	local code=$1 words=$2
	shift 2
	run cell db "$@"
	[ "$status" -eq "$code" ] || { echo "status $status, not $code: $* : $output"; return 1; }
	[[ $output == *"$words"* ]] || { echo "said: $output"; return 1; }
}

@test "all rows that match are changed, or deleted, at once" {
	for i in 1 2 3 4 5; do pet "p$i" "$i"; done
	before=$(cell db stats --json | jq .version)
	[ "$(cell db update pet --where 'weight > 2' good=false note=heavy --json | jq .rows)" -eq 3 ]
	[ "$(cell db stats --json | jq .version)" -eq $((before + 1)) ]
	[ "$(names --where '!good && note == "heavy"')" = 'p3 p4 p5 ' ]
	[ "$(names --where 'good')" = 'p1 p2 ' ]
	[ "$(cell db update pet --where 'weight == 5' weight=7 --json | jq .rows)" -eq 1 ]
	[ "$(cell db scan pet --where 'weight == 7' --json | jq .twice)" -eq 14 ]
	cell db delete pet --where 'weight > 2' --limit 2 2>note
	grep -q '2 rows deleted' note
	[ "$(names)" = 'p1 p2 p5 ' ]
	cell -q db delete pet --index name --prefix p
	[ "$(names)" = '' ]
	[ "$(cell db delete pet --where true --json | jq .rows)" -eq 0 ]
}

@test "what is not said is not changed" {
	pet a 1
	said 2 "no rows are selected; --where true selects all" update pet weight=2
	said 2 "COLUMN=VALUE" update pet --where true
	said 2 "column 'id' is part of the key and cannot change" update pet --where true id=2
	said 2 "column 'twice' is computed" update pet --where true twice=2
	said 2 "pet takes 1 value: id, not 0" delete pet
	said 2 "not both" delete pet 1 --where true
	said 2 "no rows are selected" delete pet --index name
	said 1 "" update pet --where true owner=9
	[ "$(names --where 'weight == 1')" = 'a ' ]
}

@test "rows come in the order of any columns" {
	pet c 3
	pet a 3 price=2
	pet b 1
	pet d -2 price=1
	[ "$(names --order weight)" = 'd b c a ' ]
	[ "$(names --order weight,name)" = 'd b a c ' ]
	[ "$(names -o weight,name -r)" = 'c a b d ' ]
	[ "$(names -o name --limit 2)" = 'a b ' ]
	[ "$(names -o price --where 'weight > -5')" = 'c b d a ' ]
	said 2 "pet has no column 'wait'" scan pet --order wait
	said 2 "column 'toys' is a list" scan pet --order toys
	# More than are held at once.
	for i in $(seq 3000); do echo "{\"id\": $i, \"name\": \"n$((i * 7919 % 3001))\"}"; done | cell -q db put owner
	[ "$(cell db scan owner -o name -n 3 --json | jq -r .name | tr '\n' ' ')" = 'n1 n10 n100 ' ]
	[ "$(cell db scan owner -o name --json | jq -r .name)" = "$(seq 3000 | sed 's/^/n/' | LC_ALL=C sort)" ]
}

@test "what goes out as CSV comes in again as it was" {
	cell -q db put owner id=4 name=Eve
	pet 'a "b", c' -3 price=0.5 kind=DOG toys='["x", "y,z"]' owner=4
	pet $'two\nlines; and\ttabs' 1 note=''
	pet $'as on Windows\r\n' 1
	pet '"NULL"' 2 good=false note='"NULL"'
	pet "=HYPERLINK(\"http://x\")" 3 note="'=1+1"
	pet "O'Brien" 4 note=-5
	pet "'t" 5 note=@x price=1.299
	pet ' spaces ' 6 note=' '
	cell -q db put pet <<<'{"name": "n", "weight": 0, "kind": "CAT", "mark": "AAA=", "price": "-Infinity"}'
	cell db scan pet --json >before
	cell db scan pet --csv >pets.csv
	[ "$(head -1 pets.csv)" = 'id,name,note,weight,kind,good,price,mark,toys,owner,twice' ]
	grep -qF ',"a ""b"", c",,-3,DOG,true,0.5,0x0000,"[""x"",""y,z""]",4,-6' pets.csv
	cell -q db delete pet --where true
	[ "$(cell db put pet --csv --json <pets.csv | jq .rows)" -eq 9 ]
	cell db scan pet --json | cmp - before
}

@test "no spreadsheet runs what is text" {
	pet '=1+1' 1 note='+49 30'
	pet '-x' 2 note='@sum'
	cell db scan pet --csv >out.csv
	# A number is one, text that looks like a formula has an apostrophe in front.
	[ "$(cut -d , -f 2,3 out.csv | tail -n +2)" = "'=1+1,'+49 30
'-x,'@sum" ]
	printf 'name,weight,kind,mark\n=2+2,3,CAT,0x0000\n' | cell -q db put pet --csv
	[ "$(names --where 'weight == 3')" = '=2+2 ' ]
}

@test "CSV is read as spreadsheets write it" {
	# A byte-order mark, semicolons, CRLF, rows without anything, TRUE.
	printf '\xef\xbb\xbfname;weight;kind;mark;good;note\r\n\r\na;1;Cat;0x0000;TRUE;\r\n;;;;;\r\n"b;c";2;DOG;0x0000;FALSE;"x\r\ny"\r\n\r\n' |
		cell -q db put pet --csv
	[ "$(cell db scan pet --json | jq -c '[.name, .weight, .kind, .good, .note]')" = \
		'["a",1,"CAT",true,null]
["b;c",2,"DOG",false,"x\r\ny"]' ]
	printf 'id,name\n9,Eve\n' | iconv -t UTF-16 | cell -q db put owner --csv
	cell -q db delete owner 9
	# Line ends of old, and no last one.
	printf 'id,name\r7,Ada\r8,Bob' | cell -q db put owner --csv
	[ "$(cell db scan owner --json | jq -r .name | tr '\n' ' ')" = 'Ada Bob ' ]
	cell -q db put owner --csv </dev/null
}

@test "a CSV that is wrong is said with its line" {
	wrong() {
		printf '%b' "$1" >wrong.csv
		run cell db put owner --csv <wrong.csv
		[ "$status" -eq 2 ] && [[ $output == *"$2"* ]] || { echo "$status: $output"; return 1; }
	}
	wrong 'id,nme\n1,a\n' "line 1: the header: owner has no column 'nme'; did you mean 'name'?"
	wrong 'id,id\n1,a\n' "line 1: column 'id' appears twice"
	wrong 'id,name\n\n1,a\n2,b,c\n' 'line 4: 3 fields, and the header has 2'
	wrong 'id,name\n1,a\nx,"b\n"\n' "line 3: column 'id': 'x' is not a number"
	wrong 'id,name\n1,"a\n' 'line 2: a quote is not closed'
	wrong 'id,name\n1,"a"b\n' 'line 2: unexpected text after a closing quote'
	[ "$(cell db count owner)" -eq 0 ]
	said 2 "--csv takes rows from stdin" put owner --csv id=1
	said 2 "--csv or --json" scan owner --csv --json
}

@test "a table that is dropped is gone, until its program is built again" {
	cat >pets/toy.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] toy { [[db::key, db::serial]] uint64_t id; [[db::unique]] const char *name; };
	C
	(cd pets && cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c toy.c)
	cell -q db put toy name=ball >/dev/null
	cell db watch toy 2>note 3>&- &
	watcher=$!
	until_so 60 grep -q 'watching toy' note
	said 1 "table 'toy' has 1 row" drop toy
	[ "$(cell db drop toy --force --json)" = '{"rows":1}' ]
	wait "$watcher" || true
	grep -q 'the table is gone' note
	said 3 "no table 'toy'" describe toy
	said 3 "no table 'toy'" drop toy
	[[ $(cell db verify) == *"all good" ]]
	(cd pets && cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c toy.c)
	[ "$(cell db put toy name=ball --json | jq -c .)" = '{"id":1,"name":"ball"}' ]
	cell -q db drop toy -f
	# What others refer to stays.
	said 1 "pet.owner refers to table 'owner'" drop owner
	cell db describe owner >/dev/null
}

@test "on a terminal cell db asks for one command after the other" {
	printf '%s\n' "put owner id=1 name='Zoë L'" 'scan owner --json' 'scan nobody' 'get owner "1' 'help scan' exit |
		script -qec 'cell db' /dev/null >typed 3>&-
	tr -d '\r' <typed >plain
	grep -q '"name": *"Zoë L"' plain
	grep -q "no table 'nobody'" plain
	grep -q 'a quote is not closed' plain
	grep -q -- '--order' plain
	[ "$(cell db count owner)" -eq 1 ]
	# Elsewhere a command is missing.
	run -2 cell db </dev/null
}
