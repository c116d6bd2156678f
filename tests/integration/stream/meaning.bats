#!/usr/bin/env bats
# A message keeps its meaning for a subscriber with other types, and after a rename.

load stream
load "$CELL_TOP/tests/lib/clock"

setup() {
	compile_setup
	node_start
}
teardown() {
	node_stop
	clock_stop
}

# program NAME <SOURCE: build that cell
program() {
	project_enter "$dir/$1" "$1"
	printf '%s\n' '[cell]' "exec = $1" '[uses]' 'stream = app macro' >"$1.cell"
	printf '%s\n' '#include <cell/cell.h>' '#include <stdio.h>' "[[cell::service(\"$1\")]];" "$(cat)" >"$1.c"
	cell stream topics >/dev/null 2>&1
	compile "$1"
}

# publisher NAME ENUMERATORS MEMBERS: its method `send` publishes the request
publisher() {
	program "$1" <<-C
		enum state { $2 };
		struct [[cell::message]] part { enum state state; };
		struct [[cell::message, stream::topic("orders")]] placed { $3; };
		[[cell::handler]] static int send(struct cell_call *call, const struct placed *in)
		{
			return placed_publish(call, in);
		}
	C
}

# subscriber ENUMERATORS MEMBERS VALUES: billing notes these numbers of each message
subscriber() {
	program billing <<-C
		enum state { $1 };
		struct [[cell::message]] part { enum state state; };
		struct [[cell::message]] order { $2; };
		[[stream::subscribe("orders", group = "billing")]]
		static int bill(struct cell_call *, const struct order *in)
		{
			const long values[] = { $3 };
			FILE *file = fopen("seen", "a");

			for (size_t i = 0; i < sizeof values / sizeof *values; i++)
				fprintf(file, "%ld,", values[i]);
			fputs("\n", file);
			return fclose(file);
		}
	C
}

start() {
	cell -q retire "$1" 2>/dev/null || true
	cell -q run "$dir/$1/$1.cell"
}
json() { cell call stream publish "{\"messages\": [{\"topic\": \"orders\", \"isJson\": true, \"value\": \"$(base64 -w0 <<<"$1")\"}]}"; }
# reads TEXT: billing has noted this since the last call
reads() {
	until_so 60 prints 0 lag .lag
	diff <(echo "$1") <(seen | xargs)
	rm "$CELL_STATEDIR/billing/seen"
}
replay() { cell stream seek orders billing start; }

@test "enumerators are matched by name, also 0, in lists and in JSON" {
	members='enum state state; struct part part; size_t n_past; const enum state *past'
	values='in->state, in->part.state, in->n_past ? in->past[1] : 9'
	publisher shop 'NEW, PAID, SENT, LOST = 7' "$members"
	subscriber 'STATE_PAID, STATE_OTHER = 2, STATE_NEW = 300' "$members" "$values"
	start shop
	start billing
	for send in "cell call shop send" json; do
		$send '{"state": "PAID", "part": {}, "past": ["PAID", "NEW"]}'
		$send '{"part": {"state": 1}}'
		$send '{"state": "LOST", "part": {}}'
		$send '{"state": "SENT", "part": {}}'
		reads "0,300,300, 300,0,9, 7,300,9,"
	done
	json '{"state": "BACK", "part": {}}'
	until_so 60 health_has "3 dead letters"
	run -0 cell stream dead orders billing
	[[ $output == *"state: the subscriber's enum State lacks SENT; add it"*"lacks BACK"* ]]

	subscriber 'STATE_PAID, STATE_OTHER = 2, STATE_SENT, STATE_BACK, STATE_NEW = 300' "$members" "$values"
	start billing
	cell stream redrive orders billing
	reads "3,300,9, 3,300,9, 4,300,9,"

	# The topic learns of an enumerator that comes without a new member.
	publisher shop 'NEW, PAID, SENT, BACK, LOST = 7' "$members"
	start shop
	cell call shop send '{"state": "BACK"}'
	reads "4,300,9,"
}

@test "a second publisher may not number an enum in another way" {
	publisher shop 'NEW, PAID' 'enum state state'
	publisher kiosk 'PAID, NEW' 'enum state state'
	start shop
	start kiosk
	cell call shop send '{}'
	run ! cell call kiosk send '{}'
	[[ $output == *"its field 'state' has PAID as 1, and this program as 0; write PAID = 1"* ]]
}

