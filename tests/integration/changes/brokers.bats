#!/usr/bin/env bats
# Renames of topics and groups on NATS. `make check-stream` runs this for Kafka, too: SERVER=kafka.

load orders

@test "a broker keeps one topic through a rename and its undo, also for new nodes" {
	site_start
	server_start "${SERVER:-nats}" "$BATS_TEST_TMPDIR/server"
	server_use
	shop_open
	sources_rename
	site_build
	renames_deploy shop

	# Without its catalog, the node knows the former function only from the release.
	mesh_down 1
	find "$CELL_STATEDIR/stream" -mindepth 1 -maxdepth 1 ! -name stream.conf -exec rm -r {} +
	mesh_again 1
	until_so 120 prints "purchases/invoicing shop 1" groups
	replay_bills_nothing purchases invoicing

	while_buying site_undo
	[ "$(topics)" = orders ]
	[ "$(groups)" = "orders/billing shop 1" ]
	shop_close orders billing

	# This node has no release of the application.
	mesh_up 2
	server_use
	mesh_join 2
	mesh_wait 2
	until_so 60 mesh_finds 2 stream 1
	run ! cell call stream publish "$(batch purchases '{"id": 7, "customer": 3}')"
	[[ $output == *"purchases is another name of topic orders"* ]]

	# Now nobody can tell it so.
	mesh_down 1
	run ! cell call stream publish "$(batch purchases '{"id": 7, "customer": 3}')"
	[[ $output == *"is cut off"*"purchases"* ]]
	[ -z "$(topics)" ]
}

@test "what a build on the same node has made gives way" {
	site_start
	server_start "${SERVER:-nats}" "$BATS_TEST_TMPDIR/server"
	server_use
	shop_open
	site_program shop <<<"$books$publisher"
	site_program money <<<"#include <cell/permanent.h>$books$subscriber"
	site_cells shop money
	run ! cell -q build --fix -- -s
	[[ $output == *"to move it within an application, build on another node"* ]]
	sources_rename money/money.c
	cell -q build --fix -- -s
	[ "$(topics)" = "orders purchases" ]
	renames_deploy money
	shop_close purchases invoicing
}
