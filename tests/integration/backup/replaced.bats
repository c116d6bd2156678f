#!/usr/bin/env bats
# A new server takes the name of a lost one. Cells whose data was there do not start empty.

load mesh
load "$CELL_TOP/tests/lib/deploy"

setup() {
	cd "$BATS_TEST_TMPDIR"
	servers_new 1 2 3
}
teardown() { mesh_stop; }

# deploy_on_3 CELL [MANIFEST-LINES]: the program of shop under that name
deploy_on_3() {
	shop=$1 MANIFEST=${2:-} shop_version one
	[ "$1" = shop ] || mv "$1/shop.cell" "$1/$1.cell"
	cell -q deploy "./$1" --node "${name[3]}"
}

# greeter_on_3 CELL [SANDBOX-LINE]: it leaves its state folder empty
greeter_on_3() {
	install -D "$CELL_BUILD/cells/greeter/greeter" "$1/greeter"
	printf '%s\n' '[cell]' 'exec = greeter' '[sandbox]' "${2:-}" >"$1/$1.cell"
	cell -q deploy "./$1" --node "${name[3]}"
}

runs_on_3() { mesh_on 3 cell ps "$1" --json | jq -e 'any(.instances[]; .state == "ready")'; }

# is_marked CELL: the servers that stay know that it may have local data
is_marked() {
	local i
	for i in 1 2; do
		mesh_on "$i" cell call nucleus cell.deploy.v1.Agent/List '{}' |
			jq -e ".deployments[] | select(.cell == \"$1\") | .hasLocalData" || return
	done
}

# lose_3: what the removal prints is in $output
lose_3() {
	mesh_kill 3
	chmod -R u+w "${home[3]}/state"
	rm -r "${home[3]}/state"
	servers_remove 3 2
	run -0 cell gateway trust remove "${name[3]}"
}

# restore_3: from its part of mesh.tar; what the command prints is in $output
restore_3() {
	tar -xf mesh.tar "nodes/${name[3]}.tar"
	run -0 mesh_on 3 cell -q restore "nodes/${name[3]}.tar"
}

invite_3() {
	mesh_again 3
	servers_join 3
	servers_at 1
	until_so 60 servers_vote 1 3
}

# is_reported I CELL: health fails on node I, and names both ways on
is_reported() {
	local text
	! text=$(mesh_on "$1" cell health 2>&1) || return
	[[ $text == *'backup before the invitation'*"\`cell forget $2\`, and deploy again"* ]]
}

@test "a cell with tables or files waits for its owner, and one without state returns" {
	deploy_on_3 rows '[uses]\ncelldb = app'
	greeter_on_3 plain 'state = no'
	deploy_on_3 shop
	shop_label
	until_so 30 is_marked rows
	until_so 30 is_marked shop

	lose_3
	[[ $output == *'`cell forget rows`'*'`cell forget shop`'* && $output != *plain* ]]
	invite_3
	until_so 60 runs_on_3 plain
	for cell in rows shop; do
		until_so 60 is_reported 3 $cell
		until_so 60 is_reported 1 $cell
		run ! runs_on_3 $cell
	done
	mesh_down 3
	mesh_again 3
	servers_at 1
	until_so 60 runs_on_3 plain
	until_so 60 is_reported 3 rows
	run ! runs_on_3 rows

	for cell in rows shop; do
		cell forget $cell
		cell deploy ./$cell
	done
	runs_on_3 rows
	until_so 60 all_healthy
}

@test "the mesh is never healthy between the loss of a tied cell and its report" {
	deploy_on_3 shop
	until_so 30 is_marked shop
	lose_3
	run -8 cell health --mesh
	mesh_again 3
	servers_join 3
	servers_at 1
	until is_reported 3 shop; do
		run -8 cell health --mesh
	done
}

@test "a first file that comes just before the loss counts as data" {
	greeter_on_3 late
	touch "${home[3]}/state/late/file"
	lose_3
	[[ $output == *'`cell forget late`'* ]]
	invite_3
	until_so 60 is_reported 3 late
	run ! runs_on_3 late
}

