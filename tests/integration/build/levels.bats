#!/usr/bin/env bats
# core/optimize.mk, in a copy of the tree. Its compiler only notes how it was called.

MOVED=build/obj/core/runtime/libcell/base/arena.o
OTHER=build/obj/core/runtime/libcell/call/call.o

setup() {
	cd "$CELL_TOP" || return
	cp -a Makefile cells clients core man proto scripts "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR" || return
	mkdir tests
	touch tests/rules.mk
	unset MAKEFLAGS MAKELEVEL SAN
}

# built OBJECT...: "NAME LEVEL;" for each one that make compiles, sorted by name
built() {
	# shellcheck disable=SC2016 # variables of make
	make -s -o generated-headers O=build INSTALL_DEPS=no PRECOMPILED_HEADERS= \
		COMPILE='printf "%s;\n" "$(@F) $(LEVEL)" >&3; touch $@; :' "$@" 3>&1 >&2 |
		sort | tr -d '\n'
}

@test "a change of an object's level rebuilds that object, and no other" {
	[ "$(built $MOVED $OTHER)" = 'arena.o ;call.o ;' ]
	[ "$(built $MOVED $OTHER)" = '' ]
	cp core/optimize.mk before.mk
	sed -i "/^SMALL_OBJECTS :=/a SMALL_OBJECTS += $MOVED" core/optimize.mk
	[ "$(built $MOVED $OTHER)" = 'arena.o -Os;' ]
	[ "$(built $MOVED $OTHER)" = '' ]
	cp before.mk core/optimize.mk
	[ "$(built $OTHER)" = '' ]
	[ "$(built $MOVED)" = 'arena.o ;' ]
}
