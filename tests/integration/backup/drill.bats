#!/usr/bin/env bats
# An application on SMTP, Stripe, S3 and PostgreSQL is restored as a copy, which reaches none of them.
# shellcheck disable=SC2154 # the libraries set them

load mesh
load ../mail/smtp
load ../s3/server
load "$CELL_TOP/tests/lib/clock"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	postgres_skip
	cd "$BATS_TEST_TMPDIR" || return
	work=$PWD pg_ip=127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).200
	pg_home=$(folder_new pg)
	chmod 755 "$pg_home"
	dir=$pg_home CELL_STATEDIR=$pg_home/state postgres_start "listen_addresses=$pg_ip"
	sql 'CREATE DATABASE staging'
	export -n PGHOST PGDATABASE PGUSER
	smtp_start
	s3_start
	python3 -B "$CELL_TOP/tests/integration/payment/stripe_stub.py" 2>stripe.log 3>&- &
	pids=($!)
	until_so 60 test -s port
	python3 -B "$BATS_TEST_DIRNAME/counter.py" "smtp=${smtp_url#*//}" "stripe=127.0.0.1:$(<port)" \
		"partner=127.0.0.1:$(<port)" "s3=127.0.0.1:$(<"$s3/port")" "pg=$pg_ip:5432" 2>counter.log 3>&- &
	pids+=($!)
	until_so 60 test -s pg.port
}

teardown() {
	[ -n "${pids:-}" ] || return 0
	mesh_stop
	clock_stop
	kill "${pids[@]}"
	smtp_stop
	s3_stop
	postgres_stop
	rm -rf "$pg_home"
}

counted() { echo "127.0.0.1:$(<"$work/$1.port")"; }
members() { "$PG_BIN/psql" -XAt -h "$pg_ip" -U owner -d "$1" -c 'SELECT name FROM member ORDER BY 1' | xargs; }
club() { cell call club "$1" "{${2:+\"name\": \"$2\"}}"; }
n_mails() { cell mail list --json --to "$1" -n 1000 | jq '.mails | length'; }
has_more_mails() { [ "$(n_mails "$1")" -gt "$2" ]; }
# in_env NAME VERB...: as on a server that --env has reached
in_env() { CELL_REMOTE_ENV=$1 cell "${@:2}" --env "$1"; }

# postgres_use HOST:PORT DATABASE
postgres_use() {
	mkdir -p "$CELL_STATEDIR/postgres"
	printf 'host = %s\nport = %s\nuser = owner\ndbname = %s\n' "${1%:*}" "${1#*:}" "$2" >"$CELL_STATEDIR/postgres/postgres.conf"
	chmod 600 "$CELL_STATEDIR/postgres/postgres.conf"
}

club_deploy() {
	sed "s|PARTNER|http://$(counted partner)|" "$BATS_TEST_DIRNAME/club.c" >"$work/club.c"
	mkdir -p "$dir/club/.cell"
	(
		cd "$dir/club" || exit
		cp "$work/club.c" .
		printf 'Subject: Your fee\n\nPlease pay, {{name}}.\n' >due.txt
		# shellcheck disable=SC2016 # for make
		echo 'include $(shell cellc --makefile)' >Makefile
		printf '[project]\nprogram = club\n' >.cell/project
		printf '[cell]\nexec = build/club\nready-timeout = 2m\n[sandbox]\nhosts = http://%s\n[uses]\n' "$(counted partner)" >club.cell
		printf '[app]\ncells = club\n[env production]\nservers = ssh://nowhere.invalid\n' >club.app
		cell -q build --fix
		in_env production deploy -q
	)
}

production_start() {
	servers_new 1
	postgres_use "$(counted pg)" postgres
	smtp_url=smtp://$(counted smtp) smtp_use
	cell -q secret set s3 --cell blob <<<ada:sesame
	cell -q blob s3 --secret s3 "http://$(counted s3)/bucket/production"
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	cell -q payment stripe stripe-key "http://$(counted stripe)" --cell club --no-search
	club_deploy
	for method in enrol charge write_to; do club $method ada; done
	club tell
	until_so 60 smtp_got reminded@example.org
	[ "$(sort -u connections | xargs)" = 'partner pg s3 smtp stripe' ]
}

@test "the copy of a node takes no server from the environment" {
	servers_new 1
	cell -q backup node.tar
	mesh_down 1
	rm -r "$CELL_STATEDIR"
	cell -q restore --copy node.tar
	PGHOST=127.0.0.1 PGPORT=$(<pg.port) PGUSER=owner PGDATABASE=postgres mesh_again 1
	run ! cell postgres status
	[[ $output == *'waits in this copy'* ]]
	[ ! -e connections ]
	postgres_use "$pg_ip:5432" staging
	cell postgres status
}

@test "a copy reaches no server of the original, and works on its own" {
	production_start
	cell -q backup --mesh mesh.tar
	mesh_down 1
	: >connections

	clock_start 5
	servers_new 2
	postgres_use "$pg_ip:5432" staging
	cell -q secret set s3 --cell blob <<<ada:sesame
	cell -q blob s3 --secret s3 "$bucket/staging"
	run -0 in_env staging restore mesh.tar
	[[ $output == *'this makes a copy'* ]]
	[ "$(cell secret list --json | jq -r '.secrets[].name')" = s3 ]
	reminders=$(n_mails reminded@example.org)

	club enrol bob
	club write_to bob
	run ! club charge bob
	run ! club tell
	[[ $output == *'cell restore --release egress'* ]]
	# The copy works in each minute of an hour.
	for _ in {1..60}; do
		test_clock skip 60
		until_so 120 club enrol bob
	done
	[ "$(<connections)" = '' ]
	[ "$(members postgres), $(members staging)" = 'ada, bob' ]
	[ "$(s3_count production)" = 1 ]
	[ "$(s3_count staging)" -gt 0 ]
	# The backup may have one run that waits, and one mail in its outbox.
	run ! has_more_mails reminded@example.org $((reminders + 2))

	cell restore --release schedules --release egress
	until_so 120 has_more_mails reminded@example.org $((reminders + 2))
	club tell
	[ "$(sort -u connections)" = partner ]
	mesh_down 2
	clock_stop

	mesh_again 1
	servers_at 1
	until_so 120 club enrol eve
	[ "$(cell blob get club/cards ada)" = ada ]
	[ "$(cell payment list --json | jq -r '.payments[].reference')" = ada ]
}
