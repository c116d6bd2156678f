#!/usr/bin/env bats
# A further cell of this source tree: in a copy of it, with what is built.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup_file() {
	tree=$(mktemp -d "${TMPDIR:-/tmp}/cell-tree.XXXXXX")
	build=${CELL_BUILD##*/}
	export tree build
	chmod 755 "$tree"
	cd "$CELL_TOP" || return
	cp -a .clang-format .clang-tidy Makefile README.md cells clients core man proto scripts tests "$tree"
	cd "$CELL_BUILD" || return
	mkdir "$tree/$build"
	# No hard links: the build writes the table of facts and the summaries again.
	tar -c --format=posix --exclude='obj/tests/[!l]*' bin cells deps-*.mk gen include lib obj share |
		tar -xC "$tree/$build"
	cd "$tree" || return
	sums >before
	cell -q new --in-tree newcomer
	cell -q new --provider --in-tree new-macros
	give_state_and_library
	sums >unlisted
	made "$build"/{lib/libcell.so.0,bin/cell,share/cell/summaries} \
		"$build"/{bin/cell-newcomer,cells/newcomer/newcomer{,.cell,.facts},tests/unit/newcomer/rpc_test} \
		"$build"/{bin/cell-new-macros,cells/new-macros/new-macros{,.cell,.facts}} \
		"$build"/{lib/libcell-new-macros.a,tests/unit/new-macros/macros_test}
	O=$build sh scripts/lists.sh 3>&-
}

# The provider writes two files when it starts, links zlib, and has its own package.
give_state_and_library() {
	cp "$BATS_TEST_DIRNAME"/new_tree/* cells/new-macros
	sed -i -e '/#include "metrics.h"/a #include "store.h"' \
		-e '/cell_provide_kit/a \\tif (!err)\n\t\terr = store_write(call);' cells/new-macros/main.c
}

teardown_file() {
	rm -rf "$tree"
}

setup() {
	cd "$tree" || return
	PATH=$tree/$build/bin:$PATH
}

teardown() {
	node_stop
}

# sums: of every file that is not built
sums() { find ./.clang* Makefile cells clients core man proto scripts tests -type f -exec sha256sum {} + | sort -k 2; }

# made FILE...: make them with the tree's own compiler and warnings as errors; all that was
# built is as good as new, whatever it was built with
made() {
	local san=
	[[ ! $build =~ -((address-)?undefined|address|thread)$ ]] || san=${BASH_REMATCH[1]}
	make -o "$build/flags" -o "$build/obj/tests/flags" O="${build%"${san:+-$san}"}" SAN="$san" DEV=1 \
		CC="$(sed 's/ -D_GNU_SOURCE.*//' "$CELL_BUILD/flags")" "$@" >made 2>&1 3>&- || {
		cat made
		return 1
	}
}

# changed <SUMS: the files of the tree that are not as before
changed() { grep -vxFf - before | awk '{ print $2 }' | xargs; }

@test "edits no existing file but generated lists" {
	[ -z "$(changed <unlisted)" ]
	[ "$(sums | changed)" = 'cells/README.md man/cell-attributes.7 man/cell-manual.7 man/cell-releases.7' ]
	grep -q '^- Previews.* new-macros, newcomer,' README.md
	grep -q '^| .new-macros.*new_macros::' cells/README.md
	grep -qx '.It Ic new_macros::slow Ns Pq Ar limit' man/cell-attributes.7
	grep -qx '.Xr new_macros-macros 7' man/cell-manual.7
}

@test "shows in help, and leaves its verb to a user who has one" {
	cell help | sed -n '/^Use:/,/^$/p' | grep -q '^  new-macros  *say back.* (preview)$'
	printf '#!/bin/sh\necho mine\n' >"$BATS_TEST_TMPDIR/cell-new-macros"
	chmod +x "$BATS_TEST_TMPDIR/cell-new-macros"
	[ "$(PATH=$PATH:$BATS_TEST_TMPDIR cell new-macros)" = mine ]
}

