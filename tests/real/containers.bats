#!/usr/bin/env bats
# The shop of the long story, in three containers that are replaced while visitors place orders.

load "$CELL_TOP/tests/integration/site/shop"
load "$CELL_TOP/tests/lib/container"

teardown() {
	orders_end
	containers_stop
}

# The image has neither of the optional cells that sales need.
# shellcheck disable=SC2034 # for shop_build
has_sales=
names=(one two three)
declare -gA line

# server_begin NAME: the command and the variables are the same at each start
server_begin() {
	container_begin "$1" CELL_NODE_NAME="$1" CELL_ADDRESS="$1.test" \
		CELL_HTTP_LISTEN=0.0.0.0:8080 "CELL_JOIN=${line[$1]:-}"
}

servers_form() {
	local name
	for name in "${names[@]}"; do
		[ "$name" = one ] || line[$name]=$(cell gateway invite --server)
		server_begin "$name"
		container_await "$name"
		if [ "$name" = one ]; then
			cell init --server 0.0.0.0
		else
			until_so 30 grep -q 'joined the mesh' "$dir/$name.log"
		fi
	done
	until_so 60 container_votes one
}

doors_list() {
	printf 'http://%s:8080\n' "${container_ip[@]}" >"$work/doors.new"
	mv "$work/doors.new" "$work/doors"
}

# servers_return NAME...: new containers on their volumes, and the shop is whole again
servers_return() {
	local name
	for name; do
		server_begin "$name"
	done
	for name; do
		container_await "$name"
	done
	doors_list
	settles 180 is_green
	orders_pass
	echo "# $*: back as ${container_ip[$1]}; $(orders_count) orders acknowledged" >&3
}

@test "three containers run the shop, are replaced, and lose no acknowledged order" {
	local name
	compile_setup
	shop_build
	containers_setup
	cell() { container_exec one cell "$@"; }
	curl() { nsenter --net="/run/netns/$switch" curl "$@"; }
	servers_form
	cell secret set motto --cell front <<<tea
	cell mail server --mailbox
	cp -R "$work/v1" "$dir/shared"
	chown -R "$container_uid" "$dir/shared"
	container_exec one env -C "$dir/shared/v1" cell deploy
	doors_list
	echo 1 >"$work/next"
	: >"$work/acknowledged"
	orders_begin
	orders_pass

	for name in one two; do
		SECONDS=0
		container_stop $name
		echo "# $name: stopped in $SECONDS s" >&3
		((SECONDS <= 10))
		servers_return $name
	done
	container_kill three
	servers_return three
	container_stop "${names[@]}"
	servers_return "${names[@]}"

	orders_end
	settles 120 orders_are_billed_once
	[ "$(sql front 'SELECT count(*) FROM purchase')" -ge "$(orders_count)" ]
}
