/* The same rows in SQLite, with a write-ahead log and synchronous=FULL: another B-tree. */
#include "rows.h"

#include <sqlite3.h>
#include <stdio.h>
#include <unistd.h>

static sqlite3 *db;
static sqlite3_stmt *put, *get, *scan;

static void must(int r, int expected)
{
	if (r != expected)
		bench_die("SQLite: %s", sqlite3_errmsg(db));
}

static void run_sql(const char *sql)
{
	must(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
}

static sqlite3_stmt *prepare(const char *sql)
{
	sqlite3_stmt *statement = NULL;

	must(sqlite3_prepare_v2(db, sql, -1, &statement, NULL), SQLITE_OK);
	return statement;
}

/* Each write gives its rows another balance. */
static void accounts_write(const uint64_t *ids, size_t n)
{
	static int64_t balance;
	char owner[TABLE_OWNER_BYTES + 1];

	balance = balance % 1000 + 1;
	run_sql("BEGIN IMMEDIATE");
	for (size_t i = 0; i < n; i++) {
		table_owner(owner, ids[i]);
		(void)sqlite3_bind_int64(put, 1, (sqlite3_int64)ids[i]);
		(void)sqlite3_bind_text(put, 2, owner, TABLE_OWNER_BYTES, SQLITE_STATIC);
		(void)sqlite3_bind_int64(put, 3, rows_city(ids[i]));
		(void)sqlite3_bind_int64(put, 4, 1000 + balance);
		must(sqlite3_step(put), SQLITE_DONE);
		must(sqlite3_reset(put), SQLITE_OK);
	}
	run_sql("COMMIT");
}

static void accounts_load(uint64_t first)
{
	uint64_t ids[ROWS_BATCH];

	for (size_t i = 0; i < ROWS_BATCH; i++)
		ids[i] = first + i;
	accounts_write(ids, ROWS_BATCH);
}

/* Run STATEMENT, which selects id, owner and city, and check its rows. Returns their number.
 */
static size_t accounts_select(sqlite3_stmt *statement)
{
	size_t n = 0;
	int r;

	for (; (r = sqlite3_step(statement)) == SQLITE_ROW; n++)
		rows_check((uint64_t)sqlite3_column_int64(statement, 0),
			   (const char *)sqlite3_column_text(statement, 1),
			   (uint32_t)sqlite3_column_int64(statement, 2));
	must(r, SQLITE_DONE);
	must(sqlite3_reset(statement), SQLITE_OK);
	return n;
}

static void account_read(uint64_t id)
{
	(void)sqlite3_bind_int64(get, 1, (sqlite3_int64)id);
	if (accounts_select(get) != 1)
		bench_die("no row %llu", (unsigned long long)id);
}

static size_t accounts_scan(uint32_t first)
{
	(void)sqlite3_bind_int64(scan, 1, first);
	(void)sqlite3_bind_int64(scan, 2, first + TABLE_SCAN_CITIES - 1);
	return accounts_select(scan);
}

static void checkpoint(void)
{
	run_sql("PRAGMA wal_checkpoint(FULL)");
}

static void begin(const struct scale_side *side)
{
	static const struct rows_ops ops = { accounts_load, account_read, accounts_scan,
					     accounts_write, checkpoint };
	char path[512];

	(void)snprintf(path, sizeof path, "%s/account.db", side->data);
	must(sqlite3_open(path, &db), SQLITE_OK);
	/* It reads through a map of the file, as celldb does. */
	run_sql("PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA mmap_size=2000000000;"
		"CREATE TABLE account (id INTEGER PRIMARY KEY, owner TEXT NOT NULL,"
		" city INTEGER NOT NULL, balance INTEGER NOT NULL);"
		"CREATE INDEX account_city ON account (city)");
	put = prepare("INSERT INTO account VALUES (?1, ?2, ?3, ?4) ON CONFLICT (id)"
		      " DO UPDATE SET owner = ?2, city = ?3, balance = ?4");
	get = prepare("SELECT id, owner, city, balance FROM account WHERE id = ?1");
	scan = prepare("SELECT id, owner, city, balance FROM account"
		       " WHERE city BETWEEN ?1 AND ?2 ORDER BY city, id");
	rows_begin(&ops, getpid());
}

static void footprint(const struct scale_side *side)
{
	rows_footprint(side, "account.db");
}

const struct scale_part scale_rows_sqlite = {
	"Rows in SQLite",
	(const struct scale_step[]){ { begin, 1 },
				     { rows_load, SCALE_SLICES },
				     { footprint, 1 },
				     { rows_read_hot, SCALE_ROUNDS },
				     { rows_read, SCALE_ROUNDS },
				     { rows_scan, SCALE_ROUNDS },
				     { rows_write, 3 },
				     { rows_scatter, 3 },
				     { 0 } },
};
