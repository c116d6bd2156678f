#!/usr/bin/env bats
# Payments on servers: cell-payment(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/backup/mesh"
load till

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	[ -z "${server_pid:-}" ] || kill "$server_pid"
	mesh_stop
}

references() { cell payment list --json | jq -r '.payments[].reference' | xargs; }

@test "a server refuses the ledger until it is asked for, and --data deletes a program's test payments" {
	servers_new 1
	till_build "${home[1]}/app/till"
	cd ..
	printf '%s\n' '[app]' 'cells = till' >market.app
	cell -q deploy
	until_so 60 health_says 'is not set up'
	cell payment ledger other-key
	until_so 60 health_says 'cell payment ledger stripe-key'
	run ! cell health --mesh
	run ! till charge a
	cell payment ledger stripe-key
	until_so 60 cell health payment
	till charge a
	until_so 60 prints succeeded:a:1000 heard
	charges own
	cell app remove --data market <<<market
	[ "$(references)" = own ]
}

@test "the payments of one node grow to three servers, and outlive that node" {
	mesh_up 1
	charges early
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
	servers_at 1
	until_so 60 cell payment ledger stripe-key
	until_so 60 cell health --mesh
	mesh_kill 1
	servers_at 3
	until_so 60 charges late
	charges early
	[ "$(references)" = 'late early' ]
}

remote_override() {
	mkdir -p "$CELL_RUNDIR/payment.cell.d"
	printf '%s\n' '[serves]' 'remote =' "remote = $1" >"$CELL_RUNDIR/payment.cell.d/remote.conf"
}
hold_is_refused() { [[ $(cell payment hold 2>&1) == *"${name[2]} may go on sending; upgrade Cell"* ]]; }

# refunds KEY WHEN
refunds() {
	cell call payment Refund '{"account": "stripe-key", "reference": "a", "amount": 1,
		"key": "'"$1"'", "when": "'"$2"'"}'
}

@test "one of three servers sends a refund, with or without callers" {
	local server=$PWD pids=()
	touch slow
	python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>log 3>&- &
	server_pid=$!
	servers_new 1 2 3
	until_so 60 test -s "$server/port"
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	until_so 60 cell payment stripe stripe-key "http://127.0.0.1:$(<"$server/port")" --cell till --no-search
	for i in 1 2 3; do
		until_so 60 mesh_on $i cell payment allow
		until_so 60 mesh_on $i charges a
	done
	until_so 60 refunds first WHEN_LATER
	until_so 60 prints true payment_of a '.refunded > 0'
	[ "$(grep -c refunds "$server/posts")" = 1 ]
	for i in 1 2 3; do
		until_so 60 mesh_on $i refunds second WHEN_NOW 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	[ "$(grep -c refunds "$server/posts") $(payment_of a .refunded)" = '2 2' ]
}

@test "servers that have never used payment send the refund of a lost one" {
	local server=$PWD
	python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>log 3>&- &
	server_pid=$!
	servers_new 1 2 3
	until_so 60 test -s "$server/port"
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	until_so 60 cell payment stripe stripe-key "http://127.0.0.1:$(<"$server/port")" --cell till --no-search
	until_so 60 charges a
	echo down >"$server/mode"
	until_so 60 refunds first WHEN_LATER
	mesh_kill 1
	echo works >"$server/mode"
	until_so 90 test -s "$server/refunded"
}

@test "one command holds all servers, unless one would ignore it" {
	servers_new 1 2
	# The manifest of an older release admits no other server.
	mesh_on 2 remote_override ''
	until_so 60 hold_is_refused
	mesh_on 2 remote_override '*/payment'
	until_so 60 cell payment hold
	mesh_on 2 cell call payment GetHold '{}' | jq -e .isHeld
	mesh_on 2 cell payment release
}

renews() { method=ChargeOffSession charges "$1" 'customer: "cus_a", off_session: true'; }
position_has() { cell call payment ListPositions '{}' | jq -e ".accounts[0] | $1"; }

@test "an older server stops renewals, and all is compared after its upgrade" {
	local server=$PWD
	touch no-events
	python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>log 3>&- &
	server_pid=$!
	servers_new 1 2
	# Else the second one would see no older node, and end the wait.
	for i in 1 2; do mesh_on $i remote_override ''; done
	until_so 60 hold_is_refused
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	until_so 60 cell payment stripe stripe-key "http://127.0.0.1:$(<"$server/port")" --cell till --no-search
	until_so 60 charges a
	run -4 renews b
	until_so 60 health_says "upgrade Cell there"
	until_so 60 position_has .hasOldNode
	curl -sSf --noproxy '*' "http://127.0.0.1:$(<"$server/port")/set/disputes" \
		-d "payment_intent=$(payment_of a .provider_id)&id=du_a&amount=5&status=won"
	for i in 1 2; do mesh_on $i remote_override '*/payment'; done
	until_so 60 renews b
	cell retire payment
	until_so 60 prints won payment_of a .dispute
}

@test "a hold is refused while a plain member that shares the tables would ignore it" {
	servers_new 1
	mesh_up 2
	mesh_join 2
	remote_override ''
	mesh_wait 2
	servers_at 1
	until_so 60 cell payment hold
	cell payment release
	mesh_replicas 1 2
	mesh_replicas 2 1
	until_so 30 hold_is_refused
	mesh_on 2 remote_override '*/payment'
	until_so 60 cell payment hold
}

@test "a node that works for others refuses the ledger, too" {
	mesh_up 1 'deployers = other'
	mesh_up 2 'replicas = other'
	for i in 1 2; do
		run ! mesh_on $i charges a
		[[ $output == *'cell payment ledger stripe-key'* ]]
	done
}
