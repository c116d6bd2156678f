#!/usr/bin/env bats
# Rewinds of personal data and files, and the audit entries of writes by hand.
# shellcheck disable=SC2154 # the helpers set them

load rewind/pets

setup() { pets_start; }
teardown() { node_stop; }

customers() {
	cell -q run security
	declare_tables <<-'C'
		struct [[db::table, security::subject(id)]] customer {
			[[db::key]] uint64_t id;
			[[security::pii, db::unique]] const char *name;
		};
		struct [[db::table, security::subject(customer, of = "customer")]] visit {
			[[db::key]] uint64_t id;
			uint64_t customer;
		};
	C
	put customer id=1 name=zebra-ada
	put customer id=2 name=zebra-bob
	put customer id=3 name=zebra-cy
}

entries() { cell -q audit list --limit 0 --json | jq '.entries | sort_by(.time)[]'; }
successes() { entries | jq -r 'select(.outcome == "ok") | .action' | uniq | xargs; }

@test "sealed values come back, but no forgotten subject" {
	customers
	write 'INSERT INTO visit VALUES (1, 1), (2, 2)'
	before=$(now)
	cell db delete customer --where 'id < 3'
	write 'DELETE FROM visit'
	cell security forget pets/customer:2 --yes
	cell security forget pets/customer:3 --yes
	run -0 cell db rewind customer visit --to "$before" --force --yes
	[[ $output == *'customer: 2 rows left: the subject is forgotten'* && $output != *zebra* ]]
	[ "$(rows visit)" = 1,1 ]
	[ "$(cell db scan customer --json | jq -r '"\(.id):\(.name // "")"' | xargs)" = '1:zebra-ada 3:' ]
	cell db get customer --index name zebra-ada
	run -3 cell db get customer --index name zebra-cy
	# The row is the same person's, so an export asks for no confirmation.
	[[ $(cell security export pets/customer:1) == *zebra-ada* ]]
}

@test "a subject that is forgotten during the question stays away" {
	customers
	write 'DELETE FROM customer'
	: >said
	{
		until_so 60 grep -q 'yes/no' said >&2
		cell security forget pets/customer:2 --yes >&2
		echo yes
	} | script -qefc "cell db rewind customer --commit $(last_commit customer)" said
	[ "$(rows customer)" = '1,zebra-ada 3,zebra-cy' ]
}

@test "it says that files do not come back, and refuses Cell's own tables" {
	compile_setup
	cat >pets.c <<-'C'
		#include <cell/cell.h>
		[[blob::bucket("photos")]];
		struct [[db::table]] pet { [[db::key]] uint64_t id; };
		[[db::atomic]] static int add(struct cell_call *call)
		{
			return pet_put(call, &(struct pet){ 1 }) ?: photos_put(call, "1", "x", 1, NULL);
		}
		[[db::atomic]] static int drop(struct cell_call *call)
		{
			return pet_delete(call, 1) ?: photos_delete(call, "1");
		}
		int main(void)
		{
			struct cell_call *call = cell_open("pets");
			return cell_exit(call, add(call) ?: drop(call));
		}
	C
	cell -q run blob
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -o pets pets.c "$CELL_BUILD/lib/libcell-blob.a" $libs
	./pets
	run -0 cell -q db rewind pet --commit "$(last_commit pet)" --yes
	[[ $output == *'deleted files, which a rewind does not take back'* ]]
	cell db delete pet 1
	run -0 cell -q db rewind pet --commit "$(last_commit pet)" --yes
	[[ $output == *'pets has files'*'do not come back'* ]]
	run ! cell db rewind pets/cell_blobs --to '1 minute ago' --yes
	[[ $output == *"Cell's own tables"* ]]
	until_so 60 cell audit list
	run ! cell db rewind "audit/$(cell db tables audit --json | jq -r '.. | .name? // empty' | head -1)" --to '1 minute ago' --yes
	[[ $output == *"Cell's own tables"* ]]
}

@test "writes by hand and backups are in the audit trail, without values" {
	declare_tables <<<'struct [[db::table]] guest { [[db::key]] const char *name; const char *town; };'
	put guest name=zebra-ada town=zebra-rome
	cell db update guest --where 'name == "zebra-ada"' town=zebra-oslo
	put guest <<<'{"name": "zebra-bob", "town": ""}'
	cell db sql "SELECT * FROM guest WHERE name = 'zebra-bob'"
	write "UPDATE guest SET town = 'zebra-bern'"
	cell db delete guest zebra-bob
	deletion=$(last_commit guest)
	run ! cell db delete zebra-ada
	cell db rewind guest --commit "$deletion" --dry-run
	cell db rewind guest --commit "$deletion" --yes
	cell db backup tables.mdb
	cell backup all.tar
	cell backup --verify all.tar
	cell db drop guest --force

	until_so 60 prints 'db.put db.update db.put db.sql db.delete db.rewind db.backup backup db.drop' successes
	[[ $(entries) != *zebra* ]]
	[ "$(entries | jq -r 'select(.outcome == "ok" and .action == "db.sql") | .subject, .arguments.rows' | xargs)" = 'pets/guest 2' ]
	[ "$(entries | jq -r 'select(.outcome == "ok" and .action == "db.delete") | .arguments.commit')" = "$deletion" ]
}
