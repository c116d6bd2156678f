#!/usr/bin/env bats
# cell db put with rows from stdin: files as people save them, checked whole before any write.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	cell -q run celldb
	project_enter "$dir/stock" stock
	cat >stock.c <<-'C'
		#include <cell/cell.h>
		#include <cell/time.h>
		struct [[db::table]] item { [[db::key]] uint64_t id; const char *name; double unit_price; };
		struct [[db::table]] visit { [[db::key]] uint64_t id; bool paid; cell_time at; };
		struct [[db::table]] file {
			[[db::key]] uint64_t id;
			size_t n_data;   const uint8_t *data;
			size_t n_words;  const char *const *words;
			size_t n_flags;  const bool *flags;
		};
		struct [[db::table]] tag { [[db::key]] const char *name; };
		struct [[db::table]] part {
			[[db::key, db::serial]]                uint64_t id;
			[[db::unique]]                         const char *code;
			[[db::default(0), db::check(n >= 0)]]  int32_t n;
			bool has_item;   [[db::ref("item")]]   uint64_t item;
			bool has_within; [[db::ref("part")]]   uint64_t within;
		};
	C
	cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c stock.c
}

teardown_file() {
	[ -z "${dir:-}" ] || node_stop
}

setup() {
	skip_if_sanitized
	cd "$dir" || return
	cell -q db update part --where true within=NULL
	cell -q db delete part --where true
	cell -q db delete item --where true
}

# put TABLE TEXT [OPTION...]: TEXT, with its escapes, through a pipe
put() { printf '%b' "$2" | cell db put "$1" "${@:3}"; }

rows() { cell -q db scan "$1" --csv | tail -n +2 | paste -sd ' '; }

# gives ROWS TEXT [OPTION...]: the table item has just these rows afterwards
gives() {
	cell -q db delete item --where true
	put item "${@:2}"
	[ "$(rows item)" = "$1" ] || { echo "$2 gave: $(rows item)"; return 1; }
}

# refused STATUS WORDS TABLE TEXT [OPTION...]: and the table stays as it was
refused() {
	local before
	before=$(rows "$3")
	run put "${@:3}"
	[[ $status == "$1" && $output == *"$2"* ]] || { echo "exit $status: $output"; return 1; }
	[ "$(rows "$3")" = "$before" ]
}

@test "CSV is read in the forms that people save" {
	for text in \
		'id;name;unit_price\r\n1;Tea;3,25\r\n' \
		'ID,Name,Unit Price\n1,Tea,3.25\n' \
		'id, name, unit_price\n1, Tea, 3.25\n' \
		'id,name,unit_price\n1, Tea, 3.25\n' \
		'id, name, unit_price\n1, "Tea" , 3.25\n' \
		'id,name,unit_price,\n1,Tea,3.25,\n' \
		'id,name,unit_price\n1,Tea,3.25,\n' \
		'\n \nid,name,unit_price\n\n1,Tea,3.25\n  \n' \
		'sep=:\nid:name:unit_price\n1:Tea:3.25\n' \
		'Name;;\nPrices, "new";;\n;;\nid;name;unit_price\n1;Tea;3.25\n' \
		'id,name,unit_price\n1,Tea,"3,25"\n' \
		'id,name,unit_price\n1.0,Tea,3.25\n' \
		'id,name,unit_price\n001,Tea,03.250\n'; do
		gives 1,Tea,3.25 "$text" --csv
	done
	gives '1," Tea ",3.25' 'id,name,unit_price\n1, Tea ,3.25\n' --csv
	refused 2 "line 4: column 'id': '1.5' is not a whole number" item 'Prices\n\nid,name,unit_price\n1.5,a,1\n' --csv
	refused 2 "line 4: 1 field, and the header has 3" item 'id,name,unit_price\n1,a,1\n\nThe end\n' --csv
	# A comma in a value is not a separator at the end of the line.
	refused 2 "line 3: 4 fields, and the header has 3" item 'id,unit_price,name\n1,2,\n2,3,25,\n' --csv
	refused 2 "line 3: 3 fields, and line 2 has 4" item 'id,unit_price,name\n2,3,25,\n1,2,\n' --csv
}

@test "a column that the table lacks is left out only on request" {
	text=',id,name,Our Notes,unit_price\n0,1,Tea,hot,3.25\n'
	refused 2 "--skip 'Our Notes'" item "$text" --csv
	refused 2 "line 2: field 1 has a value, but no name in the header; to leave it out, add: --skip ''" item "$text" --csv --skip 'Our Notes'
	gives 1,Tea,3.25 "$text" --csv --skip 'Our Notes' --skip ''
	text='{"id": 1, "name": "Tea", "notes": [], "unit_price": 3.25}'
	refused 2 "--skip 'notes'" item "$text"
	gives 1,Tea,3.25 "$text" --skip notes
}

