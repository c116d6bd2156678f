#!/usr/bin/env bats
# A deploy leaves no message and no event on one node by accident.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/deploy"

setup() {
	skip_if_sanitized
	replicas_start 2 2 "deployers = node1-$$" "observers = *"
	shop_at 1
}
teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || for n in 1 2; do mesh_on $n report; done
	mesh_stop
}

report() { cell health || true; cell stream topics || true; cell stream lag || true; }

# program NAME <SOURCE: a cell in the folder of that name. $lines go on after [uses].
# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
program() (
	project_enter "$BATS_TEST_TMPDIR/$1" "$1"
	printf '%s\n' '[deploy]' 'wait = 10ms' '[uses]' "${lines[@]}" >"$1.cell"
	{ printf '#include <cell/cell.h>\n[[cell::service("%s")]];\n' "$1"; cat; } >"$1.c"
	cellc --start $flags -o "$1" "$1.c" $main $libs
)

shop_build() {
	lines=('stream = app macro' '[serves]' 'remote = */*')
	program shop <<-C
		struct [[cell::message, stream::topic("orders" ${1:-})]] placed { uint64_t id; };
		[[cell::handler]] static int place(struct cell_call *call, const struct placed *in)
		{
			return placed_publish(call, in);
		}
	C
}

billing_build() {
	lines=({stream,celldb}' = app macro')
	program billing <<-C
		struct [[cell::message]] placed { uint64_t id; };
		struct [[db::table${1:-}]] billed { [[db::key]] uint64_t id; };
		[[stream::subscribe("orders"), db::atomic]]
		static int bill(struct cell_call *call, const struct placed *in)
		{
			return billed_put(call, &(struct billed){ in->id });
		}
	C
}

# place FIRST LAST: orders, on both nodes in turn
place() {
	local id
	for id in $(seq "$1" "$2"); do
		cell call "shop@${name[id % 2 + 1]}" place "{\"id\": $id}" >/dev/null
	done
}
# obey: run the command that $output advises
obey() { sh -c "$(grep -o -m1 'cell stream replicate.*' <<<"$output")"; }

@test "a deploy that would split a topic is refused, and its advice works" {
	shop_build
	billing_build
	run -1 cell deploy ./shop --instances 2
	[[ $output == *"each node has its own topic orders"*"nothing was changed"* ]]
	cell deploy ./shop --node "${name[2]}"
	run -1 cell deploy ./billing --node "${name[1]}"
	[[ $output == *"shop publishes on ${name[2]}"* ]]
	cell call shop place '{"id": 1}'

	obey
	run -0 cell deploy ./billing --node "${name[1]}"
	[[ $output != *topic* ]]
	run -0 cell deploy ./shop --node '' --instances 2
	[[ $output != *warning* ]]
	place 2 10
	until_so 60 prints 10 cell db count billed
	until_so 60 cell health --mesh
}

@test "--separate-tables and scaling only warn, and health names what stays behind" {
	shop_build
	billing_build
	cell deploy ./shop
	run -0 cell scale shop 2
	[[ $output == *"warning: each node has its own topic orders"* ]]
	run -0 cell restart shop
	[[ $output == *"warning: each node has its own topic orders"* ]]
	run -1 cell deploy ./billing --node "${name[1]}"
	run -0 cell deploy ./billing --node "${name[1]}" --separate-tables
	[[ $output == *"warning: each node has its own rows"*"warning: each node has its own topic"* ]]
	place 1 10
	until_so 60 prints 5 cell db count billed
	is_told() { output=$(cell health stream --json | jq -r '.. | strings'); [[ $output == *"the 5 messages on ${name[2]}"* ]]; }
	until_so 60 is_told
	obey
	until_so 60 prints 10 cell db count billed
}

@test "one replicated table of an application replicates its new topics" {
	shop_build
	billing_build
	printf '%s\n' '[app]' 'cells = shop billing' >shop.app
	run -1 cell deploy
	[[ $output == *"shop and billing may run apart"* ]]

	billing_build '(replicate = "raft")'
	printf '%s\n' 'instances = 2' 'instances.billing = 1' >>shop.app
	cell deploy --plan
	[ "$(cell stream topics orders --json | jq -r '.topics[0].log')" = embedded ]
	run -0 cell deploy
	[[ $output != *warning* ]]
	place 1 10
	until_so 60 prints 10 cell db count billed
	until_so 60 cell health --mesh
}

@test "a subscriber that serves all nodes gets the messages of each" {
	shop_build
	billing_build
	printf '%s\n' '[serves]' 'remote = */*' >>billing/billing.cell
	cell deploy ./billing --node "${name[1]}"
	run -0 cell deploy ./shop --node "${name[2]}"
	[[ $output != *warning* ]]
	place 1 1
	until_so 60 prints 1 cell db count billed
}

@test "health tells how to reach a subscriber that has left a node" {
	shop_build
	billing_build
	cell deploy ./billing --instances 2 --separate-tables
	cell deploy ./shop --instances 2 --separate-tables
	place 1 2
	cell deploy ./billing --instances 1 --node "${name[1]}" --separate-tables
	place 3 6
	is_told() { output=$(mesh_on 2 cell health stream --json | jq -r '.. | strings'); [[ $output == *"stream replicate"* ]]; }
	until_so 60 is_told
	obey
	until_so 60 cell -q db get billed 5
}

@test "a program of an earlier release deploys with a warning" {
	shop_build
	objcopy --rename-section cell_declared=unknown shop/shop
	run -0 cell deploy ./shop --instances 2
	[[ $output == *"warning: each node has its own topic orders"* ]]
}

@test "a local topic is no accident" {
	shop_build ', replicate = "local"'
	billing_build '(replicate = "raft")'
	run -0 cell deploy ./shop --instances 2
	[[ $output != *warning* ]]
	cell deploy ./billing --node "${name[1]}"
	place 1 4
	until_so 60 prints 2 cell db count billed
	[ "$(cell stream topics orders --json | jq -r '.topics[0].log')" = embedded ]
}

@test "local events are not spread, also beside a gossip table" {
	bank_build() {
		lines=({stream,celldb}' = app macro' 'events = macro' '[serves]' 'remote = */*')
		program bank <<-C
			#include <cell/events.h>
			$1
			struct [[cell::message]] paid { int64_t cents; };
			struct [[events::aggregate$2]] account { int64_t balance; };
			[[events::apply]] static void on_paid(struct account *a, const struct paid *e) { a->balance += e->cents; }
			[[cell::handler]] static int pay(struct cell_call *call, const struct paid *in) { return account_emit_paid(call, 1, in); }
		C
	}
	bank_build 'struct [[db::table(replicate = "gossip")]] visit { [[db::key]] uint64_t id; };' ''
	run -1 cell deploy ./bank --instances 2
	[[ $output == *'an aggregate: database = "raft"'* ]]
	bank_build '' '(database = "raft")'
	cell deploy ./bank --instances 2
	for n in 1 2; do cell call "bank@${name[n]}" pay '{"cents": 5}'; done
	[ "$(cell events at bank/account 1 | jq -r .state.balance)" = 10 ]
}
