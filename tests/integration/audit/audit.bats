#!/usr/bin/env bats
# The audit trail on one node: audit-macros(7), cell-audit(1), cell-audit(8).
# shellcheck disable=SC2154 # variables of the helpers

load vault

setup() {
	compile_setup
	node_start 'trace-sample = 1'
	vault_build
	vault_run "$dir"
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() { node_stop; }

@test "without a transaction the entry comes first, and without the entry nothing runs" {
	order visit 1
	run ! order visit 2 '"fails": true'
	run ! order visit 0
	[ "$(outcomes visited)" = '0:started 1:ok 1:started 2:FAILED_PRECONDITION 2:started' ]
	[ "$(entries .run --action visited | uniq | wc -l)" = 3 ]

	cell -q disable audit
	cell -q run vault
	run ! order visit 3
	[[ $output == *'cannot write the audit entry'* ]]
	[ "$(boxes)" = 2 ]
	order rent 4
	cell -q enable audit
	until_so 60 prints 4:ok outcomes rented
}

@test "a user's refusal is an entry, and anonymous ones are summed" {
	cell -q auth add ada admin <<<'correct horse'
	cell -q auth add bob <<<'correct horse'
	run -5 order force 1 '' --as bob
	order force 1 '' --as ada
	until_so 60 is_drained
	[ "$(entries '.user, .program, .outcome, .status' --action forced | xargs)" = \
		'bob vault refused PERMISSION_DENIED ada vault ok' ]
	[[ $(entries .trace --user ada) =~ ^[0-9a-f]{32}$ ]]

	[ "$("$vault/writers" Force 4 2 500)" = 0 ]
	url=$(cell http address)/force
	curl -s --noproxy '*' "$url" "$url"
	curl -s --noproxy '*' -H 'Authorization: Bearer wrong' "$url"
	cell -q retire vault
	cell -q retire http
	anonymous() { entries .count --action forced --user '' | jq -s "$1"; }
	until_so 60 prints 503 anonymous add
	(($(anonymous length) < 8))
}

@test "a sum whose answer comes too late counts once" {
	order visit 1
	[ "$("$vault/writers" Force 1 2 5)" = 0 ]
	auditor=$(node_pids audit)
	kill -STOP "$auditor"
	until_so 60 grep -rq entry_not_written "$CELL_RUNDIR/log"
	# On a slow machine, cellcore has replaced the stopped cell by now.
	kill -CONT "$auditor" || true
	[ "$("$vault/writers" Force 1 2 2)" = 0 ]
	cell -q retire vault
	[ "$(entries .count --action forced | sort | xargs)" = '2 5' ]
}

@test "arguments lose their secrets and their excess, and stay text in a spreadsheet" {
	order visit 1 '"note": "=1+1,\"\n\u001b[2Jü", "pin": "sesame", "items": [{"sku": "a"}]'
	order visit 2 "$(jq -nc '{note: ("x" + "ü" * 999), items: [range(2000) | {sku: "b"}]}' | sed 's/^{//; s/}$//')"
	[ "$(entries '.arguments | .pin, .["items[0].sku"], .["..."], .fails' --action visited --outcome ok | xargs)" = \
		'(secret) a null false (secret) b (cut) false' ]
	[[ $(cell audit) != *$'\e'* ]]
	run -1 grep -rq sesame "$CELL_STATEDIR"

	# Twice: the origin 1, the program "vault", the user "=A1" and the action "x".
	entry=$(printf '\x09\x01\0\0\0\0\0\0\0\x2a\x05vault\x32\x03=A1\x4a\x01x' | base64)
	cell call audit Append "{\"entries\": [\"$entry\"]}"
	cell call audit Append "{\"entries\": [\"$entry\"]}"
	run -2 cell call audit Append '{"entries": ["AAAA"]}'
	cell audit export --csv >trail.csv
	/usr/bin/python3 - <<-'E2'
		import csv, json
		rows = list(csv.DictReader(open("trail.csv", newline="", encoding="utf-8-sig")))
		notes = [json.loads(r["arguments"])["note"] for r in rows if r["action"] == "visited"]
		assert sorted(notes)[::2] == ['=1+1,"\n\x1b[2Jü', "x" + "ü" * 127 + "..."], notes
		assert [(r["user"], r["program"]) for r in rows if r["action"] == "x"] == [("'=A1", "vault.outside")]
	E2
	run -2 cell audit verify trail.csv
	run -2 cell audit export --user ada
}

# unseen WORD...: a write by hand that cannot add its own entry
unseen() {
	local state=$CELL_STATEDIR/audit.shipped
	mv "$state" "$state.aside"
	touch "$state"
	cell -q "$@" 2>/dev/null
	rm "$state"
	mv "$state.aside" "$state"
}

@test "verify names the entry that was changed, removed or moved in the table" {
	local table=audit/cell_audit_blocks
	blocks_add() {
		for id; do
			order rent "$id"
			until_so 60 is_drained
		done
	}
	blocks_add 1 2
	cell db scan audit/cell_audit_head --json >short
	blocks_add 3 4
	cell audit verify --save kept
	cell db scan $table --json >rows
	edit() { jq -c "$1" rows | unseen db put $table; }

	/usr/bin/python3 -c 'import base64, json, sys
row = json.loads(sys.stdin.readlines()[2])
row["block"] = base64.b64encode(base64.b64decode(row["block"]).replace(b"rented", b"Rented")).decode()
print(json.dumps(row))' <rows | unseen db put $table
	run -8 cell audit verify
	[[ $output == *'entry 3 was changed'* ]]
	edit '.first |= [0, 1, 3, 2, 4][tonumber]'
	[ "$(verdict)" = 'moved 2' ]
	edit .
	[ "$(verdict --checkpoint kept)" = intact ]
	unseen db delete $table 3
	[ "$(verdict)" = 'removed 3' ]

	unseen db delete $table 4
	unseen db put audit/cell_audit_head <short
	[ "$(verdict)" = intact ]
	[ "$(verdict --checkpoint kept)" = 'removed 3' ]
	blocks_add 5 6
	[ "$(verdict --checkpoint kept)" = 'replaced 4' ]
}

@test "an entry expires, and the chain still has an older checkpoint" {
	order glance 1
	order rent 2
	until_so 60 is_drained
	cell audit verify --save kept
	until_so 60 prints rented entries .action --program vault
	[ "$(cell audit verify --checkpoint kept --json | jq .expired)" = 1 ]
	cell audit export >trail
	[ "$(verdict --checkpoint kept trail)" = intact ]
}

@test "entries wait on the disk while the tables are away, and health says so" {
	health_says() { [[ $(cell health audit 2>&1) == *"$1"* ]]; }
	order visit 1
	cell -q disable celldb
	run ! order visit 2
	until_so 60 health_says 'audit entries cannot enter the chain'
	node_kill audit
	echo rubbish >"$CELL_STATEDIR/audit.shipped/1.entries"
	cell -q enable celldb
	until_so 60 health_says '1.entries away'
	[[ $(outcomes visited) == '1:ok 1:started 2:'*' 2:started' ]]
	rm "$CELL_STATEDIR/audit.shipped/1.entries"
	cell audit verify
	cell health audit
}

# syncs METHOD FIRST N: those of the database, the program and the auditor, for N calls in a row
syncs() {
	local pid tracer pids
	pids=$(node_pids celldb && node_pids vault && node_pids audit)
	strace -f -qq -y -o calls -e trace=fsync,fdatasync,msync,pwrite64,pwritev -p "$pids" 3>&- &
	tracer=$!
	for pid in $pids; do
		until_so 60 is_traced "$pid"
	done
	"$vault/writers" "$1" 1 "$2" "$3" >/dev/null
	kill $tracer
	wait $tracer || true
	# The journal is open with O_DSYNC.
	grep -c 'sync(\|pwrite.*journal' calls
}
is_traced() { ! grep -q '^TracerPid:[[:space:]]*0$' "/proc/$1"/task/*/status; }

@test "the entries of a group commit share a row, and each reaches the chain once" {
	order rent 1
	until_so 60 is_drained
	cell -q outbox hold vault
	[ "$("$vault/writers" Rent 64 2 6000)" = 6000 ]
	rows=$(cell db count vault/cell_outbox)
	echo "# 6,000 entries in $rows rows" >&3
	((rows < 3000))
	node_kill celldb
	until_so 60 cell -q outbox release vault
	until_so 60 is_drained
	entries .arguments.id --action rented --outcome ok | sort -n | cmp - <(seq 6001)
	[ "$(verdict)" = intact ]
}

@test "an audited commit has no second sync" {
	[ "$(id -u)" -eq 0 ] || skip "only root may trace a cell"
	order rent 1
	until_so 60 is_drained
	# The drain has syncs of its own, for which no caller waits. A backup pauses it like this.
	exec {pause}>"$CELL_STATEDIR/celldb/outbox.pause"
	chmod 644 "$CELL_STATEDIR/celldb/outbox.pause"
	flock "$pause"
	plain=$(syncs RentQuietly 1000 200)
	audited=$(syncs Rent 2000 200)
	flock -u "$pause"
	echo "# syncs of 200 commits: $plain plain, $audited audited" >&3
	((plain >= 200 && audited >= 200 && audited < plain + 50))
	until_so 60 is_drained
	[ "$(entries .number --action rented | wc -l)" = 201 ]
}
