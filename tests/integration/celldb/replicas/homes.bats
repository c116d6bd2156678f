#!/usr/bin/env bats
# Tables with a home on a lone node, and what the build says of them.

load "$CELL_TOP/tests/lib/replicas"

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	replicas_build "$BATS_TEST_DIRNAME/shards/people.c"
	node_start
	cell -q run celldb
	cell -q db shards 2
}

teardown() {
	[ -z "${watcher:-}" ] || kill "$watcher" || true
	[ -z "${dir:-}" ] || node_stop
}

keys() { cell db scan customer "$@" --csv | sed 1d | cut -d, -f1,2 | xargs; }
sql() { cell db sql --csv "$1" | sed 1d | xargs; }
has_lines() { [ "$(wc -l <"$1")" -eq "$2" ]; }

# refuses TEXT COMMAND...
refuses() {
	run ! "${@:2}"
	[[ $output == *"$1"* ]] || { echo "$output"; return 1; }
}

@test "scans, SQL and serial numbers cover all regions" {
	[ "$(./people credit nobody true)" = "1 runs, 0 rows" ]
	./people add us 1 3 Bob
	./people add eu 2 4 Ada
	[ "$(keys)" = "eu,2 eu,3 eu,4 us,1 us,2 us,3" ]
	[ "$(keys --from us --to us --reverse --limit 2)" = "us,3 us,2" ]
	[ "$(cell db get customer eu 2 --json | jq -r .name,.pin | xargs)" = "Ada 1234" ]
	[ "$(sql "SELECT name FROM customer WHERE id = 2 ORDER BY 1")" = "Ada Bob" ]
	[ "$(sql "SELECT count(*) FROM customer WHERE region = 'eu' AND name = 'Ada'")" = 3 ]
	[ "$(sql "SELECT count(*) FROM customer WHERE region = 'mars'")" = 0 ]
	[ "$(sql "SELECT count(*) FROM customer WHERE region IN (5, NULL, 'us')")" = 3 ]
	[ "$(sql "SELECT count(*) FROM customer WHERE region = 'EU' COLLATE NOCASE")" = 3 ]
	cell db sql --write "UPDATE customer SET points = 5 WHERE id = 3"
	[ "$(sql "SELECT sum(points) FROM customer")" = 10 ]
	cell -q db put customer region=us name=Eve
	[ "$(sql "SELECT id FROM customer WHERE name = 'Eve'")" = 5 ]
	[ "$(cell db shards | tail -2)" = $'home us: 4 rows in 4 shards\nhome eu: 3 rows in 4 shards' ]
	[ "$(cell db tables --json | jq '.[] | select(.name == "customer") | .rows')" = 7 ]
	[ "$(cell db describe customer --json | jq -r .home)" = region ]
	cell -q db verify
	cell -q db rotate-key
}

@test "a transaction and a watch notice the first row of a region" {
	./people add eu 1 1 Ada
	cell db watch customer --json >seen 2>said 3>&- &
	watcher=$!
	until_so 30 grep -q watching said
	[ "$(./people credit Ada './people add us 1 1 Ada')" = "2 runs, 2 rows" ]
	until_so 30 has_lines seen 3
	./people add asia 1 1 Li
	until_so 30 has_lines seen 4
	[ "$(cell db watch customer --json --after "$(head -1 seen | jq -r .at)" --limit 3)" = "$(sed 1d seen)" ]
}

@test "a migration checks each region, and a later region knows both versions" {
	replicas_build "$BATS_TEST_DIRNAME/shards/people.c" next -DNEXT
	./people add eu 1 2 Ada
	cell -q db put customer region=eu id=1 name=Ada points=100
	refuses "(in home-eu-1)" ./next add eu 3 3 Ada
	cell -q db delete customer eu 1
	./next add eu 3 3 Ada
	refuses "points is (secret)" cell db put customer region=eu id=1 name=Ada points=100
	./people add us 1 1 Bob
	./next add us 2 2 Bob
	[ "$(sql "SELECT count(*) FROM customer WHERE level = 7 AND (region, id) IN (VALUES ('eu', 2), ('us', 1))")" = 2 ]
}

