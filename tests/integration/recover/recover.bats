#!/usr/bin/env bats
# Two of three servers are lost: cell-recover(1).
# shellcheck disable=SC2154 # the libraries set them

load store
load ../alert/webhook
load ../security/keys

setup_file() { store_build; }
setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	webhook_stop
	mesh_stop
}

states() { mesh_on "$1" cell gateway trust --all --json | jq -r '[.[].state] | join(" ")'; }
is_given_up() { [[ $(mesh_on "$1" cell health) == *'has given this server up'*'invite it again'* ]]; }
setting_is_at() { grep -q 'hashers = 3' "${home[$1]}"/state/auth*/auth.conf; }

# answer TEXT: run the command on a terminal
answer() {
	python3 - "$1" <<-'PY'
		import os, pty, sys
		pid, terminal = pty.fork()
		if not pid:
		    os.execvp("cell", ["cell", "recover"])
		said = b""
		while b"(yes/no)" not in said:
		    said += os.read(terminal, 4096)
		os.write(terminal, sys.argv[1].encode() + b"\n")
		print(said.decode())
		sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
	PY
}

@test "the last server serves all kinds of state again, and takes new servers" {
	store_start
	until_so 30 order 1 1
	until_so 60 orders_are 1
	cell -q blob put store/notes old <<<kept
	ada=$(sealer seal shop/customer:7 Ada)
	until_so 30 copies_are 1 3
	token=$(text_at 2 /tokens --json '{"text": "ada"}')

	run -1 cell recover --yes --force
	[[ $output == *'a majority still answers'* ]]
	mesh_kill 3
	run -1 cell recover --yes
	[[ $output == *"(2 of 3)"*"cell gateway trust remove ${name[3]}"* ]]
	mesh_kill 2
	until_so 30 eval "cell health | grep -q 'cell recover'"
	run -2 cell recover </dev/null
	[[ $output == *"${name[2]}, ${name[3]}"*'may be lost'*'local tables'*'add --yes'* ]]
	run -1 answer no
	[ "$(states 1)" = 'member member member' ]
	run -0 answer yes
	[ "$(states 1)" = 'member removed removed' ]

	until_so 90 order 1 2
	until_so 90 orders_are '1 2'
	[ "$(cell blob get store/notes old)" = kept ]
	cell -q blob put store/notes new <<<added
	until_so 30 opens "$ada" Ada
	bob=$(sealer seal shop/customer:8 Bob)
	cell -q secret set motto <<<coffee
	until_so 30 prints coffee text_at 1 /motto
	web 1 /me -H "Authorization: Bearer $token"
	printf '[auth]\nhashers = 3\n' >"$(echo "${home[1]}"/state/auth*)/auth.conf"
	cell -q nucleus share auth
	until_so 90 cell health --mesh

	for i in 4 5; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 4 3
	until_so 60 copies_are 4 3
	until_so 60 setting_is_at 5
	until_so 90 prints coffee text_at 5 /motto
	until_so 90 mesh_on 4 cell health --mesh
	mesh_on 1 cell -q backup --mesh mesh.tar
	until_so 90 mesh_on 4 cell health --mesh --redundancy
	mesh_kill 1
	servers_at 4
	until_so 90 order 5 3
	until_so 90 orders_are '1 2 3'
	[ "$(cell blob get store/notes new)" = added ]
	opens "$bob" Bob
}

@test "lost servers that return together are refused, and stop each other" {
	servers_new 1 2 3
	mesh_up 4
	mesh_join 4
	mesh_wait 4
	servers_at 1
	cell consensus put mode old
	mesh_kill 2 3
	[ "$(cell -q recover --yes --json | jq '.removed | length')" = 2 ]
	cell consensus put mode new
	until_so 30 prints 'linked removed removed member' states 4

	# An open invitation lets strangers come closer.
	line=$(cell -q gateway invite --server)
	mesh_again 2
	mesh_again 3
	for i in 2 3; do
		until_so 30 is_given_up $i
		run ! mesh_on $i cell consensus put mode stale
		run -1 mesh_on $i cell recover --yes --force
		[[ $output == *'was removed from its mesh'* ]]
	done
	run ! mesh_on 2 sh -c "$line"
	[[ $output == *'move its state directory away'* ]]
	[ "$(mesh_on 1 cell consensus get mode)" = new ]

	# They remember it without the survivor.
	mesh_down 1
	mesh_down 3
	mesh_again 3
	is_given_up 3
	mesh_again 1
	until_so 30 servers_vote 1 1

	mesh_down 2
	mv "${home[2]}/state" "${home[2]}/state.lost"
	mesh_again 2
	servers_join 2
	until_so 60 servers_vote 2 2
	[ "$(mesh_on 2 cell consensus get mode)" = new ]
	until_so 30 mesh_on 2 cell health
}