@test "a backlog outlasts renames, before and after the subscriber follows them" {
	publisher shop 'NEW, LENT' 'int64_t id, net_amount; enum state state'
	subscriber 'NEW, LENT = 4' 'int64_t net_amount; enum state state' 'in->net_amount, in->state'
	start shop
	start billing
	cell call shop send '{"id": 9, "netAmount": 1, "state": "LENT"}'
	json '{"id": 9, "netAmount": 2, "state": "LENT"}'
	reads "1,4, 2,4,"

	out='NEW, OUT [[cell::renamed(from = "LENT")]]'
	members='[[cell::renamed(from = "net_amount")]] int64_t cents; enum state state'
	publisher shop "$out" "int64_t id; $members"
	start shop
	cell call shop send '{"id": 9, "cents": 3, "state": "OUT"}'
	json '{"id": 9, "cents": 4, "state": "OUT"}'
	reads "3,4, 4,4,"

	subscriber "$out = 4" "$members" 'in->cents, in->state'
	start billing
	cell -q retire stream
	replay
	reads "1,4, 2,4, 3,4, 4,4,"
}

@test "JSON outlasts renames without any publisher, but a dropped member stays dropped" {
	subscriber 'NEW, LENT' 'int64_t amount, fee; struct part part' 'in->amount'
	json '{"amount": 5, "fee": 6, "part": {"state": "LENT"}}'
	# No version has run yet.
	subscriber 'NEW, LENT' '[[cell::renamed(from = "amount")]] int64_t cents; int64_t fee; struct part part' 'in->cents, in->fee'
	start billing
	reads "5,6,"

	sed -i 's/LENT/OUT [[cell::renamed(from = "LENT")]]/; s/cents/price/; s/amount/cents/; s/fee/tip/
		s/message]] order/message, cell::dropped("fee")]] order/; s/in->tip/&, in->part.state/' billing.c
	compile billing
	start billing
	replay
	reads "5,0,1,"
}

@test "a new member does not read the field that has its number" {
	publisher shop NEW 'int64_t id, customer'
	start shop
	cell call shop send '{"id": 1, "customer": 7}'
	publisher shop NEW 'int64_t id, customer, tax'
	subscriber NEW 'int64_t id, tax' 'in->id, in->tax'
	start billing
	reads "1,0,"
}

# stored_start NAME DATE: a new node with that file of tests/formats, before its messages expire
stored_start() {
	node_stop
	clock_start_at "$2"
	node_start
	tar -C "$CELL_STATEDIR" -xzf "$CELL_TOP/tests/formats/$1.tar.gz"
}

# The topic has {"amount": 5, "state": "LENT"}. Its group has also been on NATS.
@test "a stored catalog keeps its former names and logs" {
	stored_start stream-1-renames 2026-12-31
	subscriber 'NEW, OUT' 'int64_t cents; enum state state' 'in->cents, in->state'
	start billing
	replay
	reads "5,1,"
	until_so 30 health_has "its former log nats"
}

# A NATS server had removed messages while the group was away.
@test "a stored catalog keeps a loss that nobody has accepted" {
	stored_start stream-1-may-have-lost 2026-12-31
	run -8 cell run stream
	until_so 30 health_has "perhaps unread ones; to accept that, run: cell stream seek orders.placed billing here"
}

# A restore with --to has brought back two unread messages.
@test "a stored catalog keeps the hold of a restore" {
	stored_start backup-held-group-1 2027-01-05
	run cell run stream
	until_so 30 health_has "repeat them: \`cell stream seek slips filing here\`"
}

# The member b was secret in the first version of the topic notes.
@test "a stored catalog keeps its former secrets" {
	stored_start stream-1-former-secrets 2026-12-31
	[ "$(cell stream tail --json notes | jq -r '.value.b // empty' | xargs)" = '(secret) (secret)' ]
}

# The topic orders has become purchases, and its group billing has become invoicing. Of six
# messages, 1 and 4 wait for a retry, and 2 is a dead letter.
@test "a stored catalog keeps its aliases, and a group its finished messages" {
	stored_start stream-1-aliases 2027-01-03
	program shop <<-'C'
		struct [[cell::message]] sale { int64_t id; };
		[[stream::subscribe("purchases", group = "invoicing")]]
		static int bill(struct cell_call *, const struct sale *) { return 0; }
	C
	start shop
	until_so 60 prints 0 lag .lag
	[ "$(lag '"\(.topic) \(.group) \(.delivered) \(.dead)"')" = "purchases invoicing 2 1" ]
	[ "$(cell stream dead orders billing --json | jq -r .value.id)" = 2 ]
}

is_in_doubt() { [[ $(cell stream lag) == *"shop may have handled messages from 0:0"* ]]; }

# The groups billing and mails have moved from shop to money. shop has answered neither.
@test "a stored catalog keeps the messages that a former cell may have handled" {
	stored_start stream-1-doubt 2027-01-03
	until_so 60 is_in_doubt
	run ! cell stream redrive orders mails
	[[ $output == *"shop may have handled message 0"* ]]
}
