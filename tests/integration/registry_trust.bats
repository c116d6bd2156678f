#!/usr/bin/env bats
# The trust list, and the question at a key's first use.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/registry"

setup() {
	registry_start
	become alice
	become carol
	list=$HOME/.config/cell/trust
	mkdir -p "${list%/*}"
}

trust() { cell registry trust "$@"; }
names() { trust list --json | jq -r 'map(.name) | join(",")'; }

@test "each spelling adds and removes the same key" {
	for key in "$(key_file alice)" "$(<"$(key_file alice)")" "$(key_of alice)"; do
		trust add alice "$key"
	done
	[ "$(trust list --json | jq -r '.[] | .key + .fingerprint')" = "$(key_of alice)$(fingerprint_of alice)" ]
	trust add me "$(key_file carol)"
	for which in alice "$(key_of alice)" "$(fingerprint_of alice)" "$(<"$(key_file alice)")"; do
		trust add alice "$(key_file alice)"
		echo "$(key_of alice) the same key" >>"$list"
		trust remove "$which"
		[ "$(names)" = me ]
	done
	run -3 trust remove alice
}

@test "wrong keys and names are refused with the cause" {
	run -2 trust add me "$HOME/.ssh/id_ed25519"
	[[ $output == *"private key"* ]]
	run -2 trust add alice "$(fingerprint_of alice)"
	[[ $output == *"this is a fingerprint"* ]]
	cat "$(key_file alice)" "$(key_file carol)" >two.pub
	run -2 trust add alice two.pub
	[[ $output == *"two.pub: expected one line"* ]]
	for name in '' $'\xff' $'alice\n'"$(key_of carol)"; do
		run -2 trust add "$name" "$(key_file alice)"
	done
	[ ! -e "$list" ]
}

@test "a list of version 1 is read, also as Windows saves it, and keeps its comments" {
	sed 's/$/\r/' "$BATS_TEST_DIRNAME/trust-1" | iconv -f UTF-8 -t UTF-16 >"$list"
	trust add alice "$(key_file alice)"
	[ "$(names)" = "Zoë at work,alice" ]
	trust remove alice
	cmp "$list" "$BATS_TEST_DIRNAME/trust-1"
}

@test "a list of a later version is left alone" {
	echo 'cell-trust 2' >"$list"
	run -2 trust add alice "$(key_file alice)"
	[[ $output == *"$list:1: "* ]]
	[ "$(<"$list")" = 'cell-trust 2' ]
}

@test "commands that add at once lose no key" {
	seq -f 'ed25519:%064g' 12 | xargs -n1 -P12 cell registry trust add -q many
	[ "$(trust list --json | jq length)" -eq 12 ]
	trust remove many
	[ "$(trust list --json)" = '[]' ]
}
