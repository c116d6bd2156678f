#!/usr/bin/env bats
# Rows that move between nodes: by `cell db replicate`, and from a lone node into its cluster.

load "$CELL_TOP/tests/lib/replicas"

RAFT='s/db::table]]/db::table(replicate = "raft")]]/'
SHARDED='s/table]] account/table(replicate = "sharded", key = number)]] account/
	s/table]] deposit/table(replicate = "sharded", key = account)]] deposit/'
GOSSIP='s/db::table]]/db::table(replicate = "gossip")]]/; s/, db::ref("account")//
	s/int64_t balance/[[db::merge(sum)]] &/'

teardown() { replicas_stop; }

# build PROGRAM [SED [SOURCE]]: the bank, with its attributes changed
build() {
	sed "${2:-}" "$CELL_TOP/tests/integration/celldb/move/${3:-bank}.c" >"${3:-bank}.c"
	replicas_build "${3:-bank}.c" "$1"
}

# obey I TEXT [WORD]: on node I, run the first command that TEXT advises and that has WORD
obey() {
	local command
	command=$(grep -om1 "cell db replicate\( [^\"]*\)\?${3:-}" <<<"${2//cell db replicate:/}")
	mesh_on "$1" sh -c "$command"
}

# troubled I TEXT: the health of node I says TEXT
troubled() { [[ $(mesh_on "$1" cell health --json 2>&1) == *"$2"* ]]; }
untroubled() { ! troubled "$1" 'cell db replicate'; }

# opens I PROGRAM FIRST N: it makes the accounts and N deposits on node I
opens() {
	mesh_on "$1" "./$2" open
	mesh_on "$1" "./$2" pay "$3" "$4" >/dev/null
}

# alone I: node I runs celldb, and has no mesh
alone() {
	mesh_up "$1" "replicas = *"
	mesh_on "$1" cell -q run celldb
}

@test "one node's rows become the mesh's, and those of the others are kept for their owners" {
	replicas_start 3 3 "deployers = node1-$$"
	build local
	build raft "$RAFT"
	opens 1 local 1 5
	opens 2 local 101 20
	opens 3 local 201 3
	run -5 db_on 3 replicate account --to raft --from "${name[2]}"
	[[ $output == *"deployers ="* ]]

	# Node 2 may not move the tables of the others.
	run -0 db_on 1 replicate account --to raft --from "${name[2]}"
	warned=$output
	[[ $warned == *"warning: ${name[1]} may still use its own rows of account"* ]]
	[ "$(mesh_on 2 ./raft say)" = '20 20' ]
	run -1 mesh_on 2 ./local say
	[[ $output == *"is raft, not local"* ]]
	until_so 30 troubled 1 "'account' is local here, but raft on other nodes"
	[ "$(mesh_on 1 ./local say)" = '5 5' ]
	run -0 obey 1 "$(mesh_on 1 cell health --json)"
	[[ $output == *"keeps its 5 rows of deposit in aside/local."* ]]
	[ "$(mesh_on 1 ./raft say)" = '20 20' ]
	run -1 mesh_on 1 ./local say

	until_so 30 troubled 3 "'account' is local here"
	obey 3 "$(grep "${name[3]} may still" <<<"$warned")"
	until_so 30 troubled 3 'rows that no program uses lie in aside/local.'
	advice=$(obey 3 "$(mesh_on 3 cell health --json)" 2>&1)
	[[ $(obey 3 "$advice" --show) == *balance* ]]
	run -7 obey 3 "$advice" --add
	[[ $output == *"account: 0 added, 8 in conflict: number 0 has another balance"* ]]
	[ "$(mesh_on 3 ./raft say)" = '20 20' ]
	obey 3 "$advice" --drop
	until_so 30 untroubled 3

	# Once the accounts agree, the deposits can be added.
	folder=$(db_on 1 replicate --json | jq -r '.tables[0].place')
	db_on 1 replicate account --from "$folder" --show --json | db_on 1 put account
	run -0 db_on 1 replicate --from "$folder" --add
	[[ $output == *"deposit: 5 rows added"* ]]
	[ "$(mesh_on 2 ./raft say)" = '5 25' ]
	until_so 30 untroubled 1
}

@test "a table that leaves the cluster for one node does not come back empty" {
	replicas_start 3 4
	build raft "$RAFT"
	build local
	opens 1 raft 1 9
	run -1 mesh_on 4 ./local say
	obey 4 "$output"
	[ "$(mesh_on 4 ./local say)" = '9 9' ]
	run -1 mesh_on 1 ./raft say
	[[ $output == *"has moved from raft to local on ${name[4]}"* ]]
	obey 1 "$output"
	db_on 1 replicate deposit --to raft --force
	[ "$(mesh_on 1 ./raft say)" = '0 0' ]
}

