# Programs of one exec for each line, and the tables of another owner.
# shellcheck shell=bash disable=SC2016,SC2086,SC2154 # parameters of SQL; lists of words; variables of the helpers

# build: each line of the input is "WANT | STATEMENT [| PARAMETER | ARGUMENT]", for tables.h.
# The program runs the line with that number, and prints the count.
build() {
	cat >lines
	awk -F ' [|] ' '
		BEGIN { print "#include <cell/cell.h>\n#include <cell/decimal.h>\n#include <stdio.h>\n#include <stdlib.h>\n#include \"tables.h\"" }
		{
			gsub("\"", "\\\"", $2)
			printf "[[db::exec(\"%s\", full_scan = true)]] int s%d(struct cell_call *call, %suint64_t *ret_n);\n", $2, NR, $3 ? $3 ", " : ""
			cases = cases "if (line == " NR ") err = s" NR "(call, " ($4 ? $4 ", " : "") "&n);\n"
		}
		END {
			print "int main(int, char **argv) { struct cell_call *call = cell_open(\"shop\"); uint64_t n = 0; int err = 0, line = atoi(argv[1]);"
			print cases "if (!err) printf(\"%d\\n\", (int)n);\nreturn cell_exit(call, err); }"
		}' lines | sed "$to_engine" >shop.c
	sed -i "$to_engine" tables.h
	cellc --start $flags -o shop shop.c $libs
}

# counts: WANT is the count of the line, or a part of its error
counts() {
	local want rest got number=0 status=0
	while IFS='|' read -r want rest; do
		number=$((number + 1))
		got=$(./shop $number 2>&1) || true
		[[ "$got " == "$want" || ($want != [0-9]* && $got == *"${want% }"*) ]] && continue
		echo "$rest: $got, not $want"
		status=1
	done <lines
	return $status
}

# compare: WANT is "same", "both fail", or a part of Cell's refusal. It needs `plain` and $fill.
compare() {
	local want statement rest plain got number=0 status=0
	local dump='SELECT * FROM item ORDER BY id'
	while IFS='|' read -r want statement rest; do
		number=$((number + 1))
		plain=$(plain "$fill ${statement//\$1/NULL}; $dump" 2>&1) || plain=error
		plain "$fill"
		got=$(./shop $number 2>&1 >/dev/null && plain "$dump") || got="error: $got"
		case $want in
		'same ') [ "$got" = "$plain" ] && continue ;;
		'both fail ') [[ $got == error:* && $plain == error ]] && continue ;;
		*) [[ $got == error:*"${want% }"* ]] && continue ;;
		esac
		echo "$statement: $got <> $plain"
		status=1
	done <lines
	return $status
}

postgres_use() {
	engine_choose postgres
	engine_start
	plain() { "$PG_BIN/psql" -XqAt -v ON_ERROR_STOP=1 <<<"$1"; }
	plain "$1"
	cell postgres pull >tables.h
}

sqlite_use() {
	engine_choose sqlite
	engine_start
	sqlite3 owner.db "$1"
	cell -q sqlite adopt shop owner.db
	file=$(cell sqlite path shop)
	plain() { sqlite3 -bail -cmd '.timeout 60000' "$file" "$1"; }
	cell sqlite pull >tables.h
}
