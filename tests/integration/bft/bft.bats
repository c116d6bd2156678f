#!/usr/bin/env bats
# All of cell-bft(1) that needs no CometBFT. tests/real/bft*.bats have the rest.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/bft"

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
	cell bft init acme 127.0.0.1:26656 >card
	cell -q bft found trade --credits 70 card >charter
}
teardown() { node_stop; }

# refused TEXT ARGUMENT...
refused() {
	run ! cell bft "${@:2}"
	[[ $output == *"$1"* ]]
}

# stand_in LINE: a script in the place of CometBFT
stand_in() {
	printf '#!/bin/sh\n%s\n' "$1" | install -D /dev/stdin "$CELL_STATEDIR/bft.shipped/bin/cometbft"
}

@test "a charter survives a mail, and wrong input is named" {
	fold -w 60 charter | sed 's/$/\r/' | iconv -t UTF-16 >mailed
	[ "$(cell bft inspect mailed --json | jq -c '.members[] | [.name, .credits]')" = '["acme",70]' ]
	head -c 99 charter >short
	refused 'short: it is cut short' join short
	refused 'card: it is not a charter' join card
	refused 'no card of this node' join "$CELL_TOP/tests/formats/bft-charter-1"
	refused 'same name' found trade card card
	refused 'from 1s to 1m' found trade --heartbeat 2h card
	refused 'is no name' init Acme 127.0.0.1:1
	for address in 127.0.0.1 127.0.0.1:65536 "a':1" '[]:1' :1; do
		refused HOST:PORT init acme "$address"
	done
	refused --listen init acme 0.0.0.0:1
	refused 'whole number' transfer acme 1.5 a
	refused 'at least 1' transfer acme 0 a
	refused 'more than 65536' put a - </dev/zero
	refused 'in no ledger' put a b
}

@test "health says why CometBFT does not run" {
	stand_in 'echo no luck; exit 3'
	cell bft join charter
	refused 'status 3: no luck' put a b
	run -8 cell health bft
	[[ $output == *'no luck'* ]]
	cell bft leave
	cell health bft
}

@test "a cell needs one grant to write, and another to pay" {
	refused "not the validator's node" grant put clerk
	stand_in 'echo no luck; exit 3'
	clerk_run
	run ! cell call clerk note
	run -8 cell health bft
	[[ $output == *'no validator'* ]]
	cell bft join charter
	run ! cell call clerk note
	[[ $output == *'cell bft grant put clerk'* ]]
	refused 'not the name of a cell' grant put ../clerk
	cell bft grant put clerk
	run ! cell call clerk note
	[[ $output == *'no luck'* ]]
	run ! cell call clerk pay
	[[ $output == *'cell bft grant transfer clerk'* ]]
	refused 'grant   put clerk' status
	cell bft revoke put clerk
	run -3 cell bft revoke put clerk
}

@test "a restored node lacks the validator's key, and does not vote" {
	stand_in 'exec sleep 600'
	cell bft join charter
	cell -q backup node.tar
	[ -n "$(node_pids bft)" ]
	run ! grep -e /validator -e priv_validator < <(tar -tf node.tar)
	run ! grep drain_timeout "$dir/log"
	kill "$core"
	wait "$core"
	rm -r "$CELL_STATEDIR"
	cell -q restore --same-node node.tar
	node_run
	stand_in 'exec sleep 600'
	cell bft leave
	cell bft join charter
	refused 'restored node does not vote' put a b
	[ ! -e "$CELL_STATEDIR/bft.shipped/run/config" ]
}
