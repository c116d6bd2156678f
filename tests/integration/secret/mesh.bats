#!/usr/bin/env bats
# Copies of secrets on other nodes: cell-secret(8).
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/mesh"

setup_file() { shop_build; }
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	mesh_start 2
	mesh_on 1 cell secret set stripe-key --cell shop <<<MARKER-1
}

teardown() { mesh_stop; }

@test "a cell on another node gets nothing by having a granted cell's name" {
	run ! mesh_on 2 cell run "$shop"
	mesh_on 2 cell secret set stripe-key --cell shop <<<own
	mesh_on 2 cell -q run "$shop"
	run -5 mesh_on 2 shop_asks stripe-key "secret@${name[1]}"
	# Nor if the owner follows that error's advice.
	mkdir "${home[1]}/run/secret.cell.d"
	printf '[serves]\nremote = */*\n' >"${home[1]}/run/secret.cell.d/serves.conf"
	run -5 mesh_on 2 shop_asks stripe-key "secret@${name[1]}"
	[[ $output == *"only the cells and the owner of its own node"* ]]
	run -5 mesh_on 2 cell call "secret@${name[1]}" list

	mesh_on 2 cell secret accept "${name[1]}"
	run -4 mesh_on 1 cell secret grant stripe-key --node "${name[2]}"
	[[ $output == *"it has another of that name"* ]]
	mesh_on 1 cell secret remove stripe-key
	[ "$(mesh_on 2 shop_key)" = own ]
}

@test "a copy needs consent, follows changes and outages, and goes when it is revoked" {
	run -3 mesh_on 1 cell secret grant stripe-key --node nowhere
	run -4 mesh_on 1 cell secret grant stripe-key --node "${name[2]}"
	mesh_on 2 advice_follow "$output"
	until_so 30 mesh_on 1 cell health secret
	mesh_on 2 cell -q run "$shop"
	mesh_on 1 cell secret set stripe-key <<<MARKER-2
	until_so 10 prints MARKER-2 mesh_on 2 shop_key
	run ! mesh_on 2 cell secret set stripe-key <<<own

	mesh_down 2
	run -4 mesh_on 1 cell secret set stripe-key <<<MARKER-3
	mesh_down 1
	mesh_again 2
	mesh_on 2 cell -q run "$shop"
	[ "$(mesh_on 2 shop_key)" = MARKER-2 ]
	mesh_again 1
	until_so 30 prints MARKER-3 mesh_on 2 shop_key
	is_nowhere MARKER "${home[@]}"

	mesh_on 1 cell secret revoke stripe-key --node "${name[2]}"
	[ ! -e "${home[2]}/state/secret/stripe-key.sealed" ]
	until_so 10 eval '! mesh_on 2 cell call shop key'

	mesh_on 1 cell secret grant stripe-key --node "${name[2]}"
	mesh_down 2
	run -4 mesh_on 1 cell secret remove stripe-key
	mesh_on 1 advice_follow "$output"
	mesh_on 1 cell health secret
	[ ! -e "${home[1]}/state/secret/stripe-key.sealed" ]
}

@test "a copy that is restored from a backup gets the current value" {
	local file=${home[2]}/state/secret/stripe-key.sealed
	mesh_on 2 cell secret accept "${name[1]}"
	mesh_on 1 cell secret grant stripe-key --node "${name[2]}"
	cp "$file" "$BATS_TEST_TMPDIR/old"
	mesh_on 1 cell secret set stripe-key <<<MARKER-2
	cp "$BATS_TEST_TMPDIR/old" "$file"
	mesh_on 2 cell -q retire secret
	mesh_on 2 cell -q run "$shop"
	until_so 30 prints MARKER-2 mesh_on 2 shop_key
}
