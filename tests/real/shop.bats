#!/usr/bin/env bats
# Chromium buys from the example shop. Each story has the same build. `make check-shop` runs this.
# runs alone: SeaweedFS has fixed ports
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/integration/cache/stall"
load "$CELL_TOP/tests/lib/brokers"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

judges=$CELL_BUILD/real/shop
# Neither a page nor a spreadsheet may take these for more than text.
export NAME='=1+2 <b>Zoë</b>' ADDRESS=$'@SUM(1,2) "Quince Lane";\n<i>{{name}}</i> \\ 東京'

run_shop() { O=$CELL_BUILD DISPLAY='' WAYLAND_DISPLAY='' sh "$CELL_TOP/scripts/run-shop.sh" "$@" 3>&-; }

setup_file() {
	mkdir -p "$judges"
	npm install --silent --ignore-scripts --prefix "$judges" playwright-core@1.66.1
	cp "$BATS_TEST_DIRNAME"/react/*.mjs "$judges"
	compile_by_make
	SHOP_DIR=$(folder_new shop)
	export SHOP_DIR
	run_shop
	run_shop down
}
teardown_file() {
	run_shop down
	rm -rf "$SHOP_DIR"
}

setup() { cd "$BATS_TEST_TMPDIR"; }
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || { cell health; cell logs --level warn -n 30; } || true
	run_shop down
	redis_stop
	server_stop
	[ -z "${weed:-}" ] || kill -9 "$weed"
	mesh_stop
}

browse() { CHROMIUM=$(command -v chromium) SHOTS=$judges node "$judges/shop.mjs" "$@"; }
sql() { cell db sql --csv --store shop "$1" | tr -d '\r' | sed 1d | xargs; }
entries() { cell audit list --action "$1" --outcome ok --json | jq '.entries | length'; }
events() { cell analytics --json | jq "[.counts[] | select(.event == \"$1\").count] | add"; }
has_receipt() { [[ $(cell mail show) == *"Hello $NAME,"*€59.40*'2 × Spring sencha'*"$ADDRESS"* ]]; }
holds_address() { grep -rlF -D skip -e 'Quince Lane' -e ada@quince.example "$@"; }

# csv_keeps_text: a field of the input has the address, and no field is a formula
csv_keeps_text() {
	python3 -c 'import csv, sys
fields = [field for row in csv.reader(sys.stdin, strict=True) for field in row]
assert any("Quince Lane" in field and "東京" in field for field in fields), fields
assert not any(field.startswith(tuple("=+-@")) for field in fields), fields'
}

shop_deploy() {
	env -C "$SHOP_DIR/project" cell deploy "$@"
	"$SHOP_DIR/project/goods/load.sh"
	cell auth seal on
	cell auth signup on --removal on --url "$(cell http address)"
}

# has_thumbnails URL: a busy machine may need longer for them than a request waits
has_thumbnails() {
	curl -sf --noproxy '*' "$1/api/products" | jq -r "\"url = $1\" + .offers[].photoUrl" |
		curl -sf --noproxy '*' --fail-early -K - >/dev/null
}

ada_buys() {
	until_so 300 has_thumbnails "$1"
	browse "$1" buy
	subject=shop/customer:$(sql 'SELECT id FROM customer')
	[ "$(sql 'SELECT code, stock FROM product WHERE stock != 20 ORDER BY code')" = 'honey,19 sencha,18 teapot,19' ]
	[ "$(cell payment list --json | jq -r '.payments[] | "\(.state) \(.amount)"' | sort | xargs)" = \
		'declined 5940 succeeded 5940' ]
	until_so 60 has_receipt
	until_so 60 prints 1 entries sold
	until_so 60 prints 1 events sold
	cell security export --csv "$subject" | csv_keeps_text
	cell db scan shop/purchase --csv | csv_keeps_text
}

ada_leaves() {
	browse "$1" leave
	jq -e '[$ENV.NAME, $ENV.ADDRESS, "ada@quince.example"] - [.. | strings] == []' my-data.json
	run -3 cell auth users ada@quince.example
	run ! has_receipt
	{ cell security export "$subject"; cell audit export --csv; cell db scan shop/purchase --json; } >held
	run -1 holds_address held
	[ "$(sql 'SELECT count(*) FROM purchase')" = 2 ]
	until_so 60 prints 1 entries customer_left
	cell audit verify
	until_so 60 cell health
}

@test "after make run-shop, a visitor signs up, buys, gets her data and is forgotten" {
	url=$(run_shop | sed -n 's/^The shop is open: //p')
	export CELL_RUNDIR=$SHOP_DIR/node
	ada_buys "$url"
	run -1 holds_address "$CELL_RUNDIR"
	ada_leaves "$url"

	# The trail shows only text that is not personal.
	jq -n '{code: "odd", name: $ENV.ADDRESS, cents: 1}' | cell call --as keeper shop set_product -
	until_so 60 prints 9 entries product_set
	cell audit export --csv | csv_keeps_text
}

@test "the shop deploys to three servers as it is" {
	servers_start 3
	cell mail server --mailbox
	cell payment ledger stripe-key
	shop_deploy --instances 3
	ada_buys "$(cell http address)"
	run -1 holds_address "${home[@]}"
	servers_at 3
	ada_leaves "$(mesh_on 2 cell http address)"
}

s3() {
	env -i PATH="$PATH" rclone -q --config '' --s3-provider SeaweedFS --s3-endpoint "http://${ip[1]}:8333" \
		--s3-access-key-id ada --s3-secret-access-key sesame "$@"
}

weed_start() {
	echo '{"identities": [{"name": "ada", "actions": ["Admin"],
		"credentials": [{"accessKey": "ada", "secretKey": "sesame"}]}]}' >keys.json
	mkdir weed
	env -i -C weed PATH="$PATH" weed -logdir . server -dir . -ip "${ip[1]}" -ip.bind "${ip[1]}" \
		-master.telemetry=false -volume.max 100 -filer.localSocket filer.sock \
		-s3 -s3.localSocket s3.sock -s3.config ../keys.json >weed/log 2>&1 3>&- &
	weed=$!
	until_so 120 s3 copy keys.json :s3:shop
}

@test "with only settings changed, it runs on Redis, Kafka and S3" {
	mesh_up 1
	servers_at 1
	server_start kafka "$PWD/kafka"
	server_use
	redis_start
	head -c 32 /dev/urandom | cell secret set cache-key --raw
	cell cache redis "$redis" --key-secret cache-key
	weed_start
	cell secret set s3 --cell blob <<<ada:sesame
	cell blob s3 --secret s3 "http://${ip[1]}:8333/shop/objects"

	shop_deploy
	ada_buys "$(cell http address)"
	[ "$(s3 lsf :s3:shop/objects/contents | wc -l)" = 8 ]
	[ "$(redis_do dbsize)" -ge 2 ]
	grep -rq 'Clay teapot' kafka/data/shop-sales-*
	run -1 holds_address kafka "${home[1]}"
	ada_leaves "$(cell http address)"
}
