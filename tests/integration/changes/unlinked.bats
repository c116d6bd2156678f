#!/usr/bin/env bats
# A failed build of a deployed program leaves no trace in the next one.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

@test "a member that was never linked leaves no number in a deployed program's locks" {
	shop_write
	cell -q build --fix -- -s
	site_deploy
	message() { sed -i 's/struct \[\[/&cell::message, /' shop/shop.c; }
	shop_write "$stock" 'int missing(void); [[cell::handler]] static int fail(struct cell_call *) { return missing(); }'
	message
	run ! cell -q build --fix -- -s
	[[ $output == *'undefined reference'* ]]
	shop_write '[[db::default(1)]] int64_t price;'
	message
	cell -q build --fix -- -s
	run ! grep -r --include='*.lock' stock .

	# Here another file fails, and no link runs.
	shop_write '[[db::default(1)]] int64_t price; bool has_tax; int64_t tax;'
	message
	echo 'int wrong = missing;' >shop/tail.c
	run ! cell -q build --fix -- -s -j1
	[[ $output == *'added column tax'*undeclared* ]]
	rm shop/tail.c
	shop_write '[[db::default(1)]] int64_t price; bool has_fee; int64_t fee;'
	message
	cell -q build --fix -- -s
	run ! grep -rw --include='*.lock' tax .

	# A program that was linked may run somewhere.
	shop_write "$stock"
	message
	run ! cell -q build --fix -- -s
	[[ $output == *"'fee' is gone"* ]]
}
