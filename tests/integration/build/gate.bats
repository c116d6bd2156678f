#!/usr/bin/env bats
# How .ci/run divides the checks, and how it ends.

bats_require_minimum_version 1.5.0

setup_file() {
	cd "$CELL_TOP"
	make -s list-checks O=build SAN= T= >"$BATS_FILE_TMPDIR/checks"
}

setup() { cd "$CELL_TOP"; }

# plan PATH...: the plan for a change of these files
plan() {
	python3 .ci/plan.py "$BATS_FILE_TMPDIR/checks" .ci/costs <(printf '%s\n' "$@")
}

# small_tree: enter a repository with the gate, whose make has only the checks a, b and c.
# Each check fills a shard, notes its name in ../ran, and fails if $BROKEN names it.
# If $STOPPED names it, it ends its process group.
small_tree() {
	mkdir -p "$BATS_TEST_TMPDIR/tree/scripts"
	cd "$BATS_TEST_TMPDIR/tree"
	cp -R "$CELL_TOP/.ci" .
	printf '9999 %s\n' a b c >.ci/costs
	printf 'base=HEAD\ncounter=2\n' >.ci/state
	touch scripts/{install-deps,lint}.sh
	cp "$CELL_TOP"/scripts/{results,check-real}.sh scripts
	mkdir -p tests/real
	echo 'STEPS ?= 200' >tests/real/rules.mk
	unset T
	cat >Makefile <<-'END'
		list-checks: ; @printf 'make %s\n' a b c
		everything collab check-layers check-docs: ; @:
		test a b c: ; @echo $@ >>../ran; [ $@ != "$$STOPPED" ] || kill 0; [ $@ != "$$BROKEN" ]
	END
	git init -q
	commit
}

commit() {
	git add .
	git -c user.name=Ada -c user.email=ada@example.org commit -qm change
}

ran() { xargs <../ran; }

@test "each check is in exactly one part" {
	diff <(plan README.md | grep -vE '^(changed|over-budget) ' | cut -d' ' -f2- | sort) \
		<(sort -u "$BATS_FILE_TMPDIR/checks")
}

@test "each story and each target check-NAME is listed" {
	for name in $(find tests/integration tests/clients -name '*.bats' ! -name package.bats) \
		$(git grep -hoE '^check-[a-z0-9-]+:' Makefile '*.mk' | tr -d : |
			grep -vxE 'check-(real|layers|docs|site)') check-site-{1,2,3}; do
		echo "$name"
		grep -qE " $name( |$)" "$BATS_FILE_TMPDIR/checks"
	done
}

@test "a change of a cell gets its lint, its stories and its sanitized tests, and no others" {
	changed=$(plan cells/dht/dht.c | grep '^changed ')
	grep -qx 'changed lint cells/dht/dht.c' <<<"$changed"
	grep -qx 'changed test tests/integration/dht/names.bats' <<<"$changed"
	grep -qx 'changed test build-address-undefined/tests/unit/dht/store_test' <<<"$changed"
	run -1 grep -v dht <<<"$changed"
}

@test "a change of a runtime gets the checks of its language" {
	changed=$(plan clients/go/client.go | grep '^changed ')
	grep -qx 'changed make lint-go' <<<"$changed"
	grep -qx 'changed test tests/clients/go/unit.sh' <<<"$changed"
	grep -qx 'changed test tests/clients/conformance@go' <<<"$changed"
}

@test "a wide change is cut at the budget, but keeps its lint and its edited story" {
	story=tests/integration/consensus/history.bats
	parts=$(plan cells/*/main.c "$story")
	grep -q '^over-budget test ' <<<"$parts"
	grep -qx "changed test $story" <<<"$parts"
	[ "$(grep -c '^changed lint cells/' <<<"$parts")" -eq "$(ls cells/*/main.c | wc -l)" ]
}

@test "a second try runs the same shard, until the counter is moved" {
	small_tree
	BROKEN=a run -1 .ci/run
	[ "${lines[-1]}" = 'ci: FAILED: make a' ]
	BROKEN=a run -1 .ci/run
	.ci/run --advance
	BROKEN=a run -0 .ci/run
	[ "$(ran)" = 'test a test a test b' ]
}

@test "--all runs each check once, also after a failure" {
	small_tree
	BROKEN='test' run -1 .ci/run --all
	[ "$(ran)" = 'test a b c' ]
}

