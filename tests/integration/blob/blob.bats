#!/usr/bin/env bats
# Buckets on one node. servers.bats runs the same suite on three.

load suite

setup() { node_start; }
teardown() { node_stop; }

@test "objects are stored, streamed, refused and collected" {
	album_run
	suite_all
	cell health blob
}
