/* Puts into a table of PostgreSQL: a prepared statement, and a connection for each client. */
#include "bench.h"
#include "kv_load.h"

#include <endian.h>
#include <libpq-fe.h>
#include <string.h>

#define CREATE                                                                               \
	"SET client_min_messages = warning;"                                                 \
	"CREATE TABLE IF NOT EXISTS pair (name text PRIMARY KEY, serial bigint, value bytea)"
#define PUT                                                                                  \
	"INSERT INTO pair VALUES ($1, $2, $3) ON CONFLICT (name) "                           \
	"DO UPDATE SET serial = excluded.serial, value = excluded.value"

static PGconn *idle[LOAD_CLIENTS_MAX];
static size_t n_idle;

static void must(PGconn *conn, PGresult *result)
{
	if (PQresultStatus(result) != PGRES_COMMAND_OK)
		bench_die("postgres: %s", PQerrorMessage(conn));
	PQclear(result);
}

void postgres_use(const char *conninfo, size_t n_clients)
{
	while (n_idle < n_clients) {
		PGconn *conn = PQconnectdb(conninfo);

		if (PQstatus(conn) != CONNECTION_OK)
			bench_die("postgres: %s", PQerrorMessage(conn));
		if (n_idle == 0)
			must(conn, PQexec(conn, CREATE));
		must(conn, PQprepare(conn, "put", PUT, 0, NULL));
		idle[n_idle++] = conn;
	}
}

static PGresult *result_await(struct cell_call *call, PGconn *conn)
{
	while (PQisBusy(conn))
		if (cell_wait_readable(call, PQsocket(conn)) || !PQconsumeInput(conn))
			bench_die("postgres gives no answer: %s", PQerrorMessage(conn));
	return PQgetResult(conn);
}

int postgres_call(struct cell_call *call, const struct load_request *request)
{
	static const int binary[] = { 1, 1, 1 };
	uint64_t serial = htobe64(request->serial);
	const char *values[] = { request->key, (const char *)&serial,
				 (const char *)request->value };
	const int lengths[] = { (int)strlen(request->key), sizeof serial,
				(int)request->value_bytes };
	PGconn *conn = idle[--n_idle];
	PGresult *result;

	if (!PQsendQueryPrepared(conn, "put", 3, values, lengths, binary, 1))
		bench_die("postgres: %s", PQerrorMessage(conn));
	while ((result = result_await(call, conn)))
		must(conn, result);
	idle[n_idle++] = conn;
	return 0;
}