@test "--all goes on after a break, and a failure stays" {
	small_tree
	BROKEN=a STOPPED=b run ! setsid -w .ci/run --all
	run -1 .ci/run --status
	grep -qx 'passed make test' <<<"$output"
	grep -qx 'failed make a' <<<"$output"
	grep -qx 'not-run make b' <<<"$output"
	run -1 .ci/run --all
	[ "${lines[-1]}" = 'ci: FAILED: make a, in an earlier run' ]
	[ "$(ran)" = 'test a b b c' ]
	run -1 .ci/run --status
	[[ ${lines[-1]} == *' 1 failed, 0 not run' ]]
}

# bare_check: check-deb takes the place of c. It and b wait for each other.
# With $BROKEN, check-deb then fails. With $STOPPED, it waits on, and b sends Ctrl-C.
bare_check() {
	sed -i '1s/ a b c/ a b check-deb/; s/^test a b c:/test a:/' Makefile
	cat >>Makefile <<-'END'
		.SHELLFLAGS := -ec
		MEET := timeout 20 sh -c
		b: ; @$(MEET) 'echo >../meeting'; [ -z "$$STOPPED" ] || kill -INT 0
		check-deb: ; @$(MEET) 'cat ../meeting'; sleep $${STOPPED:+2}0; [ -z "$$BROKEN" ]
	END
	mkfifo ../meeting
	commit
}

@test "a check in a bare Debian runs beside the others, and its failure counts" {
	small_tree
	bare_check
	BROKEN=check-deb run -1 .ci/run --all
	grep -q '^ci: make check-deb: ' <<<"$output"
	[ "$(grep FAILED <<<"$output")" = 'ci: FAILED: make check-deb' ]
	run -1 .ci/run --status
	grep -qx 'passed make b' <<<"$output"
	grep -qx 'failed make check-deb' <<<"$output"
}

@test "Ctrl-C ends both checks, and neither has a result" {
	small_tree
	bare_check
	STOPPED=b run ! setsid -w .ci/run --all
	run -1 .ci/run --status
	grep -qx 'passed make a' <<<"$output"
	grep -qx 'not-run make b' <<<"$output"
	grep -qx 'not-run make check-deb' <<<"$output"
}

@test "kept results count neither for the gate nor for another tree" {
	small_tree
	.ci/run --all
	.ci/run --status
	rm ../ran
	.ci/run
	touch new
	.ci/run --all
	commit
	run -1 .ci/run --status
	[[ ${lines[-1]} == 'ci: 0 passed, 0 failed, '* ]]
	[ "$(ran)" = 'test a test a b c' ]
}

@test "--all keeps the result of each test of the second tier" {
	small_tree
	cp "$CELL_TOP/tests/run.sh" tests
	printf '#!/bin/sh\necho good >>../ran; echo ok 1\n' >tests/good.sh
	printf '#!/bin/sh\necho bad >>../ran; echo not ok 1\n' >tests/bad.sh
	chmod +x tests/*.sh
	sed -i '1s/make %s\(.*\) a b c/test %s\1 tests\/good.sh tests\/bad.sh/' Makefile
	echo 'test-all: ; @JOBS=1 sh tests/run.sh $(shell cat $(TEST_LIST))' >>Makefile
	commit
	run -1 .ci/run --all
	run -1 .ci/run --all
	[ "${lines[-1]}" = 'ci: FAILED: test tests/bad.sh, in an earlier run' ]
	[ "$(ran)" = 'test bad good' ]
}

@test "check-real goes on after a break, and keeps no result of a smaller run" {
	small_tree
	STEPS=2 sh scripts/check-real.sh c
	BROKEN=a STOPPED=b run ! setsid -w sh scripts/check-real.sh a b c
	run -1 sh scripts/check-real.sh a b c
	[ "${lines[-1]}" = 'check-real: FAILED: a' ]
	sh scripts/check-real.sh b c
	[ "$(ran)" = 'c a b b c' ]
}

@test "--shard runs one shard, and refuses one that does not exist" {
	small_tree
	run -0 .ci/run --shard 4
	run -2 .ci/run --shard 5
	[[ $output == *'say 1 to 4'* ]]
	[ "$(ran)" = c ]
}

@test "a file that has only moved has not changed" {
	small_tree
	seq 100 >same.c
	seq 200 300 >edited.c
	commit
	git mv same.c edited.c scripts
	echo 301 >>scripts/edited.c
	[ "$(.ci/run --list | grep '^changed lint')" = 'changed lint scripts/edited.c' ]
}
