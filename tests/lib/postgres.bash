# A PostgreSQL server of one's own, for bats files that have a node:
#
#	load "$CELL_TOP/tests/lib/node"
#	load "$CELL_TOP/tests/lib/postgres"
#	setup() { node_start; postgres_start; cell -q run postgres; }
#	teardown() { postgres_stop; node_stop; }
#
# It listens on a socket in the state folder of the cell postgres, and nowhere else, and runs as
# the user that cells run as: never root.

# has_postgres: whether there are the cell and a server to start; sets $PG_BIN
has_postgres() {
	PG_BIN=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -1)
	[[ -x $PG_BIN/postgres && -x $CELL_BUILD/cells/postgres/postgres ]]
}

# postgres_skip: skip the test, and say so, without them. Not for setup_file.
postgres_skip() { has_postgres || skip 'it needs "make postgres", and the package postgresql'; }

# pg_as COMMAND...: as the user that the server runs as
pg_as() {
	if [ "$EUID" -eq 0 ]; then
		setpriv --reuid "$PG_USER" --regid "$PG_GROUP" --clear-groups -- "$@"
	else
		"$@"
	fi
}

# pg_data: an empty database, which is made once for all tests of a run
pg_data() {
	local made=${TEST_SHARED:-$BATS_RUN_TMPDIR}/pg-data

	if [ ! -e "$made" ]; then
		pg_as "$PG_BIN/initdb" -D "$PG_DIR/data" -U owner -A trust -E UTF8 --locale=C --no-sync \
			--wal-segsize=1 >"$dir/initdb" 2>&1 || { cat "$dir/initdb"; return 1; }
		# Each test copies this folder, and template0 is a third of it.
		pg_as "$PG_BIN/postgres" --single -D "$PG_DIR/data" -c fsync=off -c exit_on_error=on postgres \
			>"$dir/initdb" 2>&1 <<-'SQL' || { cat "$dir/initdb"; return 1; }
				ALTER DATABASE template0 IS_TEMPLATE false
				DROP DATABASE template0
			SQL
		# Another test may be making it at the same time. The first one wins.
		cp -a "$PG_DIR/data" "$made.$$"
		mv -T "$made.$$" "$made" 2>/dev/null || rm -r "$made.$$"
	else
		cp -a "$made" "$PG_DIR/data"
	fi
}

# postgres_start [SETTING=VALUE ...]: a server with an empty database, and a postgres.conf for it
postgres_start() {
	postgres_skip
	PG_USER=$(id -un)
	if [ "$EUID" -eq 0 ]; then
		PG_USER=nobody
		! id cell >/dev/null 2>&1 || PG_USER=cell
	fi
	PG_GROUP=$(id -g "$PG_USER")
	PG_DIR=$dir/pg PG_STATE=$CELL_STATEDIR/postgres
	PG_SOCKET=$PG_STATE/s
	mkdir -p "$PG_DIR" "$PG_SOCKET"
	[ "$EUID" -ne 0 ] || chown "$PG_USER" "$PG_DIR" "$PG_STATE" "$PG_SOCKET"
	# The way to the socket, for a server that is not of the node's user.
	chmod 711 "$CELL_STATEDIR" "$PG_STATE"
	export PGHOST=$PG_SOCKET PGDATABASE=postgres PGUSER=owner
	pg_data
	cat >"$PG_STATE/postgres.conf" <<-CONF
		# Inside, the state folder is /state.
		host = /state/s
		user = owner
		dbname = postgres
		pool = 6
	CONF
	pg_server "$@"
}

# pg_server [SETTING=VALUE ...]: start the server on what is there; PGPORT is its port
pg_server() {
	local setting options=()

	for setting in fsync=off max_prepared_transactions=16 max_connections=40 listen_addresses= \
		shared_buffers=16MB "$@"; do
		options+=(-c "$setting")
	done
	pg_as "$PG_BIN/postgres" -D "$PG_DIR/data" -k "$PG_SOCKET" "${options[@]}" >>"$dir/pg.log" 2>&1 3>&- &
	PG_JOB=$!
	until "$PG_BIN/pg_isready" -q; do
		kill -0 "$PG_JOB" || { cat "$dir/pg.log"; return 1; }
		sleep 0.05
	done
	PG_PID=$(pg_as head -1 "$PG_DIR/data/postmaster.pid")
}

# pg_is_detached ID: no process has this shared memory
pg_is_detached() { awk -v id="$1" '$2 == id && $7 > 0 { exit 1 }' /proc/sysvipc/shm; }

# pg_kill SIGNAL: end it, and wait until it has ended
pg_kill() {
	local memory
	memory=$(awk 'NR == 7 { print $2 }' "$PG_DIR/data/postmaster.pid" 2>/dev/null) || true
	kill "-$1" "$PG_PID" 2>/dev/null || true
	wait "$PG_JOB" || true
	PG_PID=
	# The children of a killed server end later, and no new server starts before that.
	[ "$1" != KILL ] || until_so 30 pg_is_detached "$memory"
}

# pg_pooler: PgBouncer before it, which gives each transaction any session; PG_POOLER is its port
pg_pooler() {
	PG_POOLER=6432
	cat >"$PG_DIR/pgbouncer.ini" <<-INI
		[databases]
		postgres = host=$PG_SOCKET port=5432 dbname=postgres user=owner
		[pgbouncer]
		listen_addr =
		listen_port = $PG_POOLER
		unix_socket_dir = $PG_SOCKET
		auth_type = any
		pool_mode = transaction
		default_pool_size = 3
		pidfile = $PG_DIR/pgbouncer.pid
	INI
	chmod 644 "$PG_DIR/pgbouncer.ini"
	pg_as pgbouncer "$PG_DIR/pgbouncer.ini" >"$dir/pgbouncer.log" 2>&1 3>&- &
	PG_POOLER_JOB=$!
	until [ -S "$PG_SOCKET/.s.PGSQL.$PG_POOLER" ]; do
		kill -0 "$PG_POOLER_JOB" || { cat "$dir/pgbouncer.log"; return 1; }
		sleep 0.05
	done
}

postgres_stop() {
	if [ -n "${PG_POOLER_JOB:-}" ]; then
		# After SIGTERM, PgBouncer 1.23 and later wait for their clients.
		kill -9 "$(cat "$PG_DIR/pgbouncer.pid")"
		wait "$PG_POOLER_JOB" || true
		PG_POOLER_JOB=
	fi
	[ -z "${PG_PID:-}" ] || pg_kill QUIT
	unset PGHOST PGDATABASE PGUSER PGPORT
}

# sql TEXT: what psql prints, plain
sql() { "$PG_BIN/psql" -X -q -A -t -v ON_ERROR_STOP=1 -c "$1"; }
