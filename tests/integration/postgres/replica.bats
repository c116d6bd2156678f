#!/usr/bin/env bats
# postgres::table(replica = …) with a real standby, in each state that one can have.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	postgres_skip
	node_start
	postgres_start wal_keep_size=200MB
	cell -q run macro
	cell -q run postgres
	project_enter "$dir/project" shop
	cp "$CELL_TOP/tests/integration/postgres/replica.c" .
	cellc $flags -o shop replica.c $libs
	sql "INSERT INTO item VALUES (1, 1, '')"
	standby=$PG_DIR/standby
	pg_as "$PG_BIN/pg_basebackup" -D "$standby" -R -c fast --no-sync
}

teardown() {
	[ -z "${frozen:-}" ] || kill -CONT $frozen
	[ -z "${standby_job:-}" ] || standby_stop
	[ -z "${other_core:-}" ] || dir=$other core=$other_core CELL_RUNDIR=$other/run node_stop
	postgres_stop
	node_stop
}

standby_start() {
	pg_as "$PG_BIN/postgres" -D "$standby" -k "$PG_SOCKET" -p 5433 -c listen_addresses= -c fsync=off \
		-c max_prepared_transactions=16 -c shared_buffers=16MB >>"$dir/standby.log" 2>&1 3>&- &
	standby_job=$!
	until_so 60 "$PG_BIN/pg_isready" -q -p 5433
	standby_pid=$(head -1 "$standby/postmaster.pid")
}

standby_stop() {
	kill -QUIT "$standby_pid" || true
	wait "$standby_job" || true
	standby_job=
}

standby_name() { printf 'replica.east.%s\n' 'host = /state/s' 'port = 5433' >>"$PG_STATE/postgres.conf"; }

standby_sql() { PGPORT=5433 sql "$1"; }

standby_pause() {
	standby_sql 'SELECT pg_wal_replay_pause()'
	until_so 30 prints paused standby_sql 'SELECT pg_get_wal_replay_pause_state()'
}

served() { cell postgres --json | jq '.replicas[0].reads // 0'; }

serves() {
	local before
	before=$(served)
	./shop get
	[ "$(served)" != "$before" ] || return
	! health_says replica
}

standby_use() {
	standby_start
	standby_name
	until_so 60 serves
}

# other_start: a second node, in $other, whose cell postgres uses the same primary
other_start() {
	local dir core CELL_RUNDIR CELL_STATEDIR
	NODE_NAME=other$$ node_start
	other=$dir other_core=$core
	mkdir -p "$CELL_STATEDIR"
	cp -al "$PG_STATE" "$CELL_STATEDIR"
	cell -q run postgres
}

health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }
has_logged() { grep -rq "$1" "$CELL_RUNDIR"/log/postgres*; }

# shows TEXT STEP...
shows() {
	run -0 ./shop "${@:2}"
	[ "${lines[*]}" = "$1" ]
}

@test "a standby that is behind serves only the reads that allow it" {
	until_so 30 health_says 'add replica.east.host to postgres.conf'
	shows 1 get
	standby_use
	standby_pause
	sql "UPDATE item SET value = 2; INSERT INTO item VALUES (2, 100, '')"
	shows '1 1 1 2 2' get count sum fresh recent
	shows '1 3 2 103' visit get add get count sum
	shows '1 4' get raise get
	until_so 30 health_says 'replica east is more than 5 s behind'
	other_start
	shows '1 5' get "add@$other/run" get
	[ "$(CELL_RUNDIR=$other/run cell postgres --json | jq .commits)" = 1 ]
	standby_sql 'SELECT pg_wal_replay_resume()'
	until_so 60 serves
	shows 5 get
}

@test "reads go on while the standby is frozen, stopped or promoted" {
	standby_use
	frozen="$standby_pid $(pgrep -P "$standby_pid")"
	kill -STOP $frozen
	shows '1 1 1' get count sum
	until_so 30 health_says 'replica east serves no reads'
	kill -CONT $frozen
	frozen=
	until_so 60 serves

	standby_stop
	shows '1 1 1' get count sum
	until_so 30 health_says 'replica east serves no reads'
	standby_start
	until_so 60 serves

	standby_sql 'SELECT pg_promote()'
	standby_sql 'UPDATE item SET value = 666'
	shows '1 1' get sum
	until_so 30 health_says 'it is not a standby'
}

