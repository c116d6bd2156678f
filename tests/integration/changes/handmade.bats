#!/usr/bin/env bats
# Deploys over tables of PostgreSQL that were made by hand.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

# release MEMBER [DECLARATION]: build it on a node with an empty database
release() {
	shop_write "$@"
	store_build
}

@test "a drop that would take a rule along is refused before the rollout" {
	sql 'CREATE TABLE item (id bigint PRIMARY KEY, a bigint, b bigint, CONSTRAINT pair UNIQUE (a, b),
		CONSTRAINT a_is_less_than_b CHECK (a < b)); CREATE INDEX part ON item (a) WHERE b IS NULL'
	advice='ALTER TABLE item DROP CONSTRAINT a_is_less_than_b; ALTER TABLE item DROP CONSTRAINT pair; DROP INDEX public.part'
	a='bool has_a; int64_t a;'
	release "$a bool has_b; int64_t b;"
	site_deploy
	shop_write "$a"
	sed -i 's/::table/&, postgres::dropped("b")/' shop/shop.c
	store_build
	run ! site_deploy --check
	[[ $output == *"$advice"* ]]
	pid=$(node_pids shop)
	run ! site_deploy
	[[ $output == *"$advice"* ]]
	[ "$(node_pids shop)" = "$pid" ]
	sql "$advice"
	site_deploy
}

@test "an adopted table leaves and comes back with its foreign key, and no delete is advised" {
	sql 'CREATE TABLE item (id bigint PRIMARY KEY); INSERT INTO item VALUES (1);
		CREATE TABLE visit (id bigint PRIMARY KEY, item bigint NOT NULL REFERENCES item ON UPDATE CASCADE ON DELETE CASCADE);
		INSERT INTO visit VALUES (1, 1)'
	keys() { sql "SELECT oid FROM pg_constraint WHERE conrelid = 'visit'::regclass ORDER BY 1"; }
	before=$(keys)
	release '' 'struct [[db::table]] visit { [[db::key]] int64_t id; [[db::ref("item", on_delete = cascade)]] int64_t item; };'
	site_deploy
	release ''
	run -0 site_deploy
	[ "$(keys)" = "$before" ]
	[[ $output == *'nothing is deleted'* && $output != *'cell app delete'* ]]
	site_undo
	[ "$(keys)" = "$before" ]
}

@test "a deploy and its undo keep a NOT NULL, a default and an index, and the plan says so" {
	sql 'CREATE TABLE item (id bigint PRIMARY KEY, a bigint NOT NULL, b bigint NOT NULL DEFAULT 3, c bigint NOT NULL);
		CREATE INDEX item_b_idx ON item (b) WHERE b > 0'
	shape() {
		sql "SELECT attname, attnotnull, pg_get_expr(adbin, adrelid) FROM pg_attribute LEFT JOIN pg_attrdef
			ON (adrelid, adnum) = (attrelid, attnum) WHERE attrelid = 'item'::regclass ORDER BY 1;
			SELECT conname FROM pg_constraint WHERE conrelid = 'item'::regclass ORDER BY 1;
			SELECT indexdef FROM pg_indexes WHERE tablename = 'item' ORDER BY 1"
	}
	before=$(shape)
	release 'bool has_a; int64_t a; [[db::index]] int64_t b; int64_t c;'
	site_deploy
	release 'int64_t a; [[db::default(5)]] int64_t b; [[db::default(6)]] int64_t c;'
	run -0 site_deploy --plan --accept old-version
	[[ $output == *'warning: kept the index item_b_idx'* && $output == *'warning: kept the default of b'* ]]
	site_deploy --accept old-version
	[ "$(sql 'INSERT INTO item VALUES (1, 1) RETURNING b, c')" = '3|6' ]
	site_undo
	[ "$(shape)" = "$before" ]
}
