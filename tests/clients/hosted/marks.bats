#!/usr/bin/env bats
# What cell-host makes of the marks for tables and validation. That is the same in each language.

load "$CELL_TOP/tests/clients/hosted/depot"
load "$CELL_TOP/tests/lib/postgres"

setup() { node_start 'resolver = nucleus'; }

teardown() {
	postgres_stop
	node_stop
}

store() { cell call depot store "$1" | jq -c "${2:-.}"; }

keeps_every_type() {
	local crate='{"code":"AAE=","id":"77","items":4,"label":"é","note":{"text":"hi"},
		"packed":"1969-12-31T23:59:59.500Z","price":0,"sealed":true,"shelf":"b","size":"LARGE",
		"steps":[-1,0],"tag":"AAECAwQFBgcICQoLDA0ODw==","twice":"8",
		"until":"2999-01-01T00:00:00Z","weight":-2,"words":["","x"]}'
	[ "$(store '{}' '.tag |= test("[B-z]") | .packed |= . > "2020"')" = \
		'{"id":"1","items":3,"label":"new","note":{},"packed":true,"size":"LARGE","tag":true,"twice":"6","weight":1.5}' ]
	[ "$(store "$crate")" = "$(jq -c . <<<"$crate")" ]
	run -2 cell call depot store '{"label": "far too long"}'
	run -2 cell call depot store '{"label": "a", "tag": "AAE="}'
	[[ $output == *crate.tag* ]]
	run -1 cell call depot store '{"label": "a", "shelf": "nope"}'
	run -3 cell call depot store '{"label": "a", "until": "2001-01-01T00:00:00Z"}'
}

@test "a row keeps every type, and gets its defaults" {
	depot_run go
	plays_rows
	keeps_every_type
	cell -q db delete shelf b
	[ "$(cell db count crate)" = 1 ]
	run -0 cell describe depot
	[[ $output != *Assist* ]]
}

@test "the same program runs on PostgreSQL" {
	postgres_start
	depot_change 's/option (cell.db.table).*/& option (cell.db.table).postgres = true;/'
	cell -q run "$dir/depot"
	plays_rows
	keeps_every_type
	[ "$(sql 'SELECT sum(load) FROM shelf')" = 11 ]
}

@test "the same program runs on SQLite" {
	depot_change 's/option (cell.db.table).*/& option (cell.db.table).database = "sqlite";/'
	cell -q run "$dir/depot"
	plays_rows
	keeps_every_type
	[[ $(cell sqlite status --json) == *crate* ]]
}

@test "a start migrates the rows, unless they forbid it" {
	depot_run go
	plays_rows
	depot_change 's/load >= 0/load >= 6/'
	run ! cell run "$dir/depot"
	[[ $output == *'before it was ready: provisioning '*'2 rows violate load >= 6'* ]]
	depot_change 's/name: "shelf", index.*/name: "rack", renamed_from: "shelf", dropped: "hall" };/
		s/ref: "shelf"/ref: "rack"/
		0,/int32 hall = 2;/s//uint32 floor = 4 [(cell.db.column).default = "9"];/
		s/int64 load = 3.*/int64 mass = 3 [(cell.db.column).renamed_from = "load"];/'
	cell -q run "$dir/depot"
	[ "$(cell db get rack b --json | jq -c .)" = '{"floor":9,"mass":6,"name":"b"}' ]
}

@test "a deployment knows the program's tables, and refuses a harmful migration" {
	local raft='s/option (cell.db.table).*/& option (cell.db.table).replicate = "raft";/'
	consensus_start_alone
	depot_change "$raft"
	cell -q deploy "$dir/depot"
	plays_rows
	cell db describe shelf | grep raft
	depot_change "$raft; s/load >= 0/load >= 6/"
	run -1 cell deploy "$dir/depot"
	[[ $output == *'celldb refuses the new version: '*'2 rows violate load >= 6'* ]]
	depot_change "$raft; s/load >= 0/lod >= 0/"
	run cell deploy --detach "$dir/depot"
	[[ $output == *"no column 'lod'"* ]]
}

@test "a wrong mark stops the start, and the error names its place" {
	while IFS='|' read -r change words; do
		depot_change "$change"
		run ! cell run "$dir/depot" </dev/null
		[[ $output == *"$words"* ]] || { echo "$output"; false; }
	done <<-'END'
		s/int32 hall/sint32 hall/|depot.v1.Shelf.hall: no column has this type
		s/^syntax.*/edition = "2023";/; s/optional //|a key cannot be optional; in an edition, give it features.field_presence = IMPLICIT
		s/"hall", /"hal", /|depot.v1.Shelf: an index: no column 'hal'
		s/load >= 0/lod >= 0/|no column 'lod'
		s/^import "marks.*/& import "security_marks.proto";/; s/label = 3 ./&(cell.security.pii) = {}, /|'label' is personal data
	END
}

