#!/usr/bin/env bats
# A store that the first release wrote, killed while its journal had what the map had not: this
# one opens it whole. store-1/library.c is what its tables were declared by.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/node"

# unpack NAME: celldb goes on with that store
unpack() {
	# The folder is another user's if the node is root's.
	cell -q retire celldb
	rm "$CELL_STATEDIR"/celldb/*
	tar -xzf "$CELL_TOP/tests/formats/store-1/$1.tar.gz" -C "$CELL_STATEDIR/celldb"
	chown -R --reference="$CELL_STATEDIR/celldb" "$CELL_STATEDIR"/celldb/*
	cell -q run celldb
}

setup() {
	skip_if_sanitized
	node_start
	cell -q run celldb
	unpack state
	cd "$dir" || return
}

teardown() {
	[ -z "${dir:-}" ] || node_stop
}

@test "a store of format 1 opens whole" {
	[ "$(cell db tables --json | jq -c 'map([.name, .rows, .versions])')" = '[["book",43,2],["loan",19,1]]' ]
	[[ $(cell db verify) == *"all good" ]]
	[ "$(cell db get book 2 --json | jq_in_order -c .)" = '{"id":2,"title":"book 2","year":1902,"price":null,"shelf":"HIGH","good":true,"mark":"AQIDBA==","tags":["t2","ü"],"twice":3804,"word":"secret 2","copies":3}' ]
	# What the journal alone had.
	[ "$(cell db scan book --from 50 --json | jq -c '[.id, .title, .copies]' | tr '\n' ' ')" = \
		'[50,"late 50",50] [51,"late 51",51] [52,"late 52",52] ' ]
	run -3 cell db get book 1
	[ "$(cell db scan book --where 'starts_with(title, "large")' --json | jq '.word | length')" -eq 5000 ]
	# Every row, by each index too.
	[ "$(cell db scan book --json | jq -s 'map(.year) | add')" = "$(cell db scan book --index year --json | jq -s 'map(.year) | add')" ]
	[ "$(cell db count book --index title)" -eq 43 ]
	[ "$(cell db scan loan --json | jq -s 'map(.days) | add')" -eq 209 ]
}

@test "a store of format 1 goes on as it was" {
	mkdir -p library/.cell
	cp "$CELL_TOP/tests/formats/store-1/library.c" library
	printf '[project]\nprogram = library\n' >library/.cell/project
	(cd library && cellc -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -c library.c) 2>note
	[ ! -s note ] || { cat note; return 1; }
	book() { cell db put book year=1 shelf=LOW mark=0x00000000 word=w "$@"; }
	[ "$(book title=new --json | jq '.id > 41 and .id != 50')" = true ]
	run -7 book title='book 2'
	run -1 cell db put loan who=x day=1 book=1 days=1
	run -1 cell db put loan who=x day=1 book=2 days=0
	# Rows go with what they refer to.
	cell -q db delete book 2
	[ "$(cell db count loan)" -eq 18 ]
	[ "$(cell db rotate-key --json | jq .rows)" -eq 43 ]
}

@test "stored times, rows that expire and a moved table keep their meaning" {
	unpack site
	[ "$(cell db scan site/visit --csv | tr -d '\r' | xargs)" = 'at 1969-12-31T23:59:59.999999Z 2031-05-06T07:08:09Z' ]
	# Row 2 has expired since.
	[ "$(cell db scan site/session --json | jq .id | xargs)" = '1 3' ]
	project_enter "$dir/site" site
	cp "$CELL_TOP/tests/formats/store-1/site.c" .
	run -0 cellc -I"$CELL_BUILD/include" -c site.c
	[ -z "$output" ]
	project_enter "$dir/old" old
	sed 's/, db::renamed([^)]*)//' ../site/site.c >old.c
	run -1 cellc -I"$CELL_BUILD/include" -c old.c
	[[ $output == *"table old/visit has moved to site/visit"* ]]
}

@test "nested columns, and descending and long indexes, keep their meaning" {
	unpack links
	[ "$(cell db scan page --index rank --json | jq -c '[.id, .words.a]' | xargs)" = '[2,2] [1,1]' ]
	run -7 cell db put page id=3 rank=0 "url=$(printf %09000d 1)"
}

@test "a store may be larger than celldb's memory: its pages are the machine's" {
	# As a cgroup's limit it would cover them; so it is that of what celldb itself allocates.
	pid=$(node_pids celldb)
	grep -qE '^Max data size +1073741824 ' "/proc/$pid/limits"
	limit=$(awk -F : '$2 == "memory" || $1 == 0 { print $3 }' "/proc/$pid/cgroup" | head -1)
	for file in /sys/fs/cgroup/memory"$limit"/memory.limit_in_bytes /sys/fs/cgroup"$limit"/memory.max; do
		[ ! -r "$file" ] || [ "$(cat "$file")" = max ] || [ "$(cat "$file")" -gt 1073741824 ]
	done
}
