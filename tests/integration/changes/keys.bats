#!/usr/bin/env bats
# A new key for encrypted columns, where several nodes use one database server.
# shellcheck disable=SC2154 # variables of the helpers

load site
load "$CELL_TOP/tests/lib/engine"

setup() {
	site_start
	[ "$database" = mongo ] || engine_choose postgres
	engine_start
	sed "$to_engine" <<-'C' | site_program shop
		struct [[db::table]] item { [[db::key]] int64_t id; [[db::encrypted]] const char *note; };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	cell -q build --fix -- -s
	site_deploy -q
	cell -q db put "$database:shop/item" id=1 note=hello

	mesh_up 2
	if [ "$database" = mongo ]; then
		mongo_use cell
	else
		mkdir -p "$CELL_STATEDIR/postgres/s"
		cp "$PG_STATE/postgres.conf" "$CELL_STATEDIR/postgres"
		ln "$PG_SOCKET/.s.PGSQL.5432" "$CELL_STATEDIR/postgres/s"
	fi
	keys_copy
	cell -q run "$database"
	servers_at 1
}

teardown() {
	engine_stop
	site_stop
}

keys_of() { echo "${home[$1]}/state/$database"*/keys; }
keys_copy() { cp -p "$(keys_of 1)" "$(echo "${home[2]}/state/$database"*)"; }
reads() { [ "$(mesh_on "$1" cell db get "$database:shop/item" 1 --json | jq -r .note)" = hello ]; }

@test "a node outside the mesh does not seal a deployed cell's rows with a new key" {
	run -5 mesh_on 2 cell "$database" rotate-key
	[[ $output == *'shop is deployed on node1'* ]]
	run -5 mesh_on 2 cell "$database" rotate-key --others-stopped
	cmp "$(keys_of 1)" "$(keys_of 2)"
	reads 1

	cell "$database" rotate-key
	reads 1
}

@test "a new key in a mesh is refused, and the steps work" {
	mesh_join 2
	mesh_wait 2
	run -1 cell "$database" rotate-key
	[[ $output == *node2*"cell $database rotate-key --others-stopped"* ]]
	cmp "$(keys_of 1)" "$(keys_of 2)"
	reads 2

	mesh_down 2
	run -0 cell "$database" rotate-key --others-stopped
	[[ $output == *'1 rows sealed again'* && $output == *'copy the file keys'* ]]
	keys_copy
	mesh_again 2
	cell -q run "$database"
	reads 1
	reads 2
}
