#!/usr/bin/env bats
# A restore keeps what each node knows of external tables.
# shellcheck disable=SC2086,SC2154 # lists of words; variables of the helpers

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

load mesh
load "$CELL_TOP/tests/lib/postgres"

setup() {
	skip_if_sanitized
	compile_setup
}

teardown() {
	postgres_stop
	mesh_stop
}

@test "cell db finds an external table on a node that does not run its program" {
	servers_new 1 2
	postgres_start "listen_addresses=${ip[1]}"
	sed -i "s/^host.*/host = ${ip[1]}/" "$PG_STATE/postgres.conf"
	mkdir -p "${home[2]}/state/postgres"
	cp "$PG_STATE/postgres.conf" "${home[2]}/state/postgres"
	"$PG_BIN/psql" -Xqc 'CREATE TABLE item (id bigint PRIMARY KEY); INSERT INTO item VALUES (7)'
	project_enter "$BATS_TEST_TMPDIR/shop" shop
	printf '[uses]\npostgres = app macro\n[deploy]\nwait = 10ms\n' >shop.cell
	cat >shop.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("shop")]];
		struct [[postgres::table(external = true), cell::message]] item { [[postgres::key]] int64_t id; };
		[[cell::handler]] static int get(struct cell_call *call, const struct item *in, struct item *out) { return item_get(call, in->id, out); }
	C
	cellc --start $flags -o shop shop.c $main $libs
	cell -q deploy . --node "${name[2]}"
	cell db get item 7

	cell -q backup --mesh saved.tar
	mesh_down 1
	mesh_down 2
	servers_new 3 4
	cell -q restore saved.tar
	mesh_on 4 cell db get item 7
	cell db get item 7
}