@test "requests are checked with the rules and the words of validate::" {
	depot_run go
	cell call depot check '{"name": "ééé", "mail": "a@b.c", "steps": [-1, 0, 1], "big": 9,
		"share": 0.5, "mode": -2, "pin": "1234"}'
	while IFS='|' read -r fields words; do
		run ! cell call depot check "{\"name\": \"ééé\", $fields}" </dev/null
		[[ $output == *"$words"* ]] || { echo "$fields: $output"; false; }
	done <<-'END'
		"mail": "a.b@c"|mail: 'a.b@c' is no e-mail address
		"steps": [1, -2]|steps: -2 is not within -1 and 1
		"steps": [0, 0, 0, 0]|steps: 4 items, at most 3
		"big": "18446744073709551615"|big: 18446744073709551615 is more than 9
		"share": "NaN"|share: nan is more than 0.5
		"seal": ""|seal: 0 bytes, at least 2
		"pin": "9"|pin: the secret value is not one of those that may be
		"mode": -1|mode: -1 is not one of those that may be
		"parts": [{"name": "a"}, {"name": "abcd"}]|parts.name: 4 characters, at most 3
	END
}

@test "a rule that does not fit its field is the server's fault" {
	depot_run go
	for _ in 1 2 3; do
		[ "$(curl -sS --noproxy '*' -m 60 --json '{"name": "a", "misfit": {}}' \
			"$(cell http address)/check" | jq .status)" = 500 ]
	done
	run -8 cell health depot
	[[ $output == *'depot.v1.Misfit.text: min, max and one_of_number are for integers'* ]]
}

@test "each item of a stream is checked, also by rules deep inside it" {
	depot_change 's/^  rpc Play.*/& rpc Fill(stream Box) returns (Text) {}/
		$a message Box { Lid lid = 1; } message Lid { repeated Form forms = 1; }'
	sed -i 's/^class Depot.*/&\n    def fill(self, boxes, context): return Text(text=str(len(list(boxes))))/' \
		"$dir/depot/app/depot_server.py"
	cell -q run "$dir/depot"
	good='{"lid": {"forms": [{"name": "a"}]}}'
	[ "$(cell call depot fill <<<"$good"$'\n{}' | jq -r .text)" = 2 ]
	run -2 cell call depot fill <<<"$good"$'\n{"lid": {"forms": [{}]}}'
	[[ $output == *'lid.forms.name: 0 bytes, at least 1'* ]]
}

example_write() {
	depot_write python
	cd "$dir/depot"
	for file in notes.proto main.py; do
		sed -n "/^\...  *$file/,/^\.Ed/{/^\./!p}" "$CELL_TOP/man/cell-hosted.7" >"app/$file"
	done
	cell generate -q app/notes.proto -l python -o app/notes.py
	sed -i 's/depot_server/main/' depot.cell
}

@test "a check that is changed back fails health, until it is applied" {
	example_write
	for least in 0 1 0; do
		sed -i "s/> [01]/> $least/" app/notes.proto
		cell generate -q app/notes.proto -l python -o app/notes.py
		cell -q retire depot || true
		until_so 30 prints '' node_pids depot
		cell -q run .
	done
	run -8 cell health depot
	grep -o 'cell db apply-rules.*' <<<"$output" | sh -e
	cell health depot
	cell db put note id=99 text=x
}

@test "the example of cell-hosted(7) runs" {
	example_write
	cell -q run .
	until_so 30 prints 1 cell db count note
	[ "$(cell db get note 1 --json | jq -r .text)" = '0 came before' ]
}

@test "a home keeps a row in the shards of its region" {
	local table='name: "guest", replicate: "sharded", shard_key: "id", home: "region"'
	local key='[(cell.db.column).key = true]'
	cell -q db shards 1
	depot_change "\$a message Guest { option (cell.db.table) = { $table }; string region = 1 $key; uint64 id = 2 $key; }"
	sed -i 's/^shelves = .*/&\nfrom depot import Guest\nguests = cell.Table(Guest)/' "$dir/depot/app/depot_server.py"
	cell -q run "$dir/depot"
	cell -q db put guest region=eu id=1
	[ "$(cell db shards | tail -1)" = "home eu: 1 row in 4 shards" ]
}
