#!/usr/bin/env bats
# Jobs that outlast a drain or the watchdog. None of them has a retry.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/replicas"

setup_file() {
	node_start
	shop_build long -DLONG
	node_stop
}
teardown_file() { node_stop; }

setup() { skip_if_sanitized; }
teardown() { if [ -n "${home[1]:-}" ]; then replicas_stop; else node_stop; fi; }

# shop_with LINES: the folder ./shop, with these lines at the end of [cell]
shop_with() {
	mkdir -p shop
	cp "$BATS_FILE_TMPDIR"/long/shop shop
	sed "s|^exec.*|&\n$1|" "$BATS_FILE_TMPDIR/long/shop.cell" >shop/shop.cell
}
# alone LINES: a node that runs it
alone() {
	node_start
	cd "$dir" || return
	shop_with "$1"
	cell -q run ./shop
}
# begins JOB ID MODE
begins() {
	start "$@"
	until_so 60 prints grind diary "$2"
}
# ends_well JOB ID
ends_well() {
	reaches "$1" "$2" 'done'
	[ "$(field "$1" "$2" .attempts) $(counted "$1" .failures)" = "1 0" ]
}
drains() { cell ps shop | grep -q draining; }

@test "a drain costs a task and a workflow no attempt, even if they block the loop" {
	alone 'drain-timeout = 100ms\nstop-timeout = 500ms'
	begins mill 1 thread
	begins bake 2 thread
	cell -q retire shop
	for i in 1 2; do until_so 60 prints "grind grind" diary $i; done
	begins mill 3 block
	switch open
	cell -q retire shop
	ends_well mill 1
	ends_well bake 2
	ends_well mill 3
}

@test "a crash during a drain costs an attempt" {
	alone 'drain-timeout = 60s'
	begins mill 1 crash
	cell -q retire shop 3>&- &
	until_so 60 drains
	switch crash
	wait $!
	reaches mill 1 failed
	[ "$(diary 1)" = grind ]
}

@test "a node that stops costs no attempt" {
	alone ''
	begins mill 1 thread
	switch open
	cell -q down
	wait "$core"
	node_run
	cell -q run ./shop
	ends_well mill 1
}

@test "the watchdog names its remedy, and work on threads leaves the loop free" {
	alone 'watchdog = 3s\n[limits]\ntasks = 3'
	begins mill 1 block
	run ! cell call --timeout 200ms shop Post '{"id": 9}'
	reaches mill 1 failed
	[[ $(field mill 1 .error) == "shop has ended: hung: "*watchdog*"cell_offload(3)" ]]
	for i in 2 3; do begins mill $i thread; done
	begins mill 4 short
	cell jobs cancel shop/mill 2
	reaches mill 4 'done'
	[ "$(field mill 3 .state)" = running ]
	cell jobs cancel shop/mill 3
}

sleeps() { [ "$(cell logs snake | grep -c sleeps)" = "$1" ]; }

@test "a drain costs a task in Python no attempt" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	node_start "log = log"
	cd "$dir"
	cp -r "$BATS_TEST_DIRNAME"/snake.* "$CELL_TOP/clients/python/src/cell" .
	sed -i 's/^exec.*/&\ndrain-timeout = 100ms/' snake.cell
	cell generate snake.proto --language python --output snake_cell.py
	chmod -R a+rX snake* cell
	cell -q run snake.cell
	cell jobs run snake/Sleep '{"n": 3600}'
	until_so 60 sleeps 1
	cell -q retire snake
	until_so 60 sleeps 2
	[ "$(counted Sleep .failures)" = 0 ]
	cell jobs cancel --all snake/Sleep
}

@test "a deploy costs no attempt, also if the instance is on another node" {
	replicas_start 1 2 "deployers = node1-$$"
	shop_with 'drain-timeout = 100ms\n[serves]\nremote = */*'
	mesh_on 1 cell -q deploy ./shop --node "node1-$$" --separate-tables
	mesh_on 1 begins mill 1 thread
	mesh_on 1 cell -q deploy ./shop --node "node2-$$" --separate-tables
	until_so 60 prints grind mesh_on 2 diary 1
	mesh_on 2 switch open
	echo '; the next version' >>shop/shop.cell
	mesh_on 1 cell -q deploy ./shop --node "node2-$$" --separate-tables
	mesh_on 1 ends_well mill 1
}
