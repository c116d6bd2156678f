#!/usr/bin/env bats
# Cell rewrites rows in PostgreSQL for its own ends. The user's triggers must not fire.
# shellcheck disable=SC2154 # variables of the helpers

load outsiders

# secrets_write TABLE [ATTRIBUTE]
secrets_write() {
	sed "$to_engine" <<-C | site_program shop
		struct [[db::table(partitions = "by_month(id)")${2:-}]] $1 {
			[[db::key]] int64_t id;
			[[db::default(0)]] int64_t edits;
			bool has_note;
			[[db::encrypted]] const char *note;
		};
		$ping
	C
	cell -q build --fix -- -s
}

modes() { sql "SELECT string_agg(tgname || tgenabled::text, ' ' ORDER BY oid) FROM pg_trigger"; }

@test "sealing rows again fires no trigger, and leaves rows without a sealed value alone" {
	now=$(date +%s)000000
	secrets_write item
	cell -q db put postgres:shop/item id=$((now + 1)) note=hello
	cell -q db put postgres:shop/item id=$((now + 2))
	sql 'CREATE FUNCTION edited() RETURNS trigger LANGUAGE plpgsql AS $$
		BEGIN NEW.edits = NEW.edits + 1; RETURN NEW; END $$'
	for trigger in plain always off; do
		sql "CREATE TRIGGER $trigger BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION edited()"
	done
	sql 'ALTER TABLE item ENABLE ALWAYS TRIGGER always, DISABLE TRIGGER off'
	before=$(modes) written=$(sql 'SELECT xmin FROM item WHERE note IS NULL')

	cell postgres rotate-key
	prints 0 sql 'SELECT sum(edits) FROM item'
	secrets_write thing ', db::renamed(from = "item")'
	prints 0 sql 'SELECT sum(edits) FROM thing'
	prints "$written" sql 'SELECT xmin FROM thing WHERE note IS NULL'
	prints "$before" modes
	[ "$(cell db get postgres:shop/thing $((now + 1)) --json | jq -r .note)" = hello ]

	sql 'CREATE ROLE guest LOGIN; GRANT pg_read_all_data, pg_write_all_data TO guest'
	sed -i 's/^user = owner/user = guest/' "$PG_STATE/postgres.conf"
	cell retire postgres
	cell run postgres
	run ! cell postgres rotate-key
	[[ $output == *'would fire'*always*plain* ]]
	prints 0 sql 'SELECT sum(edits) FROM thing'
	[ "$(cell db get postgres:shop/thing $((now + 1)) --json | jq -r .note)" = hello ]
}

@test "a personal mark is refused while its sealing would fire a trigger" {
	shop_write 'const char *email;'
	cell -q build --fix -- -s
	cell -q db put postgres:shop/item id=1 email=ada@example.com
	sql 'CREATE TRIGGER mine BEFORE UPDATE ON item FOR EACH ROW
		EXECUTE FUNCTION suppress_redundant_updates_trigger()'
	shop_write '[[security::pii]] const char *email;'
	sed -i 's/::table]]/::table, security::subject(id)]]/' shop/shop.c
	run ! cell -q build --fix -- -s
	[[ $output == *'would fire mine'* ]]
	sql 'ALTER TABLE item DISABLE TRIGGER mine'
	cell -q build --fix -- -s
}