@test "a move to gossip takes the merges of the program, and overwrites no other node's rows" {
	replicas_start 0 3 "deployers = node1-$$"
	build local
	build gossip "$GOSSIP"
	opens 1 local 1 9
	opens 2 local 101 2
	opens 3 local 201 3
	mesh_on 3 cell -q disable celldb
	run -1 mesh_on 1 ./gossip say
	run -0 db_on 2 replicate deposit --from "${name[1]}"
	[[ $output == *"${name[3]} may still use"* && $output != *"${name[2]} may still use"* ]]
	until_so 30 troubled 2 'aside/local.'
	# Node 3 has not heard of it, until the new program comes.
	mesh_on 3 cell -q enable celldb
	mesh_on 3 cell -q run celldb
	for i in 1 2 3; do
		until_so 30 prints '9 9' mesh_on $i ./gossip say
	done
	until_so 30 troubled 3 'aside/local.'
	run -1 mesh_on 2 ./local say
}

@test "a lone node's rows move into a cluster that has another number of shards" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	mesh_up 1 "replicas = *"
	alone 2
	alone 3
	build sharded "$SHARDED"
	build staff "$RAFT" staff
	build staff2 "$RAFT; s/char \*word;/& [[db::default(1)]] int32_t more;/; s/\"new\"/\"newer\"/" staff
	db_on 2 shards 5
	opens 2 sharded 1 40
	[ "$(mesh_on 2 ./staff)" -eq 1 ]
	db_on 2 put person id=1 name=Ada word=hush
	db_on 2 delete person "$(mesh_on 2 ./staff2)"
	db_on 3 shards 2
	opens 3 sharded 101 2
	for i in 2 3; do
		mesh_on $i cell -q retire celldb
		mesh_join $i
	done
	mesh_wait 3
	consensus_start 1
	mesh_on 1 cell -q run celldb
	db_on 1 shards 3

	mesh_on 2 cell -q run celldb
	[ "$(mesh_on 2 ./sharded say)" = '40 40' ]
	[ "$(db_on 1 shards --json | jq .count)" -eq 3 ]
	[ "$(mesh_on 1 ./sharded say)" = '40 40' ]
	[ "$(db_on 1 get person 1 --json | jq -r .word)" = hush ]
	# The older program still works, and gets no number twice.
	[ "$(mesh_on 2 ./staff)" -gt 2 ]
	[ ! -e "${home[2]}/state/celldb/alone" ]
	until_so 30 untroubled 2

	# Node 3 comes second.
	mesh_on 3 cell -q run celldb
	[ "$(mesh_on 3 ./sharded say)" = '40 40' ]
	until_so 30 troubled 3 'lie in aside/sharded.'
	[ "$(db_on 3 replicate --json | jq -c '.tables | map([.name, .rows])')" = '[["account",8],["deposit",2]]' ]
}

@test "a node that founds a cluster loses no write of its programs" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	alone 1
	build raft "$RAFT"
	replicas_build "$BATS_TEST_DIRNAME/replicas/shards/ledger.c"
	db_on 1 -q shards 3
	mesh_on 1 ./raft open
	mesh_on 1 ./ledger open 50
	mesh_on 1 ./raft pay 1 1000000 >paid 3>&- &
	payer=$!
	mesh_begin 1 sh -c 'until [ -e stop ]; do ./ledger transfer 50 stop; done'
	until_so 30 test -s paid
	consensus_start 1
	until_so 30 test ! -e "${home[1]}/state/celldb/alone"
	until_so 30 grep -qx $(($(wc -l <paid) + 20)) paid
	touch stop
	wait $payer
	wait "$begun" || true
	[ "$(mesh_on 1 ./ledger audit)" = '50 5000' ]
	n=$(wc -l <paid)
	[ "$(mesh_on 1 ./raft say)" = "$n $n" ]
	until_so 30 untroubled 1
}

