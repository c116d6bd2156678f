#!/usr/bin/env bats
# Points on servers: cell-influx(8).
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/backup/mesh"
load story

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	server_stop
	mesh_stop
}

@test "one node grows to three servers, and waiting points outlive their node" {
	mesh_up 1
	point_put load 1
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
	servers_at 2
	until_so 60 prints 1 values_of load
	point_put load 2
	cell influx flush
	[ "$(values_of load)" = '2 1' ]
	until_so 60 cell health --mesh

	servers_at 1
	mesh_on 2 cell nucleus refuse influx
	influxd_start
	influxd_use
	server_stop
	point_put load 3
	mesh_kill 1
	influxd_run
	servers_at 2
	until_so 100 health_says 'cell influx allow'
	cell influx allow
	until_so 60 prints 3 values_of load
}

@test "a restored mesh has its points, and takes new ones" {
	servers_new 1
	point_put load 1
	cell -q backup --mesh mesh.tar
	servers_lose 1
	servers_new 2
	cell influx
	cell -q restore mesh.tar
	point_put load 2
	until_so 60 prints '2 1' values_of load
}

@test "removing an application with --data deletes only its measurements" {
	compile_setup
	servers_new 1
	point_put owners 1
	project_enter "${home[1]}/app/meter" meter
	cat >meter.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("meter")]];
		struct [[cell::message, influx::measurement]] load { double value; };
		[[cell::handler]] static int note(struct cell_call *call, const struct load *in) { return load_write(call, in); }
	C
	cellc --start $flags -o meter meter.c $main $libs
	printf '%s\n' '[cell]' 'exec = meter' '[uses]' 'influx = app' >meter.cell
	cd ..
	printf '%s\n' '[app]' 'cells = meter' >meters.app
	cell -q deploy
	cell call meter note '{"value": 7}'
	until_so 60 prints 7 values_of load
	cell app remove --data meters <<<meters
	[ "$(cell influx --json | jq -r '.measurements[].name')" = owners ]
}
