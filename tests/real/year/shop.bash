# The application of the second year on three servers: its visitors, and its books.
# shellcheck disable=SC2154,SC2034 # the helpers share variables

load "$CELL_TOP/tests/integration/changes/site"

sources=$CELL_TOP/tests/real/year

# The story judges no times.
site_deploy() { cell deploy --grant --accept slower "$@"; }

# shop_open: write it, deploy it, give it rows, and let visitors come
shop_open() {
	local i
	own=$BATS_TEST_TMPDIR stats=stats till=till n_parked=1000000
	sed -e "/\* books \*/r $sources/books.h" -e "/\* subscriber \*/r $sources/billing.c" \
		"$sources/shop.c" | site_program shop
	site_program stats <"$sources/stats.c"
	site_program till <"$sources/till.c"
	site_cells shop stats till
	printf '%s\n' 'instances = 3' 'instances.till = 1' >>site.app
	sed -i 's/^wait = .*/wait = 300ms/' -- */*.cell
	git init -q
	echo build/ >.gitignore
	site_build
	cell deploy --grant
	commit

	cell -q db put shop/item id=1 title=chair maker=ada code=a weight=5 shelf=1
	cell -q db put shop/item id=2 title=table maker=ada code=a weight=6 shelf=2
	cell -q db put shop/buyer id=1 email=ada@example.org
	cell -q db put shop/review id=1 author=1
	cell -q db put shop/post id=0 text=open
	printf picture | cell -q blob put shop/photos front
	for i in 1 2 3; do
		until_so 60 mesh_on "$i" cell -q http address >/dev/null
		door[i]=$(mesh_on "$i" cell http address)
		until_so 60 curl -sfo /dev/null "${door[i]}/show"
	done
	: >"$own/failed"
	order_place 1 1 pay arrive
	until_so 60 curl -sfo /dev/null "${door[1]}/tally"
	diff /dev/null "$own/failed"
}

shop_close() {
	if [ -z "$BATS_TEST_COMPLETED" ] && [ -e "${own:-}/failed" ]; then
		cat "$own/failed"
		cell health --mesh || true
		cell stream lag || true
		cell jobs || true
	fi
	visitor_stop
	site_stop
}

git() { command git -c user.name=owner -c user.email=owner@example.org "$@"; }
commit() { git add -A && git commit -qm change --allow-empty; }

# ---- Visitors ----

# ask DOOR METHOD PATH [TEXT]: note the request if it fails, or if its reply lacks that text
ask() {
	local reply
	if reply=$(curl -sS --fail-with-body -m 60 -X "$2" "${door[$1]}$3" 2>&1); then
		[[ $reply != *"${4:-}"* ]] || return 0
	fi
	echo "$(date +%T) server $1, $2 $3: $reply" >>"$own/failed"
}

# order_place DOOR ID [pay] [arrive]
order_place() {
	local path
	for path in ring buy "${@:3}"; do
		ask "$1" POST "/$path/$2"
	done
	echo "$2" >>"$own/sold"
}

visitor_start() {
	touch "$own/visits"
	(
		id=$(wc -l <"$own/sold")
		while [ -e "$own/visits" ]; do
			at=$((++id % 3 + 1))
			order_place $at $id pay arrive
			ask $at POST /stock
			ask $at GET /show 'chair 5 open picture'
			ask $at GET /tally
			sleep 0.2
		done
	) 3>&- &
	visitor=$!
}

visitor_stop() {
	[ -n "${visitor:-}" ] || return 0
	rm "$own/visits"
	wait "$visitor"
	visitor=
}

# ---- Work that waits ----

waits_for() { cell jobs show --json shop/fulfil "$1" | jq -r .waits_for; }

# work_park: two orders whose message and mail wait. One waits for payment, and one has passed that.
work_park() {
	unpaid=$((++n_parked)) paid=$((++n_parked))
	cell -q db put global.books/hold sale=$unpaid >/dev/null
	cell -q db put global.books/hold sale=$paid >/dev/null
	order_place 1 $unpaid
	order_place 2 $paid pay
	until_so 60 prints 'signal arrived' waits_for $paid
}

work_finish() {
	local i
	cell -q db delete global.books/hold "$unpaid"
	cell -q db delete global.books/hold "$paid"
	# That ends the pause before the next attempt.
	for i in 1 2 3; do mesh_on "$i" cell -q retire stream; done
	cell -q jobs retry shop/mail "$unpaid"
	cell -q jobs retry shop/mail "$paid"
	ask 3 POST "/pay/$unpaid"
	ask 3 POST "/arrive/$unpaid"
	ask 3 POST "/arrive/$paid"
}

# ---- The books ----

books_wanted() {
	awk '{ n = split("bill mail charge ship finish tally ring", deeds)
		for (i = 1; i <= n; i++) print deeds[i], $1, $1 * 10 }' "$own/sold" | sort
}

books_found() {
	local i
	{
		cell db scan --json global.books/deed | jq -r 'select(.what != "remind") | "\(.what) \(.sale) \(.cents)"'
		cell db scan --json "$stats/tally" | jq -r '"tally \(.sale) \(.cents)"'
		for i in 1 2 3; do
			mesh_on "$i" cell db scan --json "$till/ring" 2>/dev/null | jq -r '"ring \(.sale) \(.cents)"'
		done
	} | sort
}

books_agree() { diff <(books_wanted) <(books_found) >"$own/difference" || { sleep 0.5; false; }; }

# books_check: no request has failed, and each order's work is done once
books_check() {
	diff /dev/null "$own/failed"
	until_so 120 books_agree || { cat "$own/difference"; false; }
	until_so 120 cell -q health --mesh 2>/dev/null
}
