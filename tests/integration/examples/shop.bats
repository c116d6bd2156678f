#!/usr/bin/env bats
# The example shop. Chromium uses it in tests/real/shop.bats.

load "$CELL_TOP/tests/integration/web/project"

run_shop() { O=$CELL_BUILD DISPLAY='' WAYLAND_DISPLAY='' sh "$CELL_TOP/scripts/run-shop.sh" "$@" 3>&-; }

teardown() {
	[ -z "${SHOP_DIR:-}" ] || run_shop down
	rm -rf "${dir:-}" "${SHOP_DIR:-}"
}

@test "the shop builds without a warning, and passes its type check and its test" {
	make_setup
	node_folder shop
	cd "$dir"
	cp -R "$CELL_TOP/cells/examples/shop/." .
	npm install --silent --ignore-scripts --no-audit
	run cell test
	echo "$output"
	[ "$status" = 0 ]
	[[ $output == *'ok: the shop'* && $output != *warning* ]]
}

@test "no file of the running shop has a customer's name or addresses" {
	compile_by_make
	SHOP_DIR=$(folder_new shop)
	export SHOP_DIR CELL_RUNDIR=$SHOP_DIR/node
	unset CELL_STATEDIR
	cd "$BATS_TEST_TMPDIR"
	url=$(run_shop | sed -n 's/^The shop is open: //p')
	web() { curl -fsS --noproxy '*' -b jar -c jar -H "Origin: $url" "$url$1" "${@:2}"; }
	web /auth/links/send -d purpose=signup -d email=quokka@example.org
	token=$(cell mail show | grep -o 'cell_link_.*')
	user=$(web /auth/links/confirm -d "token=$token" -d name=Quokka -d password=correct-horse | jq -r .user)
	web /api/products | jq --arg user "$user" '{customer: $user, id: "a", address: "Quokka Lane",
		method: "pm_card_visa", items: [.offers[0] | {product: .code, cents, pieces: 1}]}' >cart
	web /api/checkout -H 'Content-Type: application/json' -d @cart
	has_receipt() { [[ $(cell mail show) == *'Quokka Lane'* ]]; }
	until_so 60 has_receipt
	run -1 grep -rliF -D skip quokka "$CELL_RUNDIR"

	web "/api/customers/$user" -X DELETE
	web /auth/remove -d password=correct-horse
	[[ $(cell mail list --json; cell auth users) != *quokka* ]]
	until_so 60 cell health
}
