#!/usr/bin/env bats
# cell-attributes(7) lists those attributes and arguments of an engine that compile, and no others.
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	cell -q run macro
}

teardown() {
	engine_stop
	node_stop
}

# described: what the engine knows, one name a line, such as table and table.shared
described() { cell macro info "$ns" --json | jq -r '.[] | .name, "\(.name).\(.arguments[].name)"'; }

# listed: the same from the page
listed() {
	awk -v prefix="$ns::" '$1 == ".It" && index($3, prefix) == 1 {
		attribute = substr($3, length(prefix) + 1)
		print attribute
		for (i = 4; i < NF; i++)
			if ($i == "Ar")
				print attribute "." $(i + 1)
	}' "$CELL_TOP/man/cell-attributes.7"
}

# use_compiles NAME CODE: a line of attributes.txt, as a program of its own
use_compiles() {
	local date=cell_time
	[ "$ns" != postgres ] || date=int32_t
	project_enter "$dir/$1" "$1"
	printf '#include <cell/cell.h>\n%s\n' "$2" |
		sed "s/\\<ID\\>/[[NS::key]] int64_t id/; s/NS::/$ns::/g; s/ITEM/$1/g; s/DATE/$date/" >use.c
	if [[ $ns == sqlite && $2 == *external* ]]; then
		sqlite3 their.db 'CREATE TABLE "their rows" ("Id" bigint PRIMARY KEY)'
		cell -q sqlite adopt "$1" their.db
	fi
	cellc $flags -c use.c
}

@test "the manual lists an attribute or an argument exactly if it compiles" {
	local names code known n=0
	[ "$ns" != postgres ] || sql 'CREATE TABLE "their rows" ("Id" bigint PRIMARY KEY)'
	if [ "$ns" = mongo ]; then
		mongo_py "db['their rows'].create_index('Id', unique=True)"
	fi
	described | sort >"$dir/described"
	while IFS='|' read -r -u 4 names code; do
		known=$(tr ' ' '\n' <<<"$names" | grep -xFf "$dir/described") || continue
		n=$((n + 1))
		echo "$known" >>"$dir/tried"
		if use_compiles "item$n" "$code"; then
			echo "$known" >>"$dir/compiled"
		fi
	done 4< <(grep '^[a-z]' "$BATS_TEST_DIRNAME/attributes.txt")

	echo 'A name with "<" needs a line in attributes.txt:'
	sort "$dir/tried" | diff "$dir/described" -
	echo 'A name with "<" is listed but refused, and one with ">" works but is not listed:'
	diff <(listed | sort) <(sort "$dir/compiled")
}