@test "lost servers that reach no survivor say so, alert, and stop when it answers" {
	local doubt
	servers_new 1 2 3
	doubt="${name[1]} has not answered since this server started. If \`cell recover\` ran there"
	webhook_start
	cell alert after 2s
	cell alert add "$hook_url/ops"
	mesh_kill 2 3
	run -0 cell -q recover --yes
	[[ $output == *'keep '*"${name[2]}, ${name[3]} off"*'move its state directory away'* ]]
	mesh_down 1
	mesh_again 2
	mesh_again 3
	until_so 60 mesh_on 2 cell consensus put mode stale
	for i in 2 3; do
		[[ $(mesh_on $i cell health 2>&1) == *"$doubt"* ]]
		[[ $(mesh_on $i cell health --json | jq -r '.unchecked[]') == *"$doubt"* ]]
		run -8 mesh_on $i cell health --mesh
		[[ $output == *"$doubt"* ]]
		run -8 mesh_on $i cell health --mesh --redundancy
	done
	until_so 120 prints firing told "node/${name[1]}"
	jq -r '.faults[].remedy' "$hooks/ops" | grep -F "$doubt"

	mesh_again 1
	for i in 2 3; do
		until_so 60 is_given_up $i
	done
}

@test "a member that is no server tells lost servers, too" {
	servers_new 1 2 3
	mesh_up 4
	mesh_join 4
	mesh_wait 4
	servers_at 1
	# A server can ask only the members whose addresses it has stored.
	for i in 2 3; do
		until_so 30 grep -q "^${name[4]} member .* ${ip[4]}:" "${home[i]}/state/gateway/members"
	done
	mesh_kill 2 3
	cell -q recover --yes
	until_so 30 prints 'linked removed removed member' states 4
	mesh_down 1
	mesh_again 2
	mesh_again 3
	for i in 2 3; do
		until_so 30 is_given_up $i
		run ! mesh_on $i cell consensus put mode stale
	done
}

@test "a dead server is doubted only after a start, and that fails no health" {
	servers_new 1 2 3
	mesh_kill 3
	until_so 30 eval "cell health 2>&1 | grep -q 'not healthy'"
	[[ $(cell health 2>&1) != *'has not answered since'* ]]
	mesh_kill 1 2
	mesh_again 2
	mesh_again 1
	until_so 60 cell consensus put mode on
	run cell health --json
	jq -e '.healthy == all(.instances[]; .healthy) and any(.unchecked[]; test("cell recover"))' <<<"$output"
	run -0 cell gateway trust remove --force "${name[3]}"
	[[ $output == *"warning: ${name[3]} has not answered since this server started"* ]]
}

@test "a recovery that is killed is finished by the next" {
	servers_new 1 2 3
	cell consensus put mode old
	mesh_kill 2 3
	cell -q gateway trust block --force "${name[3]}"
	mesh_begin 1 cell -q recover --yes
	for _ in {1..20000}; do
		[ ! -e "${home[1]}/state/consensus/order" ] || break
		until_pause 1000
	done
	kill -9 "$begun" || true
	mesh_await "$begun" || true
	cell -q recover --yes
	[ "$(states 1)" = 'member removed removed' ]
	cell -q recover </dev/null
	[ "$(cell consensus get mode)" = old ]
	until_so 30 cell health --mesh
}

@test "so is one that has only made the new cluster" {
	servers_new 1 2
	mesh_kill 2
	until_so 30 cell -q consensus recover --force
	cell -q recover --yes
	[ "$(states 1)" = 'member removed' ]
	until_so 30 cell health --mesh
}

@test "two of five go on together" {
	servers_new 1 2 3 4 5
	cell consensus put mode old
	until_so 30 prints old mesh_on 2 cell consensus get --stale mode
	mesh_kill 3 4 5
	run -0 cell recover --yes --force
	[[ $output == *"${name[2]} has survived, too; run there: cell recover"* ]]
	until_so 30 prints 'linked member removed removed removed' states 2
	until_so 30 mesh_on 2 cell -q recover --yes
	until_so 60 servers_vote 2 2
	[ "$(mesh_on 2 cell consensus get mode)" = old ]
	until_so 30 cell health --mesh
}
