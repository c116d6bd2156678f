#!/usr/bin/env bats
# cell db rewind and cell db commits on one node: db-rewind(7).
# shellcheck disable=SC2154 # the helpers set them

load rewind/pets
load "$CELL_TOP/tests/lib/clock"

setup() { pets_start; }
teardown() {
	node_stop
	clock_stop
}

owners() {
	declare_tables <<-'C'
		struct [[db::table]] owner { [[db::key]] uint64_t id; [[db::unique]] const char *name; };
		struct [[db::table]] pet {
			[[db::key]] uint64_t id;
			[[db::ref("owner", on_delete = cascade)]] uint64_t owner;
		};
		struct [[db::table]] toy {
			[[db::key]] uint64_t id;
			bool has_pet; [[db::ref("pet", on_delete = set_null)]] uint64_t pet;
		};
	C
	write "INSERT INTO owner VALUES (1, 'Ada'), (2, 'Bob'), (3, 'Cy')"
}

# answer WORD ARGUMENT...: to the question of a rewind on a terminal; before it, run $meanwhile
answer() {
	: >said
	{
		until_so 60 grep -q 'yes/no' said >&2
		${meanwhile:-true} >&2
		echo "$1"
	} | script -qefc "cell db rewind ${*:2}" said
}

@test "it shows, asks, and leaves rows that were changed again" {
	owners
	before=$(now)
	write "UPDATE owner SET name = name || '!'"
	put owner id=2 name=Bo
	put owner id=4 name=Di

	run -2 cell db rewind owner --to "$before" </dev/null
	[[ $output == *'update'*'id 1'*'name "Ada!" -> "Ada"'*'0 to insert, 2 to update, 1 to delete'*'add --yes' ]]
	run -1 answer no owner --to "$before"
	plan=$(cell db rewind owner --to "$before" --dry-run --json)
	[ "$(jq -r '.rows[] | .action + ":" + .row' <<<"$plan" | xargs)" = 'delete:id 4 update:id 1 changed_again:id 2 update:id 3' ]
	[ "$(rows owner)" = '1,Ada! 2,Bo 3,Cy! 4,Di' ]

	meanwhile='put owner id=3 name=Cyd' run -0 answer yes owner --to "$before"
	[[ $output == *'2 rows taken back'*'2 rows left: changed again'* ]]
	[ "$(rows owner)" = '1,Ada 2,Bo 3,Cyd' ]
	run -0 cell db rewind owner --to "$before" </dev/null
	[[ $output == *'nothing to take back'* ]]

	run -0 cell db rewind owner --to "$before" --force --yes
	[ "$(rows owner)" = '1,Ada 2,Bob 3,Cy' ]
	advice 'to undo that'
	[ "$(rows owner)" = '1,Ada 2,Bo 3,Cyd' ]
}

@test "a time is an age, or has a zone" {
	owners
	east=$(TZ=EAST-9 date '+%F %T.%6N %:z')
	cell db delete owner 1
	run -2 cell db rewind owner --to "$(date '+%F %T')" --yes
	[[ $output == *'a time with a zone'* ]]
	run -2 cell db rewind owner --to "$(date -u -d '+1 hour' +%FT%TZ)" --yes
	[[ $output == *'in the future'* ]]
	run -2 cell db rewind owner --to '10 months ago' --yes
	run -2 cell db rewind owner --yes
	run -2 cell db rewind owner --commit 3-2 --yes
	TZ=WEST+8 cell db rewind owner --to "$east" --yes
	[ "$(rows owner)" = '1,Ada 2,Bob 3,Cy' ]
	run -0 cell db rewind pets/owner --to '0 seconds ago' --yes
	[[ $output == *'nothing to take back'* ]]
}

@test "it does not pass the making of a table, nor a move without rows" {
	cat='struct [[db::table]] cat { [[db::key]] uint64_t id; };'
	declare_tables <<<"$cat"
	put cat id=1
	before=$(now)
	cell db drop --force cat
	declare_tables <<<"$cat"
	run ! cell db rewind cat --to "$before" --yes
	[[ $output == *'was made or moved'* ]]
	put cat id=2
	put cat id=3
	run ! cell db rewind cat --to '10 minutes ago' --yes
	[[ $output =~ 'reaches back only to '([^ ;]+) ]]
	[ "$(rows cat)" = '2 3' ]
	cell db rewind cat --to "${BASH_REMATCH[1]}" --yes
	[ "$(rows cat)" = 2 ]

	before=$(now)
	cell db delete cat 2
	cell db replicate cat --to raft
	run ! cell db rewind cat --to "$before" --yes
	[[ $output == *'was made or moved'* ]]
}

