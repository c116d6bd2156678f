#!/usr/bin/env bats
# A deployed cell keeps files in its state folder, and is not tied to their node.

load ../backup/mesh
load "$CELL_TOP/tests/lib/deploy"

setup() { cd "$BATS_TEST_TMPDIR"; }
teardown() { mesh_stop; }

# shop_write [LINE]: a program that writes no file by itself
shop_write() {
	install -D "$CELL_BUILD/cells/greeter/greeter" "$shop/greeter"
	printf '%s\n' '[cell]' 'exec = greeter' "${1:-}" >"$shop/shop.cell"
}

# shop_with_files: three servers; the cell runs on the third, and has a file there
shop_with_files() {
	servers_new 1 2 3
	shop_write
	cell -q deploy "$shop" --node "${name[3]}"
	cell -q deploy "$shop" --node ''
	until_so 30 shop_spread 0 0 1
	echo 1 >"${home[3]}/state/shop/count"
}

is_unseen() { [[ "$(mesh_on "$1" cell health shop)" = *"without its files on ${name[$1]}"* ]]; }

advice_on() { mesh_on "$1" cell health shop --json | jq -r '.instances[].reason' | cut -s -d '`' -f 2; }

@test "files that a cell cannot see fail the health, and the cell returns to them" {
	shop_with_files
	run -8 cell health --mesh --redundancy
	[[ $output = *"its files are on this node only"* && $output != *"cell scale shop 3"* ]]
	run -0 cell drain "${name[3]}"
	[[ $output = *"shop has files on ${name[3]}"* ]]
	until_so 30 is_unseen 3
	run -8 cell health --mesh
	[[ $output = *"without its files on ${name[3]}"* ]]
	cell drain --undo "${name[3]}"
	until_so 30 shop_spread 0 0 1
	until_so 30 cell health --mesh

	run -0 cell scale shop 3
	[[ $output = *"shop has files on ${name[3]}"* ]]
	cell scale shop 1
	until_so 30 shop_spread 0 0 1
	run cell gateway trust remove "${name[3]}"
	[[ $output = *"shop has files on ${name[3]}"* ]]
}

@test "a label or a tie ends the alarm about files, and a library's cache raises none" {
	shop_with_files
	cell drain "${name[3]}"
	until_so 30 is_unseen 3
	shop_write 'labels = state=cache'
	cell -q deploy "$shop"
	until_so 30 cell health --mesh

	shop_write
	cell -q deploy "$shop"
	until_so 30 is_unseen 3
	mkdir -p "${home[1]}/state/shop/.cache/fonts" "${home[2]}/state/shop/.cache/fonts"
	sh -c "$(advice_on 3)"
	until_so 30 shop_spread 0 0 1
	until_so 30 cell health --mesh
	run ! cell scale shop 1 --node "${name[1]}"
	[[ $output = *"shop is tied to ${name[3]}"* ]]

	touch "${home[1]}/state/shop/written-meanwhile"
	run -8 cell health --mesh
	[[ $output = *"does not see its files on ${name[1]}"* ]]
}

@test "a restored mesh starts a cell on the server that has got its files" {
	shop_with_files
	cell -q backup --mesh mesh.tar
	servers_lose 1 2 3
	servers_new 4 5 6
	cell -q restore mesh.tar
	for i in 4 5 6; do
		[ ! -e "${home[i]}/state/shop/count" ] || restored=$i
	done
	[ "$(shop_on "$restored")" = 1 ]
	until_so 30 all_healthy
}

@test "a plan and a deploy warn of files, whatever raises the count" {
	shop_with_files
	warning="shop has files on ${name[3]}"
	run -0 cell deploy "$shop" --plan
	[[ $output != *"$warning"* ]]
	run -0 cell deploy "$shop" --plan --instances 3
	[[ $output = *"$warning"* ]]
	shop_write $'[deploy]\nmin = 2\nmax = 3'
	run -0 cell deploy "$shop" --plan
	[[ $output = *"$warning"* ]]
	shop_write 'labels = state=cache'
	run -0 cell deploy "$shop" --plan --instances 3
	[[ $output != *"$warning"* ]]
	shop_write
	printf '%s\n' '[app]' 'cells = shop' 'instances = 3' >store.app
	run -0 cell deploy store.app --plan
	[[ $output = *"$warning"* ]]

	run -0 cell -q deploy "$shop" --instances 3
	[[ $output = *"$warning"* ]]
}

@test "a cell that writes its first file after it has spread fails the health" {
	servers_new 1 2 3
	shop_write
	cell -q deploy "$shop" --instances 3
	until_so 30 cell health --mesh
	echo 1 >"${home[3]}/state/shop/count"
	run -8 cell health --mesh
	[[ $output = *"other nodes do not see its files on ${name[3]}"* ]]
	sh -c "$(advice_on 3)"
	until_so 30 shop_spread 0 0 3
	until_so 30 cell health --mesh
}

@test "a drain warns of files right after a start, and if the cell has left already" {
	shop_with_files
	for i in 1 2 3; do mesh_down $i; done
	for i in 1 2 3; do mesh_again $i; done
	servers_at 1
	until_so 30 eval 'cell drain "${name[3]}" 2>said'
	grep "shop has files on ${name[3]}" said
	run -0 cell drain --detach "${name[3]}"
	[[ $output = *"shop has files on ${name[3]}"* ]]
}

@test "the removal of a lost server names the cells that may have had files there" {
	shop_with_files
	shop=plain shop_write $'[sandbox]\nstate = no'
	mv plain/shop.cell plain/plain.cell
	cell -q deploy ./plain
	cell -q backup --mesh mesh.tar
	mesh_kill 3
	chmod -R u+w "${home[3]}/state"
	rm -r "${home[3]}/state"
	servers_remove 3 2
	run -0 cell -q gateway trust remove "${name[3]}"
	[[ $output = *"shop may have had files on ${name[3]}"* && $output != *plain* ]]

	tar -xf mesh.tar "nodes/${name[3]}.tar"
	mesh_on 3 cell -q restore "nodes/${name[3]}.tar"
	mesh_again 3
	servers_join 3
	servers_at 1
	until_so 60 shop_spread 0 0 1
	[ -e "${home[3]}/state/shop/count" ]
}