@test "a cluster that is founded before its nodes trust each other gets all rows later" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	mesh_up 1
	mesh_on 1 cell -q run celldb
	build staff "$RAFT" staff
	mesh_on 1 ./staff
	for i in 2 3; do
		mesh_up $i
		mesh_join $i
	done
	until_so 30 troubled 1 'need a consensus cluster'
	consensus_start 3
	# If node 1 leads the log, the key of the encrypted column reaches no other copy.
	# Else the rows do not reach the leader.
	moving_fails() {
		local leader
		leader=$(consensus_on 1 logs --json | jq -r '.logs[] | select(.name == "raft").leader')
		if [ "$leader" = "${name[1]}" ]; then
			mesh_on 1 cell logs celldb | grep -q move_undone
		else
			troubled 1 "rows into the cluster: ${name[1]} shares no tables with $leader;"
		fi
	}
	until_so 60 moving_fails
	[[ $(db_on 1 replicas 2>&1) == *"holds database raft: it and this node must list each other"* ]]
	mesh_replicas 1 2 3
	mesh_replicas 2 1 3
	mesh_replicas 3 1 2
	has_person() { [ "$(db_on 1 count person 2>/dev/null)" = 1 ]; }
	until_so 60 has_person
	[ -z "$(ls "${home[1]}/state/celldb/aside" 2>/dev/null)" ]
}

@test "a copy whose cluster is gone is a source of rows, and an old copy is no trouble" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	mesh_up 1 "replicas = *"
	# A celldb that has started earlier notices the cluster only after a while.
	consensus_start 1
	mesh_on 1 cell -q run celldb
	build staff "$RAFT" staff
	mesh_on 1 ./staff
	db_on 1 put person id=1 name=Ada word=hush
	state=${home[1]}/state
	mesh_on 1 cell -q retire celldb
	mkdir "$state/celldb/aside"
	cp -a "$state/celldb/raft" "$state/celldb/aside/raft.1"
	chown --reference="$state/celldb" "$state/celldb/aside"
	mesh_on 1 cell -q run celldb
	db_on 1 put person id="$(mesh_on 1 ./staff)" name=Bob word=mum
	run -0 db_on 1 replicate
	[[ $output == *"aside/raft.1 is an old copy"* ]]
	untroubled 1

	mesh_on 1 cell -q retire celldb
	mesh_on 1 cell -q retire consensus
	rm -r "$state/consensus"
	consensus_start 1
	mesh_on 1 cell -q run celldb
	run -3 db_on 1 count person
	until_so 30 troubled 1 'lie in aside/raft.1 and elsewhere'
	db_on 1 replicate --from "$(db_on 1 replicate --json | jq -r '.tables[-1].place')"
	[ "$(db_on 1 scan person --json | jq -sc 'map(.word)')" = '["hush","mum"]' ]
	db_on 1 replicate --from aside/raft.1 --add
	until_so 30 untroubled 1
	[ "$(db_on 1 count person)" -eq 2 ]
}

@test "a backup that is restored on one node comes into the new cluster" {
	replicas_start 3 3
	mesh_up 4
	mesh_on 4 cell -q run celldb
	replicas_build "$BATS_TEST_DIRNAME/replicas/vault.c" vault -DALL
	db_on 4 -q shards 3
	mesh_on 4 ./vault
	db_on 4 put card id=1 pin=opensesame
	seq 30 | sed 's/.*/{"id": &, "coins": 10, "pin": "box&"}/' | db_on 4 put box
	db_on 4 backup all.backup --keys all.keys
	mesh_on 2 cell -q retire celldb
	rm -r "${home[2]}/state/celldb"
	db_on 2 restore all.backup --keys all.keys
	mesh_on 2 cell -q run celldb
	until_so 30 test ! -e "${home[2]}/state/celldb/alone"
	[ "$(db_on 3 get card 1 --json | jq -r .pin)" = opensesame ]
	db_on 1 scan box --json | diff - <(db_on 4 scan box --json)
	[ "$(db_on 1 shards --json | jq .count)" -eq 3 ]
	db_on 1 verify
}

# balance_is I N: the sum of the renamed accounts on node I
balance_is() { [ "$(db_on "$1" scan till/account --json | jq -s 'map(.balance // 0 | tonumber) | add')" = "$2" ]; }

@test "a renamed gossip table counts its sums once, on all nodes" {
	replicas_start 3 3
	build gossip "$GOSSIP"
	opens 2 gossip 1 5
	for node in 1 3; do until_so 60 prints '5 5' mesh_on $node ./gossip say; done
	run -0 db_on 1 rename bank till
	advice=$(grep -o "cell db drop.*" <<<"$output")
	for node in 2 3; do until_so 60 balance_is $node 5; done
	for node in 2 3; do
		mesh_on $node sh -ec "$advice"
		run -3 db_on $node count bank/account
		db_on $node -q put till/account number=10$node balance=100
	done
	for node in 1 2 3; do until_so 60 balance_is $node 205; done
}
