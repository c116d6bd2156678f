#!/usr/bin/env bats
# cell-chain(1) without a server. `make check-chain` has the stories with one.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/until"

setup() { node_start; }
teardown() { node_stop; }

# refuses TEXT COMMAND...
refuses() {
	run ! "${@:2}"
	[[ $output == *"$1"* ]]
}

# sends REFERENCE WEI: the amount is in base64
sends() { cell call chain Send "{\"reference\": \"$1\", \"to\": \"uwAAAAAAAAAAAAAAAAAAAAAAAAA=\", \"value\": \"$2\"}"; }
health_says() { [[ $(cell health chain --json) == *"$1"* ]]; }
has_one_unfinished() { [[ $(cell telemetry metrics) =~ cell_chain_unfinished[{][^}]*[}]\ 1 ]]; }

@test "an account needs a chain id, a limit and a key" {
	local account=(cell chain account treasury http://127.0.0.1:1)
	refuses 'not set up' sends a BQ==
	refuses --chain-id "${account[@]}" --limit 1ether
	refuses --limit "${account[@]}" --chain-id 5
	refuses 'with a unit' "${account[@]}" --chain-id 5 --limit 1
	refuses 'cell secret set treasury --cell chain' "${account[@]}" --chain-id 5 --limit 1ether
	cell -q secret set treasury --cell chain <<<'twelve words'
	refuses '64 hexadecimal digits' "${account[@]}" --chain-id 5 --limit 1ether
	refuses --url-secret cell chain account treasury http://127.0.0.1:1/v3/key
	refuses 'not its value' cell chain account "$(printf 'a%063d' 1)"
	[ "$(cell chain accounts --json | jq -c .accounts)" = '[]' ]
}

@test "a transaction of format 1 is not sent again, and a new one waits for the key" {
	gunzip <"$CELL_TOP/tests/formats/chain-1.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	[ "$(sends a BQ== | jq -r .state)" = STATE_CONFIRMED ]
	refuses 'other values' sends a Bg==
	refuses 'needs a reference' sends '' BQ==
	refuses 'may only be read' cell call chain Send '{"reference": "b", "contract": "token"}'
	[ "$(sends b BQ== | jq -r .state)" = STATE_QUEUED ]
	until_so 60 health_says 'cell secret set treasury'
	until_so 60 has_one_unfinished
	refuses 'another chain' cell chain account treasury --chain-id 1
	refuses --force cell chain remove treasury
	cell chain cancel treasury b
	[ "$(sends b BQ== | jq -r .state)" = STATE_CANCELLED ]
	cell chain remove treasury token
	[ "$(cell chain contracts --json | jq -c .contracts)" = '[]' ]
	cell chain remove treasury
	[ "$(cell chain --json | jq -c .transactions)" = '[]' ]
	until_so 60 cell health chain
}