@test "a number that can be read in two ways is not guessed" {
	laptop='id;name;unit_price\n1;Laptop;1.299\n'
	refused 2 "line 2: column 'unit_price': '1.299' is ambiguous: it is 1.299 with --decimal point, and 1299 with --decimal comma" \
		item "$laptop" --csv
	gives 1,Laptop,1.299 "$laptop" --csv --decimal point
	gives 1,Laptop,1299 "$laptop" --csv --decimal comma
	gives '1,Laptop,1.299 2,Tea,3.25' "${laptop}2;Tea;3.25\n" --csv
	gives '1,Laptop,1299 2,Tea,3.25' "${laptop}2;Tea;3,25\n" --csv 2>said
	grep -qF "line 2: '1.299' is read as 1299, as line 3 has a decimal comma" said
	refused 2 "line 4: column 'unit_price': '2.5' does not fit the decimal comma of line 3" item "${laptop}2;Tea;3,25\n3;Jam;2.5\n" --csv
	refused 2 "'3,25' is not a number with --decimal point" item "${laptop}2;Tea;3,25\n" --csv --decimal point
	gives 1,Laptop,1.299 'id,name,unit_price\n1,Laptop,1.299\n' --csv
	refused 2 "'1,299' is ambiguous" item 'id,name,unit_price\n1,Laptop,"1,299"\n' --csv
	refused 2 "'1.000' is ambiguous" item 'id,name,unit_price\n1.000,Laptop,1\n' --csv
	refused 2 "--decimal is point or comma, not 'dot'" item "$laptop" --csv --decimal dot
}

@test "another encoding is named by an option" {
	text='id,name,unit_price\n1,Caf\xe9 \x80,3.25\n'
	refused 2 "line 2: the text is not UTF-8; name its encoding, for Western Europe and America: --encoding windows-1252" item "$text" --csv
	gives '1,Café €,3.25' "$text" --csv --encoding windows-1252
	refused 2 "line 2: the text is not ascii" item "$text" --csv --encoding ascii
	refused 2 "'klingon' is unknown" item "$text" --csv --encoding klingon
	text='{"id": 1, "name": "Caf\xe9", "unit_price": 3.25}'
	refused 2 "--encoding windows-1252" item "$text"
	gives '1,Café,3.25' "$text" --encoding windows-1252
	# Characters of two bytes, across the pieces in which stdin is read.
	long=$(printf 'x茶%.0s' $(seq 12000))
	gives "1,$long,3.25" "$(iconv -f utf-8 -t shift_jis <<<"id,name,unit_price"$'\n'"1,$long,3.25")" --csv --encoding shift_jis
}

@test "JSON rows may stand in an array" {
	a='{"id": 1, "name": "a", "unit_price": 0.5}' b='{"id": 2, "name": "b", "unit_price": 1.5}'
	gives '1,a,0.5 2,b,1.5' "[\n$a,\n$b\n]\n"
	gives '1,a,0.5 2,b,1.5' "[][$a]\n$b"
	gives '' '[ ]'
	refused 2 "line 4, row 2: column 'id': expected a whole number" item "[\n$a,\n\n{\"id\": true}]"
	refused 2 "line 1, row 2: ',' or ']' is missing" item "[$a $b]"
	refused 2 "row 3: the array is not closed" item "[$a, $b"
	refused 2 "row 2: a row is an object" item "[$a, 7]"
	refused 2 "for CSV, add --csv" item 'id,name\n'
	refused 2 "for JSON, leave out --csv" item "[$a]" --csv
}

@test "columns that the input leaves out are reset with a warning, or kept" {
	put item 'id,name,unit_price\n1,nut,2\n' --csv
	put part 'id,code,n,item\n1,a,5,1\n2,b,0,\n' --csv
	put part 'id,code\n1,A\n3,c\n' --csv --keep
	put part '{"id": 2, "n": 7} {"id": 1, "within": 2}' --keep
	[ "$(rows part)" = '1,A,5,1,2 2,b,7,, 3,c,0,,' ]
	run put part '{"id": 1, "within": null}' --keep -q
	[ "$status$output" = 0 ]
	# Row 3 has only defaults, so it loses nothing.
	run put part 'id,code\n3,C\n' --csv -q
	[ "$status$output" = 0 ]
	run put part '{"id": 2, "code": "b"}' -q
	[[ $output == *"replacing 1 stored row resets n; --keep"* ]]
	run put part 'id,code\n1,a\n2,b\n4,d\n' --csv
	[[ $output == *"replacing 2 stored rows resets n, item; --keep"*"3 rows written" ]]
	[ "$(rows part)" = '1,a,0,, 2,b,0,, 3,C,0,, 4,d,0,,' ]
}

