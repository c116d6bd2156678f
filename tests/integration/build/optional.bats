#!/usr/bin/env bats
# Cells that a build leaves out: in a copy of the tree, which has the objects of all others.
# second tier: takes long

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/compile"

setup_file() {
	! has_sanitizer || return 0
	tree=$(mktemp -d "${TMPDIR:-/tmp}/cell-optional.XXXXXX")
	build=${CELL_BUILD##*/}
	export tree build
	chmod 755 "$tree"
	mkdir "$tree"/{"$build",tests,rundir}
	touch "$tree/tests/rules.mk"
	cd "$CELL_TOP" || return
	cp -a Makefile cells clients core man proto scripts "$tree"
	tar -C "$CELL_BUILD" --format=posix --exclude=obj/tests -c bin cells flags gen include lib obj share |
		tar -C "$tree/$build" -x
	rm -r "$tree/$build"/{cells/,obj/cells/,bin/cell-}{kafka,nats,postgres}
}

teardown_file() {
	[ -n "${tree:-}" ] || return 0
	O=$build sh "$tree/scripts/run-mesh.sh" down
	rm -rf "$tree"
}

setup() {
	skip_if_sanitized
	cd "$tree" || return
	unset MAKEFLAGS MAKELEVEL CELL_PATH
	PATH=$tree/$build/bin:${PATH//"$CELL_BUILD/bin"/$tree/$build/bin}
	export CELL_RUNDIR=$tree/rundir/node1
	# The objects count as new, whatever they were built with.
	make=(make -o "$build/flags" O="$build" INSTALL_DEPS=no)
}

# hidden COMMAND...: it does not see the headers of Kafka, NATS and PostgreSQL
hidden() {
	bwrap --dev-bind / / --tmpfs /usr/include/librdkafka --tmpfs /usr/include/nats \
		--tmpfs /usr/include/postgresql "$@"
}

# advises CELL: the last command said how to get it
advises() {
	echo "$output"
	[[ $output == *"install the package cell-$1, or run \`make $1\`"* ]]
}

@test "without their headers the tree builds, with one line for each driver" {
	run -0 hidden "${make[@]}"
	diff - <(grep -v building: <<<"$output") <<-'E'
		kafka is left out: it needs libavro-dev librdkafka-dev; "make kafka" adds it
		nats is left out: it needs libnats-dev; "make nats" adds it
		postgres is left out: it needs libpq-dev; "make postgres" adds it
	E
}

@test "the copy compiles programs with its own headers and templates" {
	hidden "${make[@]}"
	[ "$(realpath "$build/include/cell")" = "$(realpath core/include/cell)" ]
	[ "$(realpath "$build/share/cell/clients")" = "$(realpath clients)" ]
}

@test "a goal that requires such a cell fails" {
	for goal in everything nats check-layers; do
		run -2 hidden "${make[@]}" "$goal"
		[[ $output == *"cannot build nats: it needs libnats-dev"* ]]
	done
}

@test "without a recent Rust, the tests and the packages leave collab out" {
	mkdir old
	printf '#!/bin/sh\necho rustc 1.99.0\n' >old/rustc
	chmod +x old/rustc
	export PATH=$PWD/old:$PATH PKG_CONFIG_LIBDIR
	PKG_CONFIG_LIBDIR=$(pkg-config --variable pc_path pkg-config | tr : '\n' | grep -v /local/ | paste -sd:)
	run -0 sh scripts/install-deps.sh -n everything
	[[ $output == 'collab is left out: it needs Rust 1.100'* ]]
	run -1 sh scripts/install-deps.sh -n cells collab
	run -0 "${make[@]}" -n left-out
	[[ $output == *'collab is left out'* ]]
	run -2 "${make[@]}" left-out collab
	[[ $output == *'cannot build collab'* ]]
	run -0 make -s -C "$CELL_TOP" list-checks
	run -1 grep '^first .*collab' <<<"$output"
	sh scripts/packaging.sh old/debian
	run -1 grep cell-collab old/debian/control
}

@test "make lists requires only the cells that provide macros" {
	run -2 hidden "${make[@]}" lists
	[ "$(grep 'cannot build' <<<"$output")" = "cannot build postgres: it needs libpq-dev" ]
}

@test "make install installs the others" {
	hidden "${make[@]}" install DESTDIR="$tree/stage" STRIP=true
	[ -x stage/usr/local/lib/cell/cells/stream/stream ]
	[ ! -e stage/usr/local/lib/cell/cells/kafka ]
}

@test "the mesh runs from that build, and asks for no driver" {
	"${make[@]}" run-mesh >said 2>&1 3>&- || { cat said; false; }
	grep 'kafka is left out: the mesh runs without it' said
	run -1 grep building: said
	[ "$(cell greeter Ada)" = 'Hello, Ada!' ]
	run -1 grep -xE 'lib(rdkafka|nats|pq)-dev' <(sh scripts/install-deps.sh -l run)
	[ "$(sh scripts/install-deps.sh -l test | grep -cxE 'lib(rdkafka|nats|pq)-dev')" -eq 3 ]
}

@test "a verb, cell run and an attribute say how to get the cell" {
	run -2 cell kafka
	advises kafka
	run ! cell run nats
	advises nats
	mkdir project
	cd project
	echo 'struct [[postgres::table]] row { [[postgres::key]] long id; };' >row.c
	run ! cellc -std=gnu2x -c row.c
	advises postgres
}

@test "so does a setting that names it" {
	mkdir -p "$CELL_RUNDIR/state/stream"
	echo 'server = kafka' >"$CELL_RUNDIR/state/stream/stream.conf"
	cell call stream declare '{"name": "notes"}'
	run ! cell stream publish notes '{}'
	advises kafka
}

@test "make NAME adds that driver to the running mesh, and prints one line of progress" {
	run -0 "${make[@]}" nats
	[ "$(grep -v 'is left out' <<<"$output")" = '  building: file 1' ]
	[ ! -e "$build/cells/kafka" ]
	cell nats --help
	cell run nats
	run -0 "${make[@]}" gateway
	[[ $output != *"nats is left out"* ]]
}

@test "a cell without a package of its own names only the make command" {
	echo 'search_HEADERS += absent.h' >>cells/search/rules.mk
	"${make[@]}" "$build/bin/cell"
	rm "$build/bin/cell-search"
	run -2 cell search
	[[ $output == *"is missing; run \`make search\`"* ]]
}

@test "a cell's folder alone gives it libraries and a package" {
	mkdir cells/extra
	touch cells/extra/{main,cmd}.c man/cell-extra.8
	echo 'extra_DEBS := libextra-dev' >cells/extra/rules.mk
	sed s/kafka/extra/ cells/kafka/debian.control >cells/extra/debian.control
	sh scripts/packaging.sh debian
	grep -w libextra-dev debian/control
	grep -x 'Package: cell-extra' debian/control
	grep 'retire extra' debian/cell-extra.postrm
	diff - debian/cell-extra.install <<-'E'
		usr/bin/cell-extra
		usr/lib/cell/cells/extra
		usr/share/man/man8/cell-extra.8
	E
}
