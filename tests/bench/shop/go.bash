# The side of Go in shop.sh: three servers, and PostgreSQL with two standbys, of which one must confirm.
# shellcheck disable=SC2034,SC2154 # variables of shop.sh

load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/bench/servers"

PG_BIN=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -1)
PG_USER=$(id -un)
[ "$EUID" -ne 0 ] || PG_USER=nobody
PG_GROUP=$(id -g "$PG_USER")

sql() { "$PG_BIN/psql" -XAtq -F ' ' -v ON_ERROR_STOP=1 -c "$1"; }

# pg_run NAME PORT
pg_run() {
	pg_as "$PG_BIN/pg_ctl" -s -D "$pg/$1" -l "$pg/$1.log" start -o "-k '' -h $host -p $2" ||
		die "postgres: $(tail -n 3 "$pg/$1.log")"
	roots+=("$(head -n 1 "$pg/$1/postmaster.pid")")
}

# Cell encrypts all that goes between servers, so PostgreSQL does that too.
pg_start() {
	local i
	pg=$TMPDIR/pg
	export PGHOST=$host PGPORT=5432 PGUSER=bench PGDATABASE=postgres PGSSLMODE=require
	install -d -o "$PG_USER" "$pg"
	pg_as test -w "$pg" || die "user $PG_USER cannot reach $data"
	pg_as "$PG_BIN/initdb" -D "$pg/primary" -U bench -A trust -E UTF8 --locale=C >/dev/null
	pg_as openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench \
		-keyout "$pg/primary/server.key" -out "$pg/primary/server.crt" 2>/dev/null
	printf '%s\n' 'ssl = on' "synchronous_standby_names = 'ANY 1 (*)'" >>"$pg/primary/postgresql.conf"
	printf 'hostssl %s all 127.0.0.0/8 trust\n' all replication >"$pg/primary/pg_hba.conf"
	pg_run primary 5432
	for i in 1 2; do
		pg_as env HOME="$pg" "$PG_BIN/pg_basebackup" -D "$pg/standby$i" -R -c fast
		HOME=$pg pg_run standby$i $((5432 + i))
	done
	until_so 30 prints 2 sql "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'" ||
		die "the standbys of postgres do not follow"
}

go_run() { SHOP_SMTP=$smtp GOGC=400 exec shop-peer serve "$1"; }

go_start() {
	local i
	[ -x "$PG_BIN/postgres" ] || die "install postgresql"
	pg_start
	shop-peer migrate
	sql "INSERT INTO account SELECT 'user' || i, sha256(('key' || i)::bytea), 'user' || i || '@example.org',
			sha256(gen_random_uuid()::text::bytea) FROM generate_series(1, $n_customers) i;
		INSERT INTO product SELECT 'p' || i, 'Spring sencha', 'Green tea of the first harvest.', 450, $stock
			FROM generate_series(1, $n_products) i;
		ANALYZE account, product"
	for ((i = 1; i <= n_customers; i++)); do echo "user$i key$i"; done >users
	for i in 1 2 3; do peer_start go$i go_run; done
	roots+=("${pids[@]}") doors=("${urls[@]}")
}

go_stop() {
	local server
	[ ${#pids[@]} -eq 0 ] || { kill "${pids[@]}"; wait "${pids[@]}"; } 2>/dev/null
	for server in "$TMPDIR"/pg/*/postmaster.pid; do
		[ ! -e "$server" ] || pg_as "$PG_BIN/pg_ctl" -s -D "${server%/*}" -m immediate stop
	done
}

go_target() { target=(--postgres "host=$host"); }

# go_counters: a transaction that writes is to PostgreSQL what an entry is to Raft
go_counters() { sql "SELECT 'entries', pg_snapshot_xmax(pg_current_snapshot())"; }

go_books() {
	sql "SELECT (SELECT count(*) FROM purchase WHERE state = 'paid'), (SELECT sum($stock - stock) / 3 FROM product),
		(SELECT sum(jsonb_array_length(entries)) FROM audit_block), (SELECT sum(count) FROM event_count)"
}