# An earlier release leaves just these commits when it moves a table.
@test "it takes no first, large inserts for changes" {
	declare_tables <<<'struct [[db::table]] cat { [[db::key]] uint64_t id; };'
	write "INSERT INTO cat VALUES $(seq -s, -f '(%g)' 4096)"
	during=$(now)
	put cat id=5000
	after=$(now)
	put cat id=5001
	run ! cell db rewind cat --to "$during" --yes
	cell db rewind cat --to "$after" --yes
	[ "$(cell db count cat)" = 4097 ]
}

@test "a commit is found, and comes back with its cascades" {
	owners
	write 'INSERT INTO pet VALUES (1, 1), (2, 2), (3, 3), (4, 3)'
	write 'INSERT INTO toy VALUES (1, 1), (2, 2)'
	cell db delete pet 4
	write 'DELETE FROM owner'
	# The key is a new person's, who must not get Bob's pet.
	put owner id=2 name=Eve
	run -0 cell -q db commits owner --min-rows 2 --limit 1 --json
	[ "$(jq -c '.[] | [.deleted, .other_tables]' <<<"$output")" = '[3,["pets/pet","pets/toy"]]' ]

	run -0 cell db rewind owner --commit "$(jq '.[].commit' <<<"$output")" --yes
	[[ $output == *'pets/pet: 1 row left: the row that it referred to does not come back'* ]]
	[ "$(rows owner); $(rows pet); $(rows toy)" = '1,Ada 2,Eve 3,Cy; 1,1 3,3; 1,1 2,' ]
	advice 'to undo that'
	[ "$(rows owner); $(rows pet); $(rows toy)" = '2,Eve; ; 1, 2,' ]
	run -3 cell db rewind owner --commit 99999 --yes
}

@test "a second run says that its undo leaves out the first" {
	owners
	write 'DELETE FROM owner'
	deletion=$(last_commit owner)
	put owner id=5 name=Ada
	run ! cell db rewind owner --commit "$deletion" --yes
	[[ $output == *'2 rows taken back'* && $output != *'earlier run'* ]]
	first=$(last_commit owner)
	cell db delete owner 5
	run -0 cell db rewind owner --commit "$deletion" --yes
	[[ $output =~ 'undoes only this run'.*'earlier run'.*'(see: '([^\)]+) ]]
	${BASH_REMATCH[1]} --json | jq -e "any(.commit == $first)"
	advice 'to undo that'
	[ "$(rows owner)" = '2,Bob 3,Cy' ]
}

@test "it breaks no rule, and cascades to no row" {
	owners
	put pet id=9 owner=3
	cell db delete pet 9
	before=$(now)
	put owner id=4 name=Di
	put pet id=1 owner=4
	cell db delete owner --where 'id < 3'
	deletion=$(last_commit owner)
	put owner id=5 name=Ada

	run ! cell db rewind owner --commit "$deletion" --yes
	[[ $output == *'1 row is not taken back'*'another owner has name Ada'* ]]
	[ "$(rows owner)" = '2,Bob 3,Cy 4,Di 5,Ada' ]
	run ! cell db rewind owner --to "$before" --yes
	[[ $output == *'owner with id 4 is referred to by owner of pet with id 1'* ]]
	[ "$(rows owner); $(rows pet)" = '1,Ada 2,Bob 3,Cy 4,Di; 1,4' ]
	cell db rewind owner pet --to "$before" --yes
	[ "$(rows owner); $(rows pet)" = '1,Ada 2,Bob 3,Cy; ' ]
}

@test "thousands of rows exchange their unique values again" {
	declare_tables <<<'struct [[db::table]] seat { [[db::key]] uint64_t id; [[db::unique]] uint64_t place; };'
	seq 3000 | jq -c '{id: ., place: .}' | put seat
	write 'UPDATE seat SET place = 3001 - place'
	cell db rewind seat --commit "$(last_commit seat)" --yes
	[ "$(cell db count seat --where 'id == place')" = 3000 ]
}

