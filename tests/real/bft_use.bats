#!/usr/bin/env bats
# Small ledgers with real CometBFT: cell-bft(1), cell-bft(7).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/lib/bft"

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	[ -z "${disk:-}" ] || umount -l "$disk"
	mesh_stop
}

bft() { mesh_on "$1" cell -q bft "${@:2}"; }

@test "programs and commands use the ledger from any node of the mesh" {
	mesh_start 2
	mesh_up 3
	HEARTBEAT=10s ledger_found 1 3
	until_so 30 prints "${name[1]}" ledger_says 2 .node
	[[ $(bft 2) == *running*m3*1000* ]]
	run -3 bft 2 get lock
	bft 2 put --if-version 0 lock mine
	run ! bft 3 put --if-version 0 lock theirs
	[[ $output == *'has version 1, not 0'* ]]
	head -c 65536 /dev/urandom >large
	bft 3 put --if-version 1 lock - <large
	bft 2 get lock | cmp - large

	mesh_on 1 bft_load row 1100
	bft 2 list --json row- | jq -r '.rows[].key' | cmp - <(seq -f row-%g 0 1099 | LC_ALL=C sort)
	[[ $(bft 2 list --stale) == *lock*m3*row-999* ]]
	[ "$(bft 2 list lo --json | jq -c '.rows[] | [.bytes, .version]')" = '[65536,2]' ]

	mesh_on 2 clerk_run
	run ! mesh_on 2 cell call clerk pay
	[[ $output == *'cell bft grant transfer clerk'* ]]
	bft 1 grant transfer clerk
	mesh_on 2 cell call clerk pay
	mesh_on 2 cell call clerk pay
	bft 1 revoke transfer clerk
	run ! mesh_on 2 cell call clerk pay
	run -7 bft 2 transfer m3 31 invoice-7
	run -3 bft 2 transfer m9 1 other
	run ! bft 2 transfer m3 971 other
	[ "$(ledger_says 2 '[.members[].credits]')" = '[970,1030]' ]

	bft 2 init second "${ip[2]}:26656" >card
	bft 2 found trade2 card >other
	run -7 bft 2 join other
	mesh_kill 1
	run ! bft 2 get lock
	[ "$status" -ne 3 ]
	mesh_again 1
	until_so 120 bft 2 payment m1 invoice-7
}

@test "the blocks rebuild a lost store, and a successor outlives a lost key" {
	mesh_up 1
	mesh_up 2
	ledger_found 1 2
	bft 2 transfer m1 7 first
	mesh_on 2 cell -q backup two.tar
	bft 1 found --successor trade2 "${home[1]}/card" >early
	until_so 90 bft 1 put note kept
	run -7 bft 1 join early
	mesh_down 1
	rm -r "${home[1]}"/state/bft.shipped/ledgers/*/store
	mesh_again 1
	until_so 90 prints kept bft 1 get note

	mesh_kill 2
	rm -r "${home[2]}/state"
	mesh_on 2 cell -q restore --same-node two.tar
	mesh_again 2
	ledger_install 2
	run ! bft 2 takeover "${ip[2]}:26656"
	[[ $output == *successor* ]]
	until_so 90 ledger_agrees 1 2
	mesh_up 3
	for i in 1 2 3; do
		bft "$i" init "m$i" "${ip[i]}:26656" >"card$i"
	done
	ledger_install 3
	bft 1 found --successor --credits 5 --heartbeat 1s trade2 card? >next
	bft 3 init m2 "${ip[3]}:26656" >forged
	bft 1 found --successor trade2 card1 forged >theft
	run ! bft 1 join theft
	[[ $output == *'of m2 to a new key'* ]]
	run ! bft 3 join next
	[[ $output == *'cannot check'* ]]
	bft 3 join --confirmed next
	ledger_join next 1 2 3
	[ "$(bft 3 get note)" = kept ]
	bft 2 transfer m1 7 first
	[ "$(ledger_says 2 '[.members[].credits]')" = '[1007,993,5]' ]
}

@test "a backup of the mesh brings its member back on new servers" {
	servers_new 1 2 3
	for i in 7 8 9; do
		mesh_up "$i"
	done
	ledger_found 2 7 8 9
	bft 2 grant put clerk
	mesh_on 1 cell -q backup --mesh mesh.tar
	run ! grep -aq -e priv_validator_key -e validator/key mesh.tar
	until_so 90 bft 3 transfer m7 20 after
	servers_lose 1 2 3

	servers_new 4 5 6
	mesh_on 4 cell -q restore mesh.tar
	run -8 mesh_on 4 cell health --mesh
	[[ $output == *'cell bft takeover'* ]]
	run ! bft 4 transfer m7 1 drill
	ledger_install 5
	bft 5 takeover "${ip[5]}:26656"
	[ "$(bft 6 transfer m7 20 after --json | jq .is_repeat)" = true ]
	[ "$(ledger_says 4 '[.may_put[], .members[0].credits]')" = '["clerk",980]' ]
	until_so 60 ledger_agrees 5 7 8 9
}

@test "a full disk and a taken port are said, and the ledger goes on after them" {
	mesh_up 1
	mesh_down 1
	disk=${home[1]}/state
	mount -t tmpfs -o size=256M,mode=755 tmpfs "$disk" || skip "only root may mount"
	mesh_again 1
	ledger_found 1
	bft 1 put note kept
	run ! dd if=/dev/zero of="$disk/ballast" bs=1M
	run -4 bft 1 put large "$(printf %60000s .)"
	run -8 mesh_on 1 cell health bft
	[[ $output == *'disk is full'* ]]
	rm "$disk/ballast"
	ledger_await running 1
	[ "$(bft 1 get note)" = kept ]

	mesh_up 2
	bft 2 init m2 "${ip[1]}:26656" >card
	ledger_install 2
	bft 2 found trade2 card >other
	bft 2 join other
	ledger_await failed 2
	run -8 bft 2 status
	[[ $output == *'address already in use'* ]]
	bft 2 takeover "${ip[2]}:26656"
}

@test "our ABCI has CometBFT's fields, and protoc-gen-cell takes CometBFT's schema" {
	local includes=() module
	for module in $(go version -m "$COMETBFT" | awk '$2 ~ /\/(cometbft|gogoproto)$/ && $3 { print $2 "@" $3 }'); do
		module=$(go mod download -json "$module" | jq -r .Dir)
		includes+=(-I "$module/proto" -I "$module")
	done
	protoc "${includes[@]}" --include_imports -o theirs tendermint/abci/types.proto
	protoc -I "$CELL_TOP/proto" -o ours bft_abci.proto
	/usr/bin/python3 "$BATS_TEST_DIRNAME/bft/abci_fields.py" ours theirs
	protoc "${includes[@]}" --cell_out=. tendermint/{abci/types,crypto/{keys,proof},types/{params,validator}}.proto
	cc -fsyntax-only -I . -I "$CELL_TOP/core/include" -I "$CELL_BUILD/gen" tendermint/*/*.c
}
