#!/usr/bin/env bats
# ethers judges encodings, signatures and numbers. `make check-chain` runs this.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	project_enter "$dir/project"
}

teardown() { node_stop; }

# compare N: as many cases of each kind, with a new random ABI
compare() {
	echo "SEED=$SEED"
	node cases.mjs "$1"
	cellc --start $flags -I "$CELL_TOP/cells" -o answer answer.c \
		"$CELL_BUILD"/lib/{cells/chain,libcell-chain}.a $libs -lsecp256k1
	./answer <questions >answers
	cmp expected answers
	[ "$(wc -l <answers)" = $((3 * $1)) ]
}

@test "random encodings, signatures and numbers equal those of ethers" {
	local left each=500
	export SEED=${SEED:-$RANDOM}
	cp "$BATS_TEST_DIRNAME"/chain_ethers/* .
	ln -s "$ETH_TOOLS/node_modules" .
	for ((left = ${CASES:-10000}; left > 0; left -= each, SEED++)); do
		compare $((left < each ? left : each))
	done
}

@test "each artifact of OpenZeppelin compiles without a warning" {
	local file n=0
	cp "$ETH_TOOLS"/node_modules/@openzeppelin/contracts/build/contracts/*.json .
	for file in *.json; do
		grep -qE '"type": "(function|event|error)"' "$file" || continue
		n=$((n + 1))
		echo "[[chain::contract(c = \"$file\")]];" >one.c
		cellc --start $flags -Wpedantic -Wshadow -c one.c
	done
	[ "$n" -gt 100 ]
}
