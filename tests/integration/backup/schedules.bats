#!/usr/bin/env bats
# After a restore with --to, the tables are newer than the state of schedules and of the audit trail.
# shellcheck disable=SC2154 # the libraries set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 2))}

load mesh

setup_file() { SHOP_USES='jobs = app macro' shop_build "$BATS_TEST_DIRNAME/schedules.c"; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR"
	servers_new 1
	cell -q secret set shop-key --cell shop <<<sesame
	cell -q db shards 1
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[1]}"
	cell -q deploy "${home[1]}/shop"
	until_so 60 has_runs running
	cell -q backup --mesh --every 1d --continuous saves
	until_so 120 compgen -G 'saves/continuous-*.json'
}
teardown() { mesh_stop; }

has_runs() { [[ $(cell jobs list --state "$1" shop/settle --json) == *"${2:-Z}"* ]]; }
has_effect() { column effect run | grep -q "^$1"; }
shipped_since() { [ "$(jq .last_ms saves/continuous-*.json)" -gt $(($1 + 1000)) ]; }
shipped_now() { until_so 120 shipped_since "$(date +%s%3N)"; }
accrued_since() { [[ $(column effect run | grep ^accrue | sort | tail -1) > "accrue $1" ]]; }

# has_signed NODE: a write by hand is an entry of the audit trail
has_signed() { cell -q db put shop/total id=9 n=1 && cell audit verify | grep -q "^$1 "; }

# first_noted: the time of the first round that has the keys of schedules
first_noted() {
	local round
	for round in saves/changes-*/*.tar; do
		tar -xOf "$round" contents.json | jq -e '.round | select(.schedules).time_ms' && return
	done
}

none_ran_twice() {
	until_so 120 accrued_since "$(date -u +%FT%TZ)"
	[ "$(column effect run | sort | uniq -d)" = '' ]
}

@test "no time of a lone server runs twice, and the restore says which may lack their run" {
	web 1 /orders --json '{"id": 1}'
	until_so 60 has_effect settle
	shipped_now
	servers_lose 1

	servers_new 2
	run -0 cell restore --same-mesh --to now saves
	none_ran_twice
	[[ $output == *"schedules skip their times from"* ]]
	has_runs failed 'the full backup'
}

@test "no time of two servers runs twice, a failed run is in view, and the later server's key is known" {
	mesh_up 2
	servers_join 2 1
	until_so 30 servers_are 1 2
	servers_at 2
	until_so 60 has_signed "${name[2]}"
	servers_at 1
	until_so 120 first_noted
	joined_ms=$(first_noted)
	web 1 /orders --json '{"id": 1}'
	until_so 60 has_effect settle
	web 1 /orders --json '{"id": 2}'
	until_so 60 has_runs failed 'the books are shut'
	cell -q db delete shop/purchase 2
	shipped_now
	servers_lose 1 2

	servers_new 3 4
	run -0 cell restore --same-mesh --to now saves
	none_ran_twice
	[[ $output == *"schedules skip their times from"*" to $(date -u -d "@${joined_ms::-3}" +%FT%T)"* ]]
	until_so 60 has_runs failed 'the books are shut'
	cell audit verify | grep "^node2-"
}

@test "jobs reads the note of a restore in format 1" {
	cp "$CELL_TOP/tests/formats/backups-replayed-1" "${home[1]}/state/jobs/replayed"
	kill -9 "$(cell ps --json | jq '.. | objects | select(.cell == "jobs").pid')"
	until_so 60 has_runs failed 'the full backup'
}

@test "jobs reads the mark of a review in format 1" {
	cp "$CELL_TOP/tests/formats/backups-replayed-1" "${home[1]}/state/jobs/replayed"
	install -D /dev/null "${home[1]}/state/jobs/$(<"$CELL_TOP/tests/formats/backup-reviewed-1")"
	kill -9 "$(cell ps --json | jq '.. | objects | select(.cell == "jobs").pid')"
	web 1 /orders --json '{"id": 1}'
	until_so 60 has_effect settle
	run ! has_runs failed 'the full backup'
}
