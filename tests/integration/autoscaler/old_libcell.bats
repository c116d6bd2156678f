#!/usr/bin/env bats
# A program with its own copy of an old libcell keeps working, and is named.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/deploy"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/follow"

teardown() {
	[ -z "${tool:-}" ] || kill "$tool" || true
	mesh_stop
}

# The old releases lack this text.
shop_old() {
	shop_version old
	LC_ALL=C sed s/own_cxx_runtime/_______________/ "$shop/shop" >"$shop/old"
	install "$shop/old" "$shop/shop"
}

shop_new() {
	rm "$shop/shop"
	shop_version new
}

is_named() { [[ $output == *shop*'has an old libcell'*'`cell build -- -B`'* ]]; }

@test "health names the program that runs, not the file that has replaced it" {
	mesh_up 1
	shop_old
	cell run "$shop"
	shop_new
	run -8 cell health
	is_named
	until_so 30 cell health --mesh
	run -0 cell -q health --mesh
	is_named
	cell health --mesh --json | jq -e '.healthy and .warnings[0].cell == "shop"'
	cell run "$shop"
	until_so 30 cell health
}

@test "a deploy and an undo warn and succeed, and health names it on another node" {
	mesh_start 2 "deployers = node1-$$" "observers = node1-$$"
	consensus_start 1
	shop_at 1
	shop_old
	run -0 cell -q deploy "$shop" --node "${name[2]}"
	is_named
	run -8 cell health "shop@${name[2]}"
	is_named
	run -0 cell health --mesh shop
	is_named
	run cell health --mesh --redundancy
	[[ $output != *libcell* ]]

	shop_new
	run -0 cell deploy "$shop" --wait 100ms --steps 100
	[[ $output != *libcell* ]]
	until_so 30 cell health "shop@${name[2]}"
	run -0 cell rollout undo shop --wait 100ms --steps 100
	is_named
	mesh_on 2 cell upgrade
	[ "$(shop_label)" = old ]
}

@test "a program that only its own node can check gets a note" {
	mesh_start 2 "observers = node1-$$"
	shop_old
	mesh_on 2 cell run "$shop"
	run -0 mesh_on 1 cell health "shop@${name[2]}"
	[[ $output == *"some programs on ${name[2]} are not checked for an old libcell"* ]]
	mesh_on 1 cell health --json "shop@${name[2]}" | jq -e '.unchecked | length == 1'
	mesh_on 1 cell health --json --mesh shop | jq -e '.unchecked | length == 1'
}

@test "health names a deployed cell that has no instance just now" {
	mesh_up 1
	shop_old
	cell -q deploy "$shop"
	cell scale shop 0
	until_so 30 shop_has 0
	run -8 cell health
	is_named
	cell forget shop
	until_so 30 cell health
}

@test "a copy in a shared library counts too" {
	skip_if_sanitized
	mesh_up 1
	compile_by_make
	cd "$BATS_TEST_TMPDIR"
	cell new shop
	cd shop
	echo 'const char text[] = "creating a pool of stacks";' | cc -shared -o libown.so -x c -
	printf '[cell]\nexec = shop\n[sandbox]\nfiles = libown.so\n' >shop.cell
	echo "LDLIBS += -Wl,--no-as-needed,-rpath,/cell:. -L. -lown" >>Makefile
	cell build --offline -- program
	cell run .
	run -8 cell health
	is_named
	run -0 cell -q deploy "$shop" --wait 100ms --steps 100
	is_named
}

# The programs shop-new and shop-old ask the node one thing. With an argument, they then stay.
# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
tools_build() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	cat >tool.c <<-'C'
		#include "core.cell.h"
		#include <cell/cell.h>
		#include <stdio.h>
		#include <unistd.h>
		int main(int argc, char **)
		{
			if (core_status(cell_open("shop"), &(struct core_node_status){ 0 }) < 0)
				return 1;
			return argc > 1 && puts("joined") && !fflush(stdout) && pause();
		}
	C
	cc $flags -o shop-new tool.c $libs
	LC_ALL=C sed s/own_cxx_runtime/_______________/ shop-new >shop-old
	chmod +x shop-old
}

@test "health names a program from a shell while it runs, and after that until it is new" {
	tools_build
	mesh_up 1
	./shop-new
	until_so 30 cell health
	./shop-old
	run -8 cell health
	is_named
	[[ $output == *"'$PWD/shop-old'"* ]]
	cell health nucleus
	run -0 cell health --mesh
	is_named

	./shop-old stay >joined 3>&- &
	tool=$!
	until_so 30 test -s joined
	mv shop-new shop-old
	cell upgrade
	run -8 cell health
	is_named
	kill "$tool"
	./shop-old
	until_so 30 cell health
}

@test "the command of cell-releases(7) finds old programs on the disk" {
	tools_build
	run -0 sh -c "$(blocks cell-releases.7 | sed -n '/^find /,/-print$/p')"
	[ "$output" = ./shop-old ]
}
