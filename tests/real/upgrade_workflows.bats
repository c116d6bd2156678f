#!/usr/bin/env bats
# `make check-upgrade`: a workflow of a program that the release in $RELEASED has built.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/jobs/shop"

setup_file() {
	local -x PATH=$RELEASED/bin:$PATH CELL_BUILD=$RELEASED
	node_start
	SHOP_SOURCE=failing.c shop_build failing
	SHOP_SOURCE=cancel.c shop_build cancel
	node_stop
}

setup() { node_start; }
teardown() { node_stop; }

@test "it is in health when it had no retry, but not after a timeout" {
	shop_run failing
	start once 1 timeout
	reaches once 1 failed
	start once 2 plain
	until_so 60 health_says "shop/once has 1 failed run that ran out of retries, such as '2'"
}

@test "it is in health when its undo needed another attempt" {
	shop_run failing
	start undone 1 plain
	until_so 60 health_says "shop/undone has 1 failed run that ran out of retries"
}

@test "it is in health when it is done in spite of a cancel" {
	shop_run cancel
	start fulfil 1 charge
	until_so 60 prints 1 tally begun
	cell jobs cancel shop/fulfil 1
	switch open
	until_so 60 health_says 'came too late'
}
