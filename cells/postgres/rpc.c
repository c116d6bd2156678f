/* The methods of postgres.proto. Most are the older names of those in database.proto. */
#include "postgres.cell.h"
#include "postgres.h"
#include "replica.h"
#include "rpc/twophase.h"
#include "sql/view.h"

#include <cell/cell.h>
#include <cell/internal/driver/external.h>
#include <database.cell.h>

static int tables_describe(struct cell_call *call,
			   const struct database_status_report *shared,
			   struct postgres_status_report *out)
{
	for (size_t i = 0; i < shared->n_tables; i++) {
		const struct database_table *it = &shared->tables[i];
		const struct postgres_table table = {
			.store = it->store,
			.name = it->name,
			.schema = cell_arena_strndup(cell_arena(call), it->place,
						     strcspn(it->place, ".")),
			.adopted = it->adopted,
			.versions = it->versions,
		};

		if (!table.schema || cell_append(call, out->n_tables, out->tables, table))
			return cell_refuse(call, -ENOMEM, "the tables");
	}
	return 0;
}

static int externals_describe(struct cell_call *call, struct postgres_status_report *out)
{
	struct external_declared *all = NULL;
	size_t n = 0;
	int r = driver_external_list(call, &all, &n);

	for (size_t i = 0; !r && i < n; i++) {
		const struct postgres_table table = {
			.store = all[i].store,
			.name = all[i].name,
			.schema = *all[i].schema ? all[i].schema : SQL_SCHEMA_DEFAULT,
			.adopted = true,
			.external = true,
			.versions = all[i].n_versions,
		};

		r = cell_append(call, out->n_tables, out->tables, table);
	}
	return r;
}

static int in_doubt_describe(struct cell_call *call, struct pg_session *session,
			     struct postgres_status_report *out)
{
	struct postgres_in_doubt *items;
	struct in_doubt *all;
	size_t n;
	int r = twophase_list(call, session, 0, &all, &n);

	if (r)
		return r;
	items = cell_arena_calloc(cell_arena(call), n + 1, sizeof *items);
	if (!items)
		return cell_refuse(call, -ENOMEM, "transactions in doubt");
	for (size_t i = 0; i < n; i++)
		items[i] = (struct postgres_in_doubt){ .txn = all[i].txn,
						       .n_txn = sizeof all[i].txn,
						       .coordinator = all[i].coordinator,
						       .age_ms = all[i].age_ms };
	out->in_doubt = items;
	out->n_in_doubt = n;
	return 0;
}

static int replicas_describe(struct cell_call *call, const struct replica *all,
			     struct postgres_status_report *out)
{
	for (const struct replica *it = all; it; it = it->next) {
		const struct postgres_replica replica = { .name = it->name,
							  .reads = it->n_reads,
							  .declined = it->n_declined };

		if (it->is_declared &&
		    cell_append(call, out->n_replicas, out->replicas, replica))
			return cell_refuse(call, -ENOMEM, "the replicas");
	}
	return 0;
}

static int status(struct cell_call *call, void *self, const struct postgres_status_request *,
		  struct postgres_status_report *out)
{
	struct postgres *postgres = self;
	struct database_status_report shared = { 0 };
	struct pg_session *session = NULL;
	struct pg_status pool;
	int r = driver_database.status(call, self, NULL, &shared)
			?: tables_describe(call, &shared, out);

	if (!r)
		r = externals_describe(call, out)
			    ?: replicas_describe(call, postgres->replicas, out);
	/* If the tables are listed, the trouble is only a replica's. */
	if (!r && (!*shared.trouble || shared.n_tables))
		r = pg_take(call, postgres->pg, false, &session)
			    ?: in_doubt_describe(call, session, out);
	pg_give(session);
	if (r)
		return r;
	pg_status(postgres->pg, &pool);
	out->server = cell_arena_strdup(cell_arena(call), pool.server);
	out->trouble = cell_arena_strdup(cell_arena(call),
					 *shared.trouble ? shared.trouble : pool.trouble);
	out->server_version = (uint32_t)pool.server_version;
	out->connections = pool.open;
	out->connections_idle = pool.idle;
	out->connections_max = pool.limit;
	out->waiting = pool.waiting;
	out->connected = pool.connected;
	out->failed = pool.failed;
	out->lost = pool.lost;
	out->commits = shared.commits;
	out->conflicts = shared.conflicts;
	out->key = shared.key;
	return out->server && out->trouble ? 0 : cell_refuse(call, -ENOMEM, "the status");
}

static int rotate_key(struct cell_call *call, void *self,
		      const struct postgres_rotate_request *, struct postgres_rotated *out)
{
	const struct database_rotate_request request = { .others_stopped = false };
	struct database_rotated rotated = { 0 };
	int r = driver_database.rotate_key(call, self, &request, &rotated);

	out->key = rotated.key;
	out->rows = rotated.rows;
	return r;
}

static int describe(struct cell_call *call, void *self, const struct table_table_ref *in,
		    struct table_table *out)
{
	return driver_database.describe(call, self, in, out);
}

static int serial_raise(struct cell_call *call, void *self,
			const struct postgres_serial_floor *in,
			struct postgres_serial_raised *)
{
	const struct database_serial_floor floor = { .table = in->table,
						     .column = in->column,
						     .first = in->first };

	return driver_database.raise_serial(call, self, &floor, NULL);
}

const struct postgres_handlers postgres_handlers = {
	.status = status,
	.rotate_key = rotate_key,
	.describe = describe,
	.raise_serial = serial_raise,
};