@test "regions have valid names and a limit, and an unused one can be forgotten" {
	refuses "must name a region" ./people add "" 1 1 Ada
	refuses "must name a region" ./people add ../EU 1 1 Ada
	for region in a b c d e f g; do
		./people add $region 1 1 Ada
	done
	refuses "the limit is 7 regions" ./people add h 1 1 Ada
	refuses "may still have rows" cell db shards --forget b
	cell -q db delete customer b 1
	cell -q db shards --forget b
	./people add h 1 1 Ada
	[ "$(keys)" = "a,1 c,1 d,1 e,1 f,1 g,1 h,1" ]
	cell -q db drop --force customer
	cell -q db shards --forget c
	./people add b 2 2 Ada
	[ "$(keys)" = b,2 ]
}

@test "a table gets a home by a move, and keeps it in a rename" {
	./people add eu 1 2 Ada
	cell -q db replicate customer --to raft
	cell -q db put customer region=us id=1 name=Bob
	refuses "--to sharded --home region --key id" ./people add eu 3 3 Ada
	cell -q db replicate people/customer --to sharded --home region --key id
	./people add eu 3 3 Ada
	cell -q db rename people folks
	[ "$(cell db shards --json | jq -r '.homes[].rows' | xargs)" = "3 1" ]
}

# compile ATTRIBUTES MEMBERS [LINE...]
compile() {
	printf '%s\n' '#include <cell/cell.h>' '#include <cell/outbox.h>' \
		"struct [[$1]] client { [[db::key]] uint64_t id; $2 };" "${@:3}" >shop.c
	cellc $flags -c shop.c
}

@test "the build refuses what cannot stay at home, and warns of the rest" {
	project_enter "$dir/shop" shop
	for provider in ml search sqlite stream; do
		cell -q run $provider
	done
	plain='db::table(replicate = "sharded", key = id)'
	table=${plain/)/, home = region)}
	region='[[db::key]] char region[8];'
	refuses "only a sharded table has 'home'" compile 'db::table(home = region)' "$region"
	refuses "does not replicate" compile 'sqlite::table(home = region)' "${region/db::/sqlite::}"
	refuses "is not in the primary key" compile "$table" 'char region[8];'
	refuses "is not text" compile "$table" '[[db::key]] int32_t region;'
	refuses "leave one of them out" compile "${table/)/, regions = [\"eu\"])}" "$region"
	refuses "unique without the home" compile "$table, db::unique(id, n)" "$region int32_t n;"
	refuses "search::index would copy" compile "$table, search::index" "$region [[search::text]] const char *bio;"
	refuses "ml::train would copy" compile "$table, ml::train(target = left)" "$region int32_t age; bool left;"
	refuses "cannot have a reference" compile "$plain" "" \
		"struct [[$table]] visit { [[db::key, db::ref(\"client\")]] uint64_t id; $region };"
	refuses "unique by itself" compile "$table" "$region" \
		"struct [[$plain]] visit { [[db::key, db::ref(\"client\")]] uint64_t id; };"
	run -0 compile "$table" "$region"
	[[ $output != *warning* ]]
	refuses "the home of client is 'region'" compile "$plain" "$region"
	run -0 compile "$table" "$region" \
		'struct [[cell::message, stream::topic("joins")]] joined { const char *name; };' \
		'static inline void *later(struct cell_call *call) { return cell_after_commit(call); }'
	[[ $output == *"warning: stream::topic: values of client"* ]]
	[[ $output == *"shop.c:5:"*"warning: the outbox: values of client"* ]]
}

@test "first writes race, and celldb dies while regions get their shards" {
	./people add eu 1 1 Ada
	for region in us asia; do
		writers=()
		for id in 1 2 3; do
			until_so 60 cell -q db put customer region=$region id=$id name=Bob 3>&- &
			writers+=($!)
		done
		until_so 30 test -e "$CELL_STATEDIR/celldb/alone/home-$region-3"
		node_kill celldb
		wait "${writers[@]}"
	done
	[ "$(keys)" = "asia,1 asia,2 asia,3 eu,1 us,1 us,2 us,3" ]
	[ "$(cell db shards --json | jq -r '.homes[].region' | xargs)" = "eu us asia" ]
}