@test "a cell waits after the restore of a backup that lacks its data" {
	deploy_on_3 rows '[uses]\ncelldb = app'
	mesh_on 3 cell -q run celldb
	deploy_on_3 shop
	shop_label
	greeter_on_3 late
	greeter_on_3 saved
	touch "${home[3]}/state/saved/file"
	cell -q backup --mesh --without shop --without celldb mesh.tar
	touch "${home[3]}/state/late/file"

	lose_3
	restore_3
	[[ $output == *'`cell forget late`'*'`cell forget rows`'*'`cell forget shop`'* ]]
	[[ $output != *'forget saved'* ]]
	invite_3
	until_so 60 runs_on_3 saved
	for cell in late rows shop; do
		until_so 60 is_reported 3 $cell
		run ! runs_on_3 $cell
		cell forget $cell
		cell deploy ./$cell --node "${name[3]}"
		runs_on_3 $cell
	done
	until_so 60 all_healthy
}

@test "a cell with separate tables goes on without the lost rows, and the removal says so" {
	MANIFEST='[uses]\ncelldb = app' shop_version one
	run -0 cell deploy ./shop --instances 3 --separate-tables
	[[ $output == *'a new or replaced node starts without rows'* ]]
	lose_3
	[[ $output == *"shop has separate tables, and goes on without the rows of ${name[3]}"* ]]
	invite_3
	until_so 60 shop_has 3
	until_so 60 all_healthy
}

@test "a cell returns to the node that has its backup, also after a refusal" {
	deploy_on_3 shop
	shop_label
	cell -q backup --mesh mesh.tar
	until_so 30 is_marked shop
	lose_3
	invite_3
	until_so 60 is_reported 3 shop

	lose_3
	restore_3
	invite_3
	until_so 60 shop_has 1
	[ "$(cat "${home[3]}"/state/shop/one-* | wc -c)" = 1 ]
	until_so 60 all_healthy
}

# restored_3_leaves FILTER COMMAND...: what COMMAND changes after a backup outlasts its restore
restored_3_leaves() {
	deploy_on_3 shop
	cell -q backup --mesh mesh.tar
	"${@:2}"
	until_so 60 shop_says ".settled and $1"
	lose_3
	restore_3
	mesh_again 3
	# Alone, the node changes its copy of the deployment, which then looks newer.
	until_so 60 mesh_on 3 shop_has 1
	mesh_on 3 cell -q scale shop 3
	servers_join 3
	servers_at 1
	until_so 60 servers_vote 1 3
	until_so 20 shop_says ".settled and .ready == .count and $1"
	until_so 60 all_healthy
	shop_says "$1"
}

deploy_two() {
	shop_version two
	cell -q deploy ./shop
}

@test "a restored node does not bring back the version of its backup" {
	restored_3_leaves '.count == 1' deploy_two
	[ "$(shop_label)" = two ]
}

@test "a restored node does not change the mesh's count" {
	restored_3_leaves '.count == 2' cell -q scale shop 2
}

# program NAME USED-CELL DECLARATION: build it, and deploy it on node 3
# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
program() {
	(
		project_enter "$BATS_TEST_TMPDIR/$1" "$1"
		printf '%s\n' '[deploy]' 'wait = 10ms' '[sandbox]' 'state = no' \
			'[uses]' "$2 = app macro" >"$1.cell"
		cat >"$1.c" <<-C
			#include <cell/cell.h>
			[[cell::service("$1")]];
			$3;
			[[cell::handler]] static int ping(struct cell_call *call) { return cell_sleep_ms(call, 1); }
		C
		cellc --start $flags -o "$1" "$1.c" $main $libs
	)
	cell -q deploy "./$1" --node "${name[3]}"
}

@test "without a state folder, topics and local tables count as data, and replicated tables do not" {
	skip_if_sanitized
	compile_setup
	program shared celldb 'struct [[db::table(replicate = "raft")]] b { [[db::key]] int64_t id; }'
	program news stream 'struct [[cell::message, stream::topic("c")]] c { int64_t id; }'
	program crates sqlite 'struct [[sqlite::table]] d { [[sqlite::key]] int64_t id; }'
	until_so 60 is_marked news
	until_so 60 is_marked crates

	lose_3
	invite_3
	until_so 60 is_reported 3 news
	until_so 60 is_reported 3 crates
	until_so 60 runs_on_3 shared
	run ! runs_on_3 news
	run ! runs_on_3 crates
}
