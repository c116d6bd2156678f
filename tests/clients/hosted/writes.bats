#!/usr/bin/env bats
# cell-hosted(7): SQL that writes, and files that commit with rows.

load "$CELL_TOP/tests/clients/hosted/depot"
load "$CELL_TOP/tests/lib/postgres"

export BUCKET=labels

setup() {
	node_start 'resolver = nucleus'
	consensus_start_alone
}

teardown() {
	postgres_stop
	node_stop
}

plays_statements() { plays statements 3 6 1 '5 undone' d 9; }

plays_files() {
	local sum
	sum=$(yes 0123456 | tr -d '\n' | head -c 17500000 | sha256sum)
	plays files '5 undone' 'big image/png 17500000 true' "${sum%% *}" 123 'a/1 a/3 big' a/3 \
		"5 labels has no object 'undone'" '11 an object of labels may have at most 18874368 bytes'
	[ "$(cell blob get depot/labels big | sha256sum)" = "$sum" ]
}

writes() {
	depot_run "$1"
	plays_statements
	[ "$(cell db scan shelf --json | jq -r '"\(.name)\(.hall)=\(.load)"' | xargs)" = 'a1=6 b1=1 c2=7 d9=0' ]
	plays_files
	[ "$(shelves)" = 'a b big c d' ]
	[ "$(cell blob buckets --json | jq -r '.buckets[].readers[]')" = printer ]
	cell health blob
}

@test "Python writes with SQL, and commits files with rows" { writes python; }

@test "Go writes with SQL, and commits files with rows" { writes go; }

@test "TypeScript writes with SQL, and commits files with rows" { writes typescript; }

@test "Java writes with SQL, and commits files with rows" { writes java; }

@test "Rust writes with SQL, and commits files with rows" { writes rust; }

# Each line is a statement for the depot in Python, and its result or a part of its error.
runs() {
	while IFS='#' read -r text words; do
		run cell call depot play "$(jq -n --arg text "$text" '{$text}')" </dev/null
		if [ "$status" = 0 ]; then
			[ "$(jq -r '.text // ""' <<<"$output")" = "$words" ] || { echo "$text: $output"; false; }
		else
			[[ $words == [A-Z_]*:* && $output == *"$words"* ]] || { echo "$text: $output"; false; }
		fi
	done
}

# writes_on OPTION: with that option of each table
writes_on() {
	depot_change "s/option (cell.db.table).*/& option (cell.db.table).$1;/"
	cell -q run "$dir/depot"
	plays_statements
	runs <<-'END'
		INSERT INTO shelf VALUES ('a', 0, 4), ('e', 0, 4) ON CONFLICT (name) DO UPDATE SET load = shelf.load + excluded.load RETURNING name || load AS text#a10 e4
		INSERT INTO shelf VALUES ('a', 0, 0) ON CONFLICT DO NOTHING;#0
		DELETE FROM shelf WHERE hall = 9 RETURNING name AS text#d
		DELETE FROM shelf WHERE hall = 9 RETURNING name AS text#
		INSERT INTO shelf VALUES ('f', 0, 0), ('a', 0, 0)#ALREADY_EXISTS:
		UPDATE shelf SET name = 'x'#INVALID_ARGUMENT: shelf.name is in the key
		UPDATE shelf SET lod = 1#INVALID_ARGUMENT: table shelf has no column 'lod'
		UPDATE rack SET load = 1 FROM shelf#INVALID_ARGUMENT: 'rack' is no table of this program
		DELETE FROM shelf; DELETE FROM crate#INVALID_ARGUMENT: a second statement
		DELETE FROM shelf RETURNING count(*) AS text#INVALID_ARGUMENT: 'count' cannot stand in RETURNING
		DELETE FROM shelf returning name#INVALID_ARGUMENT: RETURNING gives rows
		DELETE FROM shelf WHERE name != 'RETURNING'#INVALID_ARGUMENT: the statement needs RETURNING
		SELECT name FROM shelf#INVALID_ARGUMENT: this is no UPDATE
	END
	cell call depot store '{"shelf": "a", "price": 1}'
	runs <<-'END'
		UPDATE crate SET size = 'SMALL', price = $1, items = 5 WHERE size = 'LARGE' RETURNING CAST(twice AS text) AS text#10
		UPDATE crate SET size = 'HUGE'#INVALID_ARGUMENT:
		UPDATE crate SET until = $1, price = $2, weight = $3 WHERE size = 'SMALL'#1
		SELECT label AS text FROM crate WHERE size = 'SMALL' AND price = 2 AND weight = 0.25#new
		UPDATE crate SET price = $1, items = $2, weight = $3, size = $4#OUT_OF_RANGE:
		UPDATE crate SET items = 1.5#OUT_OF_RANGE:
		DELETE FROM crate WHERE size = 'SMALL' AND items = 5#1
	END
	plays_files
	[ "$(play 'DELETE FROM shelf RETURNING name AS text')" = 'a b big c e' ]
}

