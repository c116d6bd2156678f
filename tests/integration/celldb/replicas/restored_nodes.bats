#!/usr/bin/env bats
# Backups of single nodes meet in one cluster. Their replicated tables must not mix.

load "$CELL_TOP/tests/lib/replicas"

# Two backups of one node. Each has rows in a table that is empty in the other.
setup() {
	replicas_start 0 1
	replicas_build "$BATS_TEST_DIRNAME/vault.c" vault -DALL
	db_on 1 -q shards 2
	mesh_on 1 ./vault 2>/dev/null
	db_on 1 -q put card id=1 pin=a >/dev/null
	mesh_on 1 cell -q backup 2.tar
	db_on 1 -q delete card 1
	db_on 1 -q put box id=1 coins=1 pin=b >/dev/null
	mesh_on 1 cell -q backup 3.tar
}
teardown() { replicas_stop; }

# restored I: node I runs, from I.tar
restored() {
	mesh_up "$1" "replicas = *"
	mesh_down "$1"
	rm -r "${home[$1]}/state"
	mesh_on "$1" cell -q restore "$1.tar" 2>/dev/null
	mesh_again "$1"
}
has_moved() { db_on "$1" tables && [ ! -e "${home[$1]}/state/celldb/alone" ]; }
has_aside() { [[ $(mesh_on "$1" cell health celldb) == *"rows that no program uses"* ]]; }

@test "of two restored nodes, one brings all tables, and the other sets all aside" {
	restored 2
	restored 3
	mesh_join 3 2
	mesh_on 2 cell -q run consensus
	until_so 60 has_moved 2
	until_so 60 has_moved 3
	case "$(db_on 2 count card) $(db_on 2 count box)" in
	"1 0") until_so 30 has_aside 3 ;;
	"0 1") until_so 30 has_aside 2 ;;
	*) false ;;
	esac
}

@test "a restored node adds no old rows to the empty tables of a cluster that has gone on" {
	consensus_start 1
	until_so 60 has_moved 1
	db_on 1 -q put card id=2 pin=c >/dev/null
	db_on 1 -q delete box 1
	restored 3
	mesh_join 3
	until_so 60 has_moved 3
	[ "$(db_on 1 count box)" = 0 ]
	until_so 30 has_aside 3
}
