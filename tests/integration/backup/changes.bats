#!/usr/bin/env bats
# The changes of a continuous backup: a time in the past, a gap, --keep, and S3.
# shellcheck disable=SC2154 # the libraries set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 2))}

load mesh
load ../s3/server
load "$CELL_TOP/tests/lib/replicas"

setup_file() { shop_build; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR"
	[[ $BATS_TEST_DESCRIPTION != *trimmed* ]] || export CELL_CELLDB_BEHIND=1K
	servers_new 1
}
teardown() {
	[ -z "${s3:-}" ] || s3_stop
	mesh_stop
}

shop_start() {
	cell -q secret set shop-key --cell shop <<<sesame
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[1]}"
	cell -q db shards 2
	cell -q deploy "${home[1]}/shop"
	until_so 60 web 1 /key
}
order() { web 1 /orders --json "{\"id\": $1}"; }
shipped_since() { [ "$(cat "$saves"/continuous-*.json 2>/dev/null | jq -s 'map(.last_ms) | max // 0')" -gt $(($1 + 1000)) ]; }
shipped_now() { until_so 120 shipped_since "$(date +%s%3N)"; }
health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }
has_chains() { [ "$(find "$saves" -name 'continuous-*.json' | wc -l)" = "$1" ]; }

@test "a gap fails the health, and a restore says where it can stop" {
	saves=saves
	shop_start
	order 1
	cell -q backup --mesh --every 1d --continuous saves
	shipped_now
	order 2
	cell -q db delete shop/parcel 1
	until_so 60 prints "$(seq 2)" column bill purchase
	shipped_now
	order 3
	shipped_now
	rounds=(saves/changes-*/*.tar)
	run ! cell -q restore "${rounds[0]}"
	[[ $output == *"has only changes"* ]]
	rm "${rounds[-1]}"
	until_so 60 health_says 'the continuous backup has a gap'
	cp -r saves broken
	sh -c "$(cell backup --schedule | sed -n 's/^to begin a new full backup, run: //p')"
	until_so 120 has_chains 2
	until_so 60 cell health
	servers_lose 1

	servers_new 2
	run ! cell -q restore --to 2020-01-01T00:00:00Z broken
	[[ $output == *"no full backup with changes is as old"* ]]
	run ! cell -q restore --to now broken
	[[ $output == *"have a gap after"*"is missing; to stop there, give --to "* ]]
	cell -q restore --to "${output##* }" broken
	[ "$(column purchase id)" = "$(seq 2)" ]
	[ "$(column parcel id)" = 2 ]
	run ! cell db rewind shop/purchase --to '1 hour ago' --yes
	[[ $output == *'reaches back only to'* && $output == *restore* ]]
	web 2 /orders --json '{"id": 4}'
	until_so 60 prints $'1\n2\n4' column bill purchase
}

@test "the changes have a large commit that came in pieces" {
	saves=saves
	shop_start
	compile_setup
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/teller.c"
	./teller put
	cell -q backup --mesh --every 1d --continuous saves
	shipped_now
	./teller fill 0 20000 1
	shipped_now
	run ! grep -aq raftN saves/changes-*/*.tar
	servers_lose 1

	servers_new 2
	cell -q restore --to now saves
	[ "$(./teller rounds)" = '1 20000' ]
}

@test "health fails while no round succeeds, and the changes catch up with a trimmed log" {
	saves=saves
	shop_start
	order 1
	cell -q backup --mesh --every 1d --continuous saves
	shipped_now
	exec {lock}>>"${home[1]}/state/backup.shipped/changes.lock"
	flock $lock
	cell -q db delete shop/purchase 1
	for id in {2..40}; do
		order "$id"
	done
	until_so 120 health_says 'the continuous backup is over a minute behind'
	exec {lock}>&-
	shipped_now
	until_so 60 cell health
	# The database raft begins anew.
	grep -aq raftN saves/changes-*/*.tar
	servers_lose 1

	servers_new 2
	cell -q restore --to now saves
	[ "$(column purchase id)" = "$(seq 2 40)" ]
	until_so 60 prints "$(seq 40)" column bill purchase
}

@test "changes go to S3, and --keep removes them with their backup" {
	s3_start
	saves=$s3/bucket/saves
	cell -q secret set s3 --cell blob <<<ada:sesame
	schedule=(cell -q backup --mesh --every 1d --keep 1 --continuous --secret s3 "$bucket/saves")
	"${schedule[@]}"
	shipped_now
	first=$(basename "$saves"/*.tar .tar)
	shop_start
	"${schedule[@]}"
	until_so 120 has_chains 2
	"${schedule[@]}"
	until_so 120 test ! -e "$saves/$first.tar"
	[ -z "$(find "$saves" -path "*$first*" -type f)" ]
	until_so 120 has_chains 2
	order 1
	shipped_now
	servers_lose 1

	servers_new 2
	# A mistake in the options ends it after the warning.
	for url in "$bucket/saves" "$bucket/saves/$(basename "$(find "$saves" -maxdepth 1 -name '*.tar' | sort | tail -1)")"; do
		AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame run ! cell -q restore --same-node "$url"
		[[ $output == *"newer changes lie beside this backup"* ]]
	done
	AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame cell -q restore --to now "$bucket/saves"
	[ "$(column purchase id)" = 1 ]
	until_so 60 books_agree
}

@test "tables and topics that are newer than the full backup come back, also encrypted columns" {
	saves=saves
	compile_setup
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/vault.c" vault -DALL
	cell -q backup --mesh --every 1d --continuous saves
	until_so 120 has_chains 1
	shop_start
	./vault 2>/dev/null
	db_on 1 -q put card id=1 pin=first
	order 1
	shipped_now
	cell -q db rotate-key
	db_on 1 -q put card id=2 pin=second
	order 2
	shipped_now
	servers_lose 1

	servers_new 2
	run -0 cell -q restore --to now saves
	[[ $output == *"shop was deployed after the full backup"* ]]
	[ "$(db_on 2 scan card --json | jq -r .pin)" = $'first\nsecond' ]
	cell -q secret set shop-key --cell shop <<<sesame
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[2]}"
	cell -q deploy "${home[2]}/shop"
	until_so 60 web 2 /orders --json '{"id": 3}'
	[ "$(column purchase id)" = "$(seq 3)" ]
	until_so 60 books_agree
}

@test "changes of format 1 are restored" {
	tar -xzf "$CELL_TOP/tests/formats/backups-changes-1.tar.gz"
	cell -q restore --to now saves
	[ "$(cell db scan vault/card --json | jq -r .pin)" = $'first\nsecond' ]
}

@test "changes with the keys of schedules and of signers are restored" {
	tar -xzf "$CELL_TOP/tests/formats/backups-changes-2.tar.gz"
	cell -q restore --to now --without "@$(jq -r '.servers | keys[1]' saves/continuous-*.json)" saves
	[ "$(cell consensus get jobs/shop/bill)" = '1799000000000000 1799000000000000 old' ]
	[ -e "${home[1]}/state/audit.shipped/signer-$(printf '%064d' 1)" ]
}

@test "a copy does not write into the original's folder on S3" {
	s3_start
	export AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame
	cell -q backup --mesh --keep 2 "$bucket/saves"
	servers_lose 1

	servers_new 2
	cell -q restore --copy "$bucket/saves"
	cell -q restore --release egress
	run ! cell backup --mesh --keep 2 "$bucket/saves"
	[[ $output == *"may be a backup of its original"* ]]
	cell -q backup --mesh --keep 2 "$bucket/own"
	cell -q backup --mesh --keep 2 "$bucket/own"
}
