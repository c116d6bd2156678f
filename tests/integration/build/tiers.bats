#!/usr/bin/env bats
# Which tests `make test` and `make test-all` choose, and what the runner gives them.

setup() {
	cd "$CELL_TOP" || return
}

# chosen ARGUMENT...: the tests that make would run, one a line; the build folder is called "b"
chosen() {
	make -n -o all -o everything INSTALL_DEPS=no O="$BATS_TEST_TMPDIR/b" SAN= T= "$@" | tail -n 1 |
		sed "s/-b '[^']*'//; s,$BATS_TEST_TMPDIR/,,g" | tr -s ' \t' '\n' | grep tests/ | sort
}

@test "every test is in one tier, and only the second needs other languages" {
	first=$(chosen everything test)
	second=$(chosen test-all)
	[ "$(chosen test T=tests/)" = "$(sort <<<"$first"$'\n'"$(grep -v ^b- <<<"$second")")" ]
	[ "$(grep -c '^tests/integration/.*\.bats$' <<<"$first"$'\n'"$second")" -eq \
		"$(find tests/integration -name '*.bats' | wc -l)" ]
	[ "$(grep -e @ -e clients/ <<<"$first")" = tests/clients/conformance@c ]
	grep -qx tests/integration/libcell/instructions.bats <<<"$second"
	grep -qx tests/integration/dht/dht.bats <<<"$first"
	grep -qx b/tests/fault/idle_test <<<"$second"
	grep -qx b/tests/unit/libcell/ring_test <<<"$first"
	grep -qx b-address-undefined/tests/unit/libcell/ring_test <<<"$second"
	grep -qx b-address-undefined/tests/fuzz/frame_fuzz <<<"$second"
}

@test "a program gets the commands of its own build, and the sums stay last" {
	for build in one two; do
		folder=$BATS_TEST_TMPDIR/$build
		printf '#!/bin/sh\necho %s\n' "$build" | install -D /dev/stdin "$folder/bin/cell"
		printf '#!/bin/sh\n[ "$(cell)" = %s ]\n' "$build" | install -D /dev/stdin "$folder/tests/unit/a_test"
	done
	run sh tests/run.sh -m 'Left out: much' "$BATS_TEST_TMPDIR"/{one,two}/tests/unit/a_test 3>&-
	[ "${lines[-2]}" = 'Left out: much' ]
	[ "${lines[-1]}" = '2 passed, 0 failed' ]
}

@test "make test leaves out an optional cell until it is built, and names it" {
	local build=$BATS_TEST_TMPDIR/b
	[ "$(chosen test | grep -cE '/(postgres|market)[/_]')" -eq 0 ]
	install -D /dev/null "$build/cells/postgres/postgres"
	chosen test | grep -x tests/integration/postgres/postgres.bats
	said=$(make -n -o all INSTALL_DEPS=no O="$build" SAN= T= test | grep -o "adds one: [^']*")
	[[ $said == *market* && $said != *postgres* ]]
	make -s list-checks O="$build" | grep -x 'first tests/integration/market/market.bats'
}