@test "nothing is written if celldb would refuse a late row" {
	put item 'id,name,unit_price\n1,a,1\n' --csv
	put part 'id,code\n9000,taken\n' --csv
	good="id,code,n,item,within\n$(seq 2100 | sed 's/.*/&,c&,0,1,9000/')\n"
	refused 2 "line 2102: column 'n': 'x' is not a number" part "${good}2101,z,x,,\n" --csv
	refused 1 "line 2102: part: n >= 0 does not hold" part "${good}2101,z,-1,,\n" --csv
	refused 2 "line 2102: a key of" tag "name\n$(seq 2100)\n$(printf %0600d 0)\n" --csv
	refused 1 "line 2102: column 'item': no item has id 2" part "${good}2101,z,0,2,\n" --csv
	refused 1 "line 2102: column 'within': no part has id 5000" part "${good}2101,z,0,,5000\n" --csv
	refused 7 'line 2102: code c7 is also in line 8, and must be unique' part "${good}2101,c7,0,,\n" --csv
	refused 7 'line 2102: the part with id 9000 has code taken already' part "${good}2101,taken,0,,\n" --csv
	TMPDIR=$dir/none refused 1 "set TMPDIR to another folder" part "$good" --csv
}

@test "a row may rest on a much later one" {
	put part 'id,code\n9000,taken\n' --csv
	put part "id,code,within\n1,taken,2100\n$(seq 2 2100 | sed 's/.*/&,c&,/')\n9000,freed,\n" --csv
	[ "$(cell db get part 1 --json | jq -c '[.code, .within]')" = '["taken",2100]' ]
	[ "$(cell db count part)" -eq 2101 ]
}

@test "a new serial number replaces no row of the same file" {
	next=$(($(cell db put part code=first --json | jq .id) + 1))
	put part "id,code\n,new\n$next,given\n" --csv
	[ "$(cell db count part)" -eq 3 ]
}

@test "rows with equal keys are reported, and the last one wins" {
	put item 'id,name,unit_price\n1,a,0.5\n2,b,0.5\n01,c,0.5\n1,d,0.5\n' --csv -q --json >result 2>said
	[ "$(cat said)" = "cell db put: line 4: id 1 is also in line 2
cell db put: line 5: id 1 is also in line 2
cell db put: 2 rows have the key of an earlier one; the last row with a key wins" ]
	[ "$(jq .repeated result)" -eq 2 ]
	[ "$(rows item)" = '1,d,0.5 2,b,0.5' ]
}

@test "more rows than fit into the command's memory are checked to the last" {
	{ echo id,code; seq 400000 | sed 's/.*/&,code-&/'; echo 400001,code-3; } >many.csv
	run bash -c 'ulimit -d 20000 && cat many.csv | cell db put part --csv'
	[[ $output == *'line 400002: code code-3 is also in line 4'* ]]
	[ "$(cell db count part)" -eq 0 ]
}

@test "CSV from psql has t and f, dates, and times without a zone" {
	put visit 'id,paid,at\n1,t,2031-05-06\n2,f,2031-05-06 07:08:09.5+02\n' --csv
	[ "$(rows visit)" = '1,true,2031-05-06T00:00:00Z 2,false,2031-05-06T05:08:09.500Z' ]
	put visit 'id,paid,at\n1,F,2031-01-06\n2,T,2031-05-06 07:08:09\n' --csv --zone Europe/Rome
	[ "$(rows visit)" = '1,false,2031-01-05T23:00:00Z 2,true,2031-05-06T05:08:09Z' ]
	refused 2 --zone visit 'id,paid,at\n1,t,2031-05-06 07:08:09\n' --csv
	refused 2 skip visit 'id,paid,at\n1,t,2031-03-30 02:30\n' --csv --zone Europe/Rome
	refused 2 repeat visit 'id,paid,at\n1,t,2031-10-26 02:30\n' --csv --zone Europe/Rome
	refused 2 Mars visit 'id,paid,at\n1,t,2031-05-06\n' --csv --zone Mars/Olympus
	refused 2 paid visit 'id,paid,at\n1,tr,2031-05-06\n' --csv
}

@test "CSV from psql has bytes, arrays and apostrophes of its own" {
	cell db put file --csv <<-'CSV'
		id,data,words,flags
		1,\x00ff,"{a,""b, \""c\"""",""NULL""}","{t,f}"
		2,\x,{},{}
	CSV
	[ "$(cell db get file 1 --json | jq -c '[.data, .words, .flags]')" = '["AP8=",["a","b, \"c\"","NULL"],[true,false]]' ]
	for array in '{a,NULL}' '{{a},{b}}' '{a' '{a,}' '{a}b'; do
		refused 2 'not an array' file "id,data,words,flags\n3,0x,\"$array\",{}\n" --csv
	done
	put item "id,name,unit_price\n1,'-5,0\n" --csv --verbatim
	[ "$(cell db get item 1 --json | jq -r .name)" = "'-5" ]
}
