#!/usr/bin/env bats
# A cell is renamed while it has events, an inbox, and entries in its outbox.

load site

setup() { site_start; }
teardown() { site_stop; }

# bank_write CELL
bank_write() {
	site_program "$1" <<-'C'
		#include <cell/events.h>
		struct [[events::aggregate]] account { int64_t balance; };
		struct [[cell::message]] deposited { int64_t cents; };
		struct [[db::table]] total { [[db::key]] const char *id; int64_t cents; };

		[[events::apply]] static void on_deposit(struct account *a, const struct deposited *e) { a->balance += e->cents; }
		[[cell::handler, db::idempotent]]
		static int deposit(struct cell_call *call, const struct deposited *in, struct deposited *out)
		{
			struct account account = { 0 };
			int err = account_emit_deposited(call, 1, in) ?: account_load(call, 1, &account);

			out->cents = account.balance;
			return err;
		}
		[[events::projection("account", table = total)]]
		static int add_up(struct cell_call *call, const struct events_event *in)
		{
			struct total row = { in->id, 0 };
			struct deposited e;
			int err = account_decode_deposited(call, in, &e);

			(void)total_get(call, in->id, &row);
			row.cents += e.cents;
			return err ?: total_put(call, &row);
		}
	C
}

# deposit CELL CENTS: print the balance. CENTS is also the call's key.
deposit() { cell call --json --key "$2" "$1" Deposit "{\"cents\": $2}" | jq -r .cents; }
total() { cell db get --json "$1/total" 1 | jq -r .cents; }

@test "a renamed cell keeps its events and its inbox, and ends once its outbox is empty" {
	bank_write shop
	site_build
	site_deploy
	[ "$(deposit shop 1)" = 1 ]
	until_so 60 prints 1 total shop
	# An entry that has failed.
	cell db put shop/cell_outbox state=3 origin=1 number=1 until=2027-01-01T00:00:00Z error=no \
		cell=x method=a/B channel=1 joins=false {request,key,context,trace}=0x00

	site_cells bank
	site_add renamed 'cell.shop = bank'
	bank_write bank
	site_build
	run ! site_deploy
	[[ $output == *"shop goes on, as it has entries in its outbox"*"cell outbox list shop"* ]]
	[ "$(deposit bank 1) $(deposit shop 10) $(deposit bank 100)" = "1 11 111" ]
	cell outbox drop shop
	site_deploy
	[ -z "$(node_pids shop)" ]
	[ "$(deposit bank 10) $(deposit bank 1000)" = "11 1111" ]
	until_so 60 prints 1111 total bank

	site_undo
	[ "$(deposit shop 1000) $(deposit shop 10000)" = "1111 11111" ]
	until_so 60 prints 11111 total shop
	# celldb looks at its outboxes once a second.
	until_so 30 cell -q health
}