refuses_random_values() {
	runs <<<"UPDATE shelf SET load = random()#INVALID_ARGUMENT: 'random' has another value"
}

@test "both work on replicated tables" { writes_on 'replicate = "raft"'; }

@test "both work on SQLite" {
	writes_on 'database = "sqlite"'
	refuses_random_values
}

@test "both work on PostgreSQL" {
	postgres_start
	writes_on 'postgres = true'
	refuses_random_values
}

@test "a result that is too large undoes its statement" {
	BUCKET='' depot_run python
	play transactions
	runs <<-'END'
		UPDATE crate SET items = 9 RETURNING hex(zeroblob(60000)) AS text#RESOURCE_EXHAUSTED: RETURNING gives over 4 MiB
		DELETE FROM crate WHERE items = 9#0
	END
}

# A cell without tables. It has the depot's bucket and its own, and each call evaluates a text.
printer_run() {
	mkdir -p "$dir/printer"
	cp -Rp "$dir/depot/app" "$dir/printer"
	sed 's/depot_server/printer/' "$dir/depot/depot.cell" >"$dir/printer/printer.cell"
	echo 'syntax = "proto3"; message Text { string text = 1; }
		service Printer { rpc Play(Text) returns (Text); }' >"$dir/paper.proto"
	cell generate -q "$dir/paper.proto" -l python -o "$dir/printer/app/paper.py"
	cell generate -q "$CELL_TOP/proto/blob.proto" -l python -o "$dir/printer/app/blob.py"
	cat >"$dir/printer/app/printer.py" <<-END
		import blob, cell
		from paper import PrinterServicer, Text
		labels = cell.Bucket("labels", of="depot")
		own = cell.Bucket("own")
		class Printer(PrinterServicer):
		    def play(self, request, context):
		        return Text(text=str(eval(request.text)))
		cell.serve(Printer())
	END
	cell -q run "$dir/printer"
}

printer() { cell call printer play "$(jq -n --arg text "$1" '{$text}')"; }

@test "a deploy knows the bucket, and another cell reads it" {
	depot_write python
	cell -q deploy "$dir/depot"
	echo hello | cell -q blob put depot/labels note
	printer_run
	[ "$(printer 'labels.get("note").data' | jq -r .text)" = "b'hello\\n'" ]
	run ! printer 'labels.put("note", b"")'
	[[ $output == *PERMISSION_DENIED* ]]
	printer 'own.put("a", b"x")'
	[ "$(cell blob get printer/own a)" = x ]
	[ "$(printer 'blob.BlobClient().stat(bucket="own", name="a").size_bytes' | jq -r .text)" = 1 ]
	run ! printer 'own.put("../a", b"")'
	[[ $output == *INVALID_ARGUMENT* ]]
	run ! printer 'own.get("a", offset=-1)'
	[[ $output == *'whole numbers from 0 on'* ]]
	run ! printer 'cell.Bucket("late").put("a", b"")'
	[[ $output == *'the bucket late must be declared before the cell serves'* ]]
	cell health blob

	# The release decides the grants, so an undo brings them back.
	sed -i 's/"printer"//' "$dir/depot/app/depot_server.py"
	cell -q deploy "$dir/depot"
	printer_run
	until_so 30 is_denied
	cell -q rollout undo --grant depot
	until_so 30 printer 'labels.stat("note")'
}

is_denied() { [[ $(printer 'labels.stat("note")' 2>&1) == *PERMISSION_DENIED* ]]; }

@test "a wrong bucket stops the start" {
	BUCKET=Labels depot_write python
	run ! cell run "$dir/depot"
	[[ $output == *"before it was ready: a bucket's name has"* ]]
}