@test "a standby of another history is never read, however far its log is" {
	rm "$standby/standby.signal" "$standby/postgresql.auto.conf"
	standby_start
	standby_sql "DROP TABLE IF EXISTS cell.heartbeats; UPDATE item SET value = 666"
	standby_sql 'SELECT pg_switch_wal(); CHECKPOINT'
	standby_stop
	pg_as touch "$standby/standby.signal"
	standby_start
	standby_name
	until_so 30 health_says 'of another cluster'
	shows '1 1' get sum
}

@test "the primary finishes a cursor whose standby dies, unless its rows have changed" {
	sql "INSERT INTO item SELECT i, i, repeat('x', 10000) FROM generate_series(2, 4000) i"
	standby_use
	until_so 60 prints 4000 standby_sql 'SELECT count(*) FROM item'
	standby_pause
	sql 'UPDATE item SET value = 4001 WHERE id = 4000'
	shows 8002000 sum
	MEANWHILE="kill -QUIT $standby_pid" shows 8002001 sum

	standby_stop
	standby_start
	until_so 60 serves
	MEANWHILE="./shop add && kill -QUIT $standby_pid" run ! ./shop sum
	[[ $output == *'the rows have changed'* ]]
}

@test "a standby does not serve nested members that another node has changed" {
	sed -i 's/^#define HOUR_MS.*/&\nstruct size { int64_t width; };/
		s/^\tconst char \*text;/& const struct size *size;/' replica.c
	cellc $flags -o shop replica.c $libs
	standby_use
	other_start
	CELL_RUNDIR=$other/run cell -q run macro
	sed -i 's/int64_t width/[[postgres::renamed(from = "width")]] int64_t depth/' replica.c
	mkfifo line
	./shop get 'cat line' get >out 2>&1 3>&- &
	reader=$!
	exec 7>line
	CELL_RUNDIR=$other/run cellc $flags -c replica.c
	sql 'UPDATE item SET value = 2'
	until_so 60 prints 2 standby_sql 'SELECT value FROM item'
	exec 7>&-
	wait $reader || true
	grep 'width, which is gone' out

	# Heartbeats do not hold up a drain.
	cell -q retire postgres
	until_so 60 has_logged drained
	run ! has_logged drain_timeout
}

@test "a new setting of the role reaches the connections to a standby" {
	sql "CREATE ROLE app LOGIN IN ROLE pg_read_all_data, pg_write_all_data; GRANT ALL ON SCHEMA cell TO app;
		ALTER ROLE app SET shop.item = 1; ALTER TABLE item ENABLE ROW LEVEL SECURITY;
		CREATE POLICY own ON item USING (id = current_setting('shop.item')::int)"
	sed -i 's/^user = .*/user = app/' "$PG_STATE/postgres.conf"
	sql "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND datname IS NOT NULL"
	standby_use
	sql 'ALTER ROLE app SET shop.item = 2'
	until_so 30 prints '{shop.item=2}' standby_sql 'SELECT setconfig FROM pg_db_role_setting'
	run -3 ./shop get
}

# PostgreSQL 15.19 and later see to that themselves.
@test "the end of BYPASSRLS reaches the prepared statements of a standby that was behind" {
	sql 'CREATE ROLE app LOGIN BYPASSRLS IN ROLE pg_read_all_data, pg_write_all_data;
		GRANT ALL ON SCHEMA cell TO app; ALTER TABLE item ENABLE ROW LEVEL SECURITY'
	sed -i 's/^user = .*/user = app/' "$PG_STATE/postgres.conf"
	sql "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND datname IS NOT NULL"
	standby_use
	standby_pause
	sql 'ALTER ROLE app NOBYPASSRLS'
	# Meanwhile the cell sees the change on the primary.
	until_so 30 health_says 'replica east is more than 5 s behind'
	for _ in {1..10}; do shows 1 get; done
	standby_sql 'SELECT pg_wal_replay_resume()'
	until_so 30 prints f standby_sql "SELECT rolbypassrls FROM pg_roles WHERE rolname = 'app'"
	for _ in {1..10}; do run -3 ./shop get; done
}
