#!/usr/bin/env bats
# scripts/lint.sh wants new C files formatted. The tree here has no history, like a tarball.

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p scripts clients
	cp "$CELL_TOP"/scripts/{lint.sh,lint-bats.awk} scripts
	cp "$CELL_TOP/.clang-format" .
	echo 'int  old ( void ) ;' >clients/old.h
	echo clients/old.h >scripts/unformatted.txt
}

lint() { sh scripts/lint.sh clients; }

@test "a new file fails until it is formatted as the message says" {
	lint
	echo 'int  young ( void ) ;' >clients/young.h
	run -1 lint
	[[ $output != *old.h* ]]
	advice=$(sed -n 's/^clients\/young.h: not formatted; run: //p' <<<"$output")
	[ -n "$advice" ]
	$advice
	lint
}

@test "a renamed file is new, also in a repository without history" {
	git init -q
	lint
	mv clients/old.h clients/moved.h
	run -1 lint
	[[ $output == *"clients/moved.h: not formatted"* ]]
}

@test "a missing formatter is a failure" {
	echo 'int young(void);' >clients/young.h
	CLANG_FORMAT=no-such-formatter run -1 lint
	[[ $output == *"no-such-formatter is missing"* ]]
}
