#!/usr/bin/env bats
# A server starts from an older copy of its state, and forms a majority with one that lags.

load "$CELL_TOP/tests/integration/celldb/replicas/teller"

teardown() { replicas_stop; }

node_again() {
	mesh_again "$1"
	until_so 30 replicas_runs "$1" celldb
}

stands_aside() {
	run mesh_on 2 cell health
	[[ $status -ne 0 && $output == *"older copy of its state"*"cell consensus reset --force"* ]]
}

# drop_aside I: the rows of the other history
drop_aside() {
	until_so 30 compgen -G "${home[$1]}/state/celldb/aside/raft.*"
	db_on "$1" replicate --from "aside/$(ls "${home[$1]}/state/celldb/aside")" --drop
}

# Only node 2 has the deposits of acked-2. Nodes 1 and 3 have gone on with those of acked-1.
setup() {
	teller_start 3 "observers = *"
	mesh_down 1
	cp -a --sparse=always "${home[1]}/state" older
	node_again 1
	consensus_wait 3
	mesh_down 3
	deposits_begin 2
	deposits_await 20 2
	deposits_end
	mesh_down 1
	mesh_down 2
	rm -r "${home[1]}/state"
	mv older "${home[1]}/state"
	node_again 1
	node_again 3
	deposits_begin 1
	deposits_end
	node_again 2
	until_so 30 stands_aside
	grep event=contradicted "${home[2]}/state/log/consensus.log"
	until_so 30 eval 'mesh_on 1 cell health gateway | grep -q older-state'
	mesh_on 1 cell gateway dismiss older-state
}

@test "a member whose commits the cluster has lost stands aside, until a reset accepts that" {
	until_so 30 eval '! mesh_on 1 cell -q health --mesh'
	mesh_down 2
	node_again 2
	until_so 30 stands_aside
	[ "$(grep -c event=contradicted "${home[2]}/state/log/consensus.log")" -eq 1 ]

	consensus_on 2 reset --force
	consensus_wait 3
	rm acked-2
	books_hold 1 2 3
	drop_aside 2
	until_so 60 mesh_on 1 cell -q health --mesh
}

@test "a recovery on that member brings the lost commits back" {
	consensus_on 2 recover --force
	for i in 1 3; do
		consensus_on "$i" reset --force
	done
	consensus_wait 3
	rm acked-1
	books_hold 1 2 3
	drop_aside 1
	drop_aside 3
	until_so 60 mesh_on 1 cell -q health --mesh
}