@test "shows in a backup, which knows its keys" {
	node_start
	cd "$dir"
	cell new-macros
	[ "$(cell backup --json all.tar | jq -r '.cells[] | select(.cell == "new-macros").how')" = drained ]
	CELL_RUNDIR=$dir/new cell -q restore --statedir "$dir/restored" all.tar
	diff -r {state,restored}/new-macros.shipped
	[ -s restored/new-macros.shipped/own.key ]
	# An older cellcore gives the cell this folder.
	cp -r state/new-macros{.shipped,}
	cell -q backup --no-keys open.tar
	run -1 grep -q opensesame open.tar
	[ "$(tar -tf open.tar | grep 'new-macros.shipped/.')" = state/new-macros.shipped/version ]
	cell -q backup --without new-macros rest.tar
	run ! tar -tf rest.tar state/new-macros.shipped
}

@test "shows in the metrics, as its own story says" {
	CELL_TOP=$tree CELL_BUILD=$tree/$build bats tests/integration/new-macros/new-macros.bats 3>&-
}

@test "shows in the packages, with its library" {
	local debian=$BATS_TEST_TMPDIR/debian
	readelf -d "$build/cells/new-macros/new-macros" | grep -q 'NEEDED.*libz\.'
	sh scripts/packaging.sh "$debian"
	grep -qx 'Package: cell-new-macros' "$debian/control"
	# Only the new cell names this package.
	grep -qE 'zlib1g(,|$)' "$debian/control"
	grep -qx usr/lib/cell/cells/new-macros "$debian/cell-new-macros.install"
	grep -qx usr/bin/cell-new-macros "$debian/cell-new-macros.install"
}

@test "answers, and has a page and a test" {
	"$build/tests/unit/newcomer/rpc_test"
	node_start
	[ "$(cell newcomer)" = $'NUMBER  TEXT\n     1  hello' ]
	[ "$(cell newcomer --json hi)" = '{"text":"hi","number":2}' ]
	[[ "$(cell describe newcomer)" == *"cell.newcomer.v1.Newcomer"* ]]
	[[ "$(man man/cell-newcomer.8)" == *"newcomer is a cell that says back what it is told."* ]]
}

@test "a provider's wrapper runs with its library" {
	"$build/tests/unit/new-macros/macros_test"
	compile_setup
	node_start
	cell -q run new-macros
	cell -q new --provider new-macros "$dir/outside"
	cd "$dir/outside"
	cellc "-I$tree/$build/gen" $flags -o use test/use.c $libs
	[[ $(./use 2>&1) == *"event=slow function=nap"* ]]
}

# All checks but that of the manual look at one file after the other: here they see the new ones.
@test "passes every check as it is made" {
	O=$build sh scripts/check-docs.sh
	mkdir few
	cp -a --parents .clang-* scripts core/include cells/new* tests/lib/{test,expansion}.h tests/{unit,integration}/new* few
	ln -s "../$build" "few/$build"
	cd few
	O=$build sh scripts/check-layers.sh -c
	git init -q
	git add cells tests
	O=$build sh scripts/lint.sh
	clang-format --dry-run -Werror cells/new*/*.[ch] cells/new*/client/* tests/unit/new*/*.c
}

@test "takes no name that the tree has" {
	for name in greeter new table examples cellcore; do
		run cell new --in-tree "$name"
		[ "$status" -eq 7 ]
	done
	for name in db kit validate; do
		run cell new --provider --in-tree "$name"
		[ "$status" -eq 7 ]
	done
	run cell new --in-tree other elsewhere
	[ "$status" -eq 2 ]
	cd core
	run cell new --in-tree other
	[ "$status" -eq 1 ]
	[[ $output == *"not Cell's source tree"* ]]
}

@test "leaves nothing when it is removed" {
	for name in newcomer new-macros; do
		rm -r {cells,tests/unit,tests/integration,"$build"/cells}/$name proto/$name.proto man/cell-$name.[18]
	done
	rm man/new_macros-macros.7
	run -1 env O="$build" sh scripts/lists.sh -c 3>&-
	[ "$(grep -c 'is out of date; run: make lists' <<<"$output")" -eq 5 ]
	O=$build sh scripts/lists.sh 3>&-
	# Only its date may differ.
	diff -I '^\.Dd' {"$CELL_TOP",.}/man/cell-attributes.7
	sums | diff -I cell-attributes.7 before -
}
