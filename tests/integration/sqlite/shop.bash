# A node with the cell sqlite, and the program shop.c.
# shellcheck disable=SC2086,SC2154 # lists of words; variables of the helpers

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() { shop_setup; }
shop_setup() {
	compile_setup
	node_start
	cell -q run sqlite
	project_enter "$dir/project" shop
}

teardown() {
	[ -z "${locker:-}" ] || kill "$locker" 2>/dev/null || true
	[ -z "${disk:-}" ] || umount -l "$disk"
	node_stop
}

# build [SED-SCRIPT]: ./shop, with this change
build() {
	sed "${1:-}" "$BATS_TEST_DIRNAME/shop.c" >shop.c
	cellc $flags -o shop shop.c $libs
}

# more MEMBERS: a script that adds them to the account
more() { echo "s|/\* MORE \*/|$1|"; }

sql() { sqlite3 -cmd '.timeout 60000' "$(cell sqlite path shop)" "$@"; }

health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

# watch POINT: it ends only with an error
watch() {
	cell call --timeout 60s sqlite Tables.Watch \
		'{"table": {"store": "shop", "name": "account"}, "has_after": true, "after": '"$1"'}'
}
