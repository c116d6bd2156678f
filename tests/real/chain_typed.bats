#!/usr/bin/env bats
# The functions of chain::contract, with contracts of solc on anvil. `make check-chain` runs this.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load chain/anvil

setup_file() { token_compile; }

setup() {
	anvil_start
	node_start
	compile_setup
	project_enter "$dir/project" purse
	rpc evm_setIntervalMining 1
}

teardown() {
	tail -n 20 "$CELL_RUNDIR"/log/purse* || true
	anvil_stop
	node_stop
}

# purse_run SOURCE
purse_run() {
	cellc --start $flags -o purse "$1" $main $libs
	printf '%s\n' '[cell]' 'exec = purse' '[uses]' 'stream = app macro' 'chain = app' >purse.cell
	cell -q run purse.cell
	account_set
}

@test "tuples, overloads, payments and each kind of revert agree with Solidity" {
	local book
	cp "$BATS_TEST_DIRNAME"/chain_typed/* .
	"$ETH_TOOLS/node_modules/.bin/solcjs" --abi --bin Book.sol
	book=$(rpc eth_sendTransactionSync "{from: \"$stranger\", data: \"0x$(<Book_sol_Book.bin)\"}" |
		jq -r .contractAddress)
	echo '[{"name": "decimals", "constant": true, "outputs": [{"type": "bool"}]}]' >wrong.json
	purse_run book.c
	cell chain contract treasury order_book "$book" --token-limit none
	cell call --timeout 2m purse reads '{}'
	cell call --timeout 2m purse sends "{\"text\": \"$payee\"}"
	[ "$(rpc eth_getBalance "\"$payee\", \"latest\"")" = 0x7 ]
}

@test "the example of chain-macros(7) pays, and logs the event" {
	sed -n '/^#include/,/^\.Ed/{/^\./d; s/\\e/\\/g; p}' "$CELL_TOP/man/chain-macros.7" >purse.c
	cp "$ETH_TOOLS/node_modules/@openzeppelin/contracts/build/contracts/ERC20.json" erc20.json
	purse_run purse.c
	cell call --timeout 2m purse pay "{\"id\": \"a\", \"to\": \"$payee\", \"amount\": \"0.0000000000000015\"}"
	until_so 60 grep -rq "moved 1500$" "$CELL_RUNDIR/log"
}