@test "it follows a rename and a new column, and refuses to pass a rewrite or a move" {
	declare_tables <<<'struct [[db::table]] cat { [[db::key]] uint64_t id; [[db::encrypted]] const char *name; };
		struct [[db::table]] dog { [[db::key]] uint64_t id; const char *name; };'
	put cat id=1 name=Tom
	put dog id=1 name=Rex
	before=$(now)
	cell db delete cat 1
	cell db delete dog 1
	run -0 cell db rewind cat --to "$before" --yes
	[ "$(rows cat)" = 1,Tom ]
	hound='struct [[db::table, db::renamed(from = "dog")]] hound { [[db::key]] uint64_t id;
		[[db::renamed(from = "name")]] const char *called; bool has_age; int32_t age;'
	declare_tables <<<"$hound };"
	cell db rewind hound --to "$before" --yes
	[ "$(rows hound)" = 1,Rex, ]

	declare_tables <<<"$hound [[db::default(4)]] int32_t legs; };"
	run ! cell db rewind hound --to "$before" --yes
	[[ $output == *'reaches back only to 20'*'a migration'* ]]
	[ "$(rows hound)" = 1,Rex,,4 ]

	before=$(now)
	cell db replicate hound --to raft
	run ! cell db rewind hound --to "$before" --yes
	[[ $output == *'reaches back only to'* ]]
	cell db delete hound 1
	cell db rewind hound --commit "$(last_commit hound)" --yes
	[ "$(rows hound)" = 1,Rex,,4 ]
}

@test "a trimmed log says how far it reaches" {
	node_stop
	CELL_CELLDB_LOG=4 pets_start
	owners
	before=$(now)
	for i in 4 5 6 7 8 9; do put owner id="$i" name="n$i"; done
	run ! cell db rewind owner --to "$before" --yes
	[[ $output =~ 'reaches back only to '([^ ]+).*'after commit '([0-9]+) ]]
	reach=("${BASH_REMATCH[@]:1}")
	run ! cell db rewind owner --commit "${reach[1]}" --yes
	[ "$(cell db count owner)" = 9 ]
	cell db rewind owner --to "${reach[0]}" --yes
	(($(cell db count owner) <= 6))
}

# An earlier release leaves just these commits when it moves a table.
@test "a trimmed log does not reach back to the last batch of a move" {
	node_stop
	CELL_CELLDB_LOG=4 pets_start
	declare_tables <<<'struct [[db::table]] cat { [[db::key]] uint64_t id; };'
	write "INSERT INTO cat VALUES $(seq -s, -f '(%g)' 4096)"
	write 'INSERT INTO cat VALUES (5000), (5001)'
	put cat id=6000
	run ! cell db rewind cat --to '10 minutes ago' --yes
	[[ $output =~ 'reaches back only to '([^ ]+) ]]
	cell db rewind cat --to "${BASH_REMATCH[1]}" --yes
	[ "$(cell db count cat)" = 4098 ]
}

@test "nor if the move has paused for an hour before that batch" {
	node_stop
	clock_start
	CELL_CELLDB_LOG=4 pets_start
	declare_tables <<<'struct [[db::table]] cat { [[db::key]] uint64_t id; };'
	write "INSERT INTO cat VALUES $(seq -s, -f '(%g)' 4096)"
	before=$(date -u -d '30 minutes' +%FT%TZ)
	clock_set +1h
	write 'INSERT INTO cat VALUES (5000), (5001)'
	batch=$(last_commit cat)
	put cat id=6000
	put cat id=6001
	run ! cell db rewind cat --to "$before" --yes
	[[ $output == *'reaches back only to'*--commit* ]]
	[ "$(cell db count cat)" = 4100 ]
	cell db rewind cat --commit "$batch" --yes
	[ "$(cell db count cat)" = 4098 ]
}

@test "expired rows stay away, and tables without one change log are refused" {
	cell -q db shards 1
	declare_tables <<-'C'
		struct [[db::table]] pass { [[db::key]] uint64_t id; [[db::expires]] cell_time until; };
		struct [[db::table(replicate = "gossip")]] rumour { [[db::key]] uint64_t id; };
		struct [[db::table(replicate = "sharded")]] shard { [[db::key]] uint64_t id; };
	C
	put pass id=1 until="$(date -u -d '+2 seconds' +%FT%T.%6NZ)"
	before=$(now)
	until_so 30 prints 0 cell db count pass
	until_so 30 prints 1 eval 'cell -q db commits pass --json | jq ".[-1].deleted"'
	run -0 cell db rewind pass --to "$before" --yes
	[[ $output == *'1 row left: expired'* ]]
	for table in rumour shard; do
		run ! cell db rewind "$table" --to '1 minute ago' --yes
		[[ $output == *'only local and raft tables'* ]]
	done
	cell -q run sqlite
	declare_tables <<<'struct [[sqlite::table]] far { [[sqlite::key]] uint64_t id; };'
	run ! cell db rewind far --to '1 minute ago' --yes
	[[ $output == *'only celldb has a change log'* ]]
}
