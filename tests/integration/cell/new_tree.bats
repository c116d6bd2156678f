#!/usr/bin/env bats
# A further cell of this source tree: in a copy of it, which shares what is built.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup_file() {
	tree=$(mktemp -d "${TMPDIR:-/tmp}/cell-tree.XXXXXX")
	build=${CELL_BUILD##*/}
	export tree build
	chmod 755 "$tree"
	cd "$CELL_TOP" || return
	cp -a .clang-format .clang-tidy Makefile cells clients core man proto scripts tests "$tree"
	cd "$CELL_BUILD" || return
	mkdir "$tree/$build"
	cp -al bin cells deps-*.mk gen include lib obj share "$tree/$build" 2>/dev/null ||
		cp -a bin cells deps-*.mk gen include lib obj share "$tree/$build"
	cd "$tree" || return
	sums >before
	cell -q new --in-tree newcomer
	cell -q new --provider --in-tree new-macros
	made "$build"/{bin/cell-newcomer,cells/newcomer/newcomer,cells/newcomer/newcomer.cell,tests/unit/newcomer/rpc_test} \
		"$build"/{cells/new-macros/new-macros{,.cell},lib/libcell-new-macros.a,tests/unit/new-macros/macros_test}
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
	cp -a --parents .clang-* scripts core/include cells/new* tests/lib/{test,expansion}.h tests/unit/new* few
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
	rm -r cells/newcomer tests/unit/newcomer proto/newcomer.proto man/cell-newcomer.[18]
	rm -r cells/new-macros tests/unit/new-macros man/cell-new-macros.8
	sed -i '/^| \[new\(comer\|-macros\)\]/d' cells/README.md
	sed -i '/^\.Ss new_macros/,/^\.El/d' man/cell-attributes.7
	sums | diff before -
}
