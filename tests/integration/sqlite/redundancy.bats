#!/usr/bin/env bats
# A file of sqlite:: is on one node. site/faults.bats deploys a program that has one.

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

@test "the check of redundancy names the tables that only one node has" {
	replicas_start 0 1
	project_enter shop shop
	mesh_on 1 cell -q run sqlite
	cp "$BATS_TEST_DIRNAME/shop.c" .
	# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
	mesh_on 1 cellc $flags -o shop shop.c $libs
	mesh_on 1 ./shop add ada
	run ! mesh_on 1 cell health --mesh --redundancy
	[[ $output == *"the SQLite table shop/account has rows that no other node has"* ]]
}
