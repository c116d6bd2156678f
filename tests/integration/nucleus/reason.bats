#!/usr/bin/env bats
# The directory has little room for the reason of an instance.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/compile"

teardown() { mesh_stop; }

has_reason() { cell discover | grep -q 'front .*provisioning'; }

# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
@test "a long reason keeps the advice at its end" {
	compile_setup
	mesh_up 1
	mkdir "$dir/front"
	cd "$dir/front"
	cause='raft and sharded tables need a consensus cluster'
	cause+=' (run: cell deploy consensus --instances 3); if restored, see cell-restore(1)'
	cat >front.c <<-C
		#include <cell/cell.h>
		int main(void)
		{
			struct cell_call *call = cell_open("front");

			return cell_exit(call, cell_refuse(call, CELL_UNAVAILABLE,
				"provisioning 'bucket reçus-à-été' at cell 'blob': $cause"));
		}
	C
	cc $flags -o front front.c $libs
	printf '[cell]\nexec = front\n' >front.cell
	run ! cell run .
	until_so 30 has_reason
	run -0 cell discover
	[[ $output == *"provisioning 'bucket re…"*"$cause"* ]]
}
