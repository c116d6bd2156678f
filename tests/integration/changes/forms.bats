#!/usr/bin/env bats
# Custom tables and large maps that are deployed: the advice for a change works as typed.
# shellcheck disable=SC2154 # variables of the helpers

load site

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() { site_start; }
teardown() { site_stop; }

says() { [[ $output == *"$1"* ]] || { echo "not '$1': $output"; false; }; }

# cart_build ARGUMENTS: of db::table
cart_build() {
	site_program shop <<-C
		struct [[cell::message, db::table($1)]] cart { [[db::key]] int64_t id; int32_t n; };
		int join(struct cell_call *, struct cart *, const struct cart *) { return 0; }
		[[cell::handler]] static int get(struct cell_call *call, struct cart *out) { return cart_get(call, 1, out); }
	C
	site_build
}

# cart_change ARGUMENTS PATH COMMAND...: the steps of db-custom(7). COMMAND ends the program.
cart_change() {
	cart_build "$1"
	run -1 site_deploy "$2"
	says 'stop its programs'
	[[ $output != *cell_versions* ]]
	"${@:3}"
	cell db scan shop/cart --csv >rows.csv
	cell db drop --force shop/cart
	site_deploy "$2" --instances 2
	cell db put shop/cart --csv <rows.csv
	[ "$(cell call shop get | jq .n)" = 7 ]
}

custom='replicate = "custom", merge = join'

@test "a table of an application leaves the custom mode, and comes back" {
	cart_build "$custom"
	site_deploy
	cell db put shop/cart id=1 n=7
	cart_change 'replicate = "gossip"' site.app cell app remove site
	cart_change "$custom" site.app cell app remove site
	grep -r 'column cell_versions = 2000$' --include=db.schema.lock .
}

@test "a deploy to a stopped cell does not start the old version" {
	start_build() {
		site_program shop <<-C
			struct [[db::table]] start { [[db::key, db::serial]] int64_t id; int32_t version; };
			struct [[cell::service("shop")]] shop { int unused; };
			[[cell::start]] static int begin(struct cell_call *call, struct shop *)
			{
				return start_insert(call, &(struct start){ .version = $1 });
			}
			[[cell::handler]] static int ping(struct cell_call *, struct shop *) { return 0; }
		C
		site_build
	}
	start_build 1
	site_deploy ./shop
	for version in 2 3; do
		cell scale shop 0
		until_so 30 prints '' node_pids shop
		n_starts=$(site_rows shop/start)
		start_build "$version"
		if [ "$version" = 2 ]; then site_deploy ./shop; else site_deploy ./shop --instances 2; fi
		[ "$(site_rows shop/start --where "version < $version")" = "$n_starts" ]
	done
	cell call shop ping
}

@test "a deploy to a cell that is only scaled to 0 names the step that ends it" {
	cart_build "$custom"
	site_deploy ./shop
	cell db put shop/cart id=1 n=7
	cart_change 'replicate = "gossip"' ./shop cell forget shop
	cell scale shop 0
	until_so 30 prints '' node_pids shop
	cell db drop --force shop/cart
	cart_build "$custom"
	run -1 site_deploy ./shop
	says 'cell forget shop'
	cell forget shop
	site_deploy ./shop
	cell db put shop/cart --csv <rows.csv

	cell scale shop 0
	until_so 30 prints '' node_pids shop
	cell db drop --force shop/cart
	cart_build 'replicate = "gossip"'
	run -1 site_deploy ./shop
	says 'cell forget shop'
	[[ $output != *cell_versions* ]]
}

# book_write NAME [ATTRIBUTES]
book_write() {
	site_program shop <<-C
		struct [[cell::message]] entry { const char *key; int32_t value; };
		struct [[cell::service("shop"), db::persist]] book {
			size_t n_$1;
			[[cell::map, ${2:-db::entries}]] const struct entry *$1;
		};
		[[cell::handler]] static int add(struct cell_call *call, struct book *b, const struct entry *in) { return cell_append(call, b->n_$1, b->$1, *in); }
		[[cell::handler]] static int first(struct cell_call *, struct book *b, struct entry *out) { *out = b->$1[0]; return 0; }
	C
	sed -i 2d shop/shop.c
}

@test "a map that was renamed without a mark gets advice that works" {
	local marks='db::entries("book__positions"), db::renamed(from = "positions")'
	book_write positions
	site_build
	site_deploy
	cell call shop add '{"key": "a", "value": 7}'
	site_builder_start
	site_builder cell -q build -- -s
	book_write holds
	site_builder cell -q build -- -s
	run -1 site_deploy
	says "give the map 'holds' these attributes:   [[$marks]]"
	book_write holds "$marks"
	site_builder cell -q build -- -s
	run -1 site_deploy
	says 'cell build --column shop/book:holds=1'
	site_builder cell build --column shop/book:holds=1 -- -s
	site_deploy
	[ "$(cell call shop first | jq .value)" = 7 ]
	site_undo
	[ "$(cell call shop first | jq .value)" = 7 ]
}
