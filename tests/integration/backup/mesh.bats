#!/usr/bin/env bats
# A mesh is backed up under load, and comes back on new servers.

load mesh
load "$CELL_TOP/tests/lib/replicas"

setup_file() { shop_build; }
setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	servers_new 1 2 3
	shop_deploy
}
teardown() { mesh_stop; }

# order I: place orders at node I until it is enough, and note those that were acknowledged
order() {
	local id=$(($1 * 100000)) url
	url=$(cell http address)
	until [ -e enough ]; do
		curl -fs --noproxy '*' -o /dev/null "$url/orders" --json "{\"id\": $((++id))}"
		echo $id >>acknowledged
	done
}
has_orders() { [ "$(wc -l <acknowledged)" -ge "$1" ]; }
token_of() { web "$1" /tokens --json "{\"text\": \"$2\"}" | jq -er .text; }
name_at() { web "$1" /me -H "Authorization: Bearer $2" | jq -er .text; }

@test "each acknowledged order is billed once, and secrets, tokens and local state are back" {
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/vault.c" vault -DALL
	for i in 1 2 3; do
		until_so 30 web $i /key
		mesh_on $i ./vault 2>/dev/null
		db_on $i -q put memo id=$i
		install -D <(echo "of $i") "${home[i]}/state/notes/note"
	done
	db_on 1 -q put card id=1 pin=encrypted
	db_on 1 -q put post id=1 likes=5 pin=rumour
	ada=$(token_of 1 ada)
	touch acknowledged
	for i in 1 2 3; do
		mesh_begin $i order $i
		buyers+=("$begun")
	done
	until_so 60 has_orders 30
	cp acknowledged before
	mesh_on 2 cell -q backup --mesh mesh.tar
	bob=$(token_of 1 bob)
	until_so 60 has_orders $(($(wc -l <acknowledged) + 10))
	touch enough
	mesh_await "${buyers[@]}"
	until_so 60 books_agree
	servers_lose 1 2 3

	servers_new 4 5 6
	mesh_on 6 cell -q restore mesh.tar
	for i in 4 5 6; do
		[ "$(<"${home[i]}/state/notes/note")" = "of $((i - 3))" ]
		[ "$(db_on $i scan memo --json | jq -r .id)" = $((i - 3)) ]
		[ "$(db_on $i get card 1 --json | jq -r .pin)" = encrypted ]
		until_so 30 db_on $i get post 1
		[ "$(web $i /key | jq -r .text)" = sesame ]
		[ "$(name_at $i "$ada")" = ada ]
		run -22 web $i /me -H "Authorization: Bearer $bob"
	done
	[ -z "$(comm -23 <(sort before) <(column purchase id | sort))" ]
	web 5 /orders --json '{"id": 1}'
	until_so 60 books_agree
	until_so 60 all_healthy
	run -7 cell restore mesh.tar
	[[ $output == *"has the deployment shop already"* ]]
}

# restore_kill CONDITION...: begin a restore, and kill it when that holds
restore_kill() {
	mesh_begin 4 cell -q restore mesh.tar
	for _ in {1..6000}; do
		if "$@"; then break; fi
		sleep 0.01
	done
	kill -9 "$begun"
	if mesh_await "$begun"; then return 1; fi
}
is_shut() {
	local i
	for i in 4 5 6; do
		[ "$(mesh_on $i cell disable --json | jq '.disabled | index("http") != null')" = true ] || return
		[[ $(mesh_on $i cell health) == *"a restore is not finished"* ]] || return
	done
}

@test "a restore that is killed leaves the doors shut, and can be run again" {
	until_so 30 web 1 /key
	for id in {1..20}; do
		web 1 /orders --json "{\"id\": $id}"
	done
	cell -q backup --mesh mesh.tar
	servers_lose 1 2 3
	servers_new 4 5 6

	# While the tables move into the cluster, and then while the programs start.
	restore_kill test -e "${home[4]}/state/celldb/alone"
	is_shut
	run -1 cell backup --mesh half.tar
	mesh_kill 5
	mesh_again 5
	servers_at 4
	for i in 4 5 6; do
		until_so 30 servers_vote $i 3
	done
	is_shut
	restore_kill grep -qs is_whole "${home[6]}/state/backup.shipped/restoring"
	is_shut

	cell -q restore mesh.tar
	[ "$(column purchase id)" = "$(seq 20)" ]
	web 5 /orders --json '{"id": 21}'
	until_so 60 books_agree
	until_so 60 all_healthy
}
