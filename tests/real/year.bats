#!/usr/bin/env bats
# `make check-year`: an application's second year, on three servers under load.
# shellcheck disable=SC2154 # the helpers share variables

load year/shop
load year/changes
load programs

teardown() {
	shop_close
	[ -z "${work:-}" ] || rm -rf "$work"
}

@test "each ordinary change works, or is refused with advice that works" {
	site_start 3
	shop_open
	for n in ${CHANGES:-$(seq 29)}; do
		change_take "$n"
	done
}

# released_start: three servers of the release in $RELEASED
released_start() {
	local i
	work=$(folder_new year)
	programs_choose
	for i in 1 2 3; do
		mkdir "$work/$i"
		programs_install $i "$RELEASED"
	done
	TMPDIR=$work/1 site_start 1
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		TMPDIR=$work/$i mesh_up $i
		servers_join $i
	done
	for i in 1 2 3; do
		until_so 60 servers_vote $i 3
	done
	servers_at 1
}

# server_upgrade I: without visitors, because the till has only one server
server_upgrade() {
	mesh_down "$1"
	programs_install "$1" "$CELL_BUILD"
	mesh_again "$1"
	until_so 120 cell -q http address
	door[$1]=$(cell http address)
	until_so 120 curl -sfo /dev/null "${door[$1]}/show"
	servers_at 1
}

@test "an application of an earlier release is upgraded, changed and undone" {
	released_start
	CELL_BUILD=$RELEASED shop_open
	work_park
	for i in 1 2 3; do
		server_upgrade $i
	done
	work_finish
	books_check

	# The first change meets programs and waiting work of that release.
	rm -r -- */build
	for n in ${CHANGES:-20 23 26 9 21 22 8 12 13 14}; do
		change_take "$n"
	done
}
