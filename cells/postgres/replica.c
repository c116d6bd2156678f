#include "replica.h"

#include "postgres.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/table/former.h>
#include <sodium.h>
#include <stdio.h>

/* Between two heartbeats: while reads want them, and otherwise. */
#define BEAT_MIN_MS     50
#define BEAT_IDLE_MS    2000
#define BEAT_TIMEOUT_MS 10000
/* Health names a standby that takes longer to show one. */
#define BEHIND_S 5

#define UNDEFINED_TABLE "42P01"

/* ---- heartbeats ---- */

/* A synchronous standby that is down must not hold them up. */
#define COMMIT_LOCALLY "SELECT set_config('synchronous_commit', 'local', true)"

static int beat_write(struct cell_call *call, struct replica *replica,
		      struct pg_session *session)
{
	const uint64_t now_us = clock_us(CLOCK_MONOTONIC), big = __builtin_bswap64(now_us);
	const struct pg_value values[] = {
		{ .bytes = &replica->id, .len = sizeof replica->id, .oid = INT8_OID },
		{ .bytes = &big, .len = sizeof big, .oid = INT8_OID },
	};
	int r;

	pg_add(session, COMMIT_LOCALLY, NULL, 0);
	if (!replica->sent_us)
		pg_add_once(
			session,
			"DELETE FROM cell.heartbeats WHERE made < now() - interval '1 day'");
	pg_add(session,
	       "INSERT INTO cell.heartbeats VALUES ($1, $2, now()) "
	       "ON CONFLICT (id) DO UPDATE SET at = $2, made = now()",
	       values, 2);
	r = pg_run(call, session, NULL);
	if (r)
		return r;
	replica->sent_us = now_us;
	if (!replica->owed_us)
		replica->owed_us = now_us;
	return 0;
}

static int beat(struct cell_call *call, struct replica *replica)
{
	struct pg_session *session;
	int r = pg_take(call, replica->primary, false, &session);

	if (r)
		return r;
	r = beat_write(call, replica, session);
	if (r && pg_fault_is(session, UNDEFINED_TABLE)) {
		pg_add(session, COMMIT_LOCALLY, NULL, 0);
		pg_add_once(
			session,
			"CREATE TABLE IF NOT EXISTS cell.heartbeats "
			"(id bigint PRIMARY KEY, at bigint NOT NULL, made timestamptz NOT NULL)");
		r = pg_run(call, session, NULL) ?: beat_write(call, replica, session);
	}
	pg_give(session);
	return r;
}

#define STATE_TEXT                                                                           \
	"SELECT pg_is_in_recovery(), (" BYPASSES_HEAD BYPASSES_TAIL "), " SETTINGS_HASH ", "

/* Set `seen_us` by the server of SESSION. CELL_UNAVAILABLE if SESSION has old settings. */
static int beat_read(struct cell_call *call, struct replica *replica,
		     struct pg_session *session)
{
	const struct pg_value id = { .bytes = &replica->id,
				     .len = sizeof replica->id,
				     .oid = INT8_OID };
	const struct pg_result *result;
	int r = pg_do(call, session,
		      STATE_TEXT "(SELECT at FROM cell.heartbeats WHERE id = $1)", &id, 1,
		      &result);

	if (r && pg_fault_is(session, UNDEFINED_TABLE))
		r = pg_do(call, session, STATE_TEXT "0", NULL, 0, &result);
	if (r)
		return r;
	if (!pg_integer(result, 0, 0))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"it is not a standby: set replica.%s.host in postgres.conf to one",
			replica->name);
	replica->seen_us = (uint64_t)pg_integer(result, 0, 3);
	if (replica->seen_us >= replica->owed_us)
		replica->owed_us = 0;
	/* As in rpc/refresh.c. The standby gets such changes later than the primary. */
	if (replica->settings_hash != pg_integer(result, 0, 2)) {
		replica->settings_hash = pg_integer(result, 0, 2);
		pg_reconnect(replica->standby);
		return cell_refuse(call, CELL_UNAVAILABLE, "its settings have changed");
	}
	if (replica->bypasses_policies == (pg_integer(result, 0, 1) != 0))
		return 0;
	replica->bypasses_policies = !replica->bypasses_policies;
	pg_forget_statements(replica->standby);
	return pg_do(call, session, "DISCARD PLANS", NULL, 0, NULL);
}

/* Each use asks its own connection: one name may stand for several servers. */
static int standby_try(struct cell_call *call, struct replica *replica, bool is_long,
		       struct pg_session **ret)
{
	struct pg_session *session = NULL;
	int r = pg_take(call, replica->standby, is_long, &session)
			?: beat_read(call, replica, session);

	if (r) {
		pg_give(session);
		return r;
	}
	*ret = session;
	return 0;
}

static int standby_take(struct cell_call *call, struct replica *replica, bool is_long,
			struct pg_session **ret)
{
	const int64_t settings_hash = replica->settings_hash;
	const int r = standby_try(call, replica, is_long, ret);

	if (!r || replica->settings_hash == settings_hash)
		return r;
	return standby_try(call, replica, is_long, ret);
}

static void replica_check(struct cell_call *call, struct replica *replica)
{
	const uint64_t now_us = clock_us(CLOCK_MONOTONIC),
		       limit_us = BEHIND_S * UINT64_C(1000000);
	struct pg_session *session = NULL;
	const int r = standby_take(call, replica, false, &session);

	pg_give(session);
	replica->error = r ? *cell_error(call) : (struct cell_error){ 0 };
	if (replica->owed_us && replica->owed_us + limit_us < now_us)
		replica->is_behind = true;
	else if (replica->seen_us + limit_us > now_us)
		replica->is_behind = false;
}

static void replica_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct replica *replica = userdata;
	int r = 0;

	cell_idle_begin(call);
	while (!r && replica->is_declared) {
		r = beat(cell_within_ms(call, BEAT_TIMEOUT_MS), replica);
		replica->beat_error = r ? *cell_error(call) : (struct cell_error){ 0 };
		if (cell_sleep_ms(call, BEAT_MIN_MS))
			break;
		replica_check(call, replica);
		cell_rewind(call, mark);
		r = condition_wait_ms(&replica->wanted, call, BEAT_IDLE_MS);
	}
	cell_idle_end(call);
	replica->has_task = false;
}

/* ---- all replicas ---- */

static struct replica *replica_find(struct replica *all, const char *name)
{
	while (all && strcmp(all->name, name) != 0)
		all = all->next;
	return all;
}

/* Without memory, the next look tries again. */
static void replica_declare(struct postgres *postgres, const char *name)
{
	struct replica *replica = replica_find(postgres->replicas, name);

	if (!replica) {
		replica = calloc(1, sizeof *replica);
		if (!replica)
			return;
		(void)snprintf(replica->name, sizeof replica->name, "%s", name);
		replica->standby = pg_open_replica(postgres->pg, replica->name);
		if (!replica->standby) {
			free(replica);
			return;
		}
		randombytes_buf(&replica->id, sizeof replica->id);
		replica->primary = postgres->pg;
		replica->next = postgres->replicas;
		postgres->replicas = replica;
	}
	replica->is_declared = true;
	if (!replica->has_task)
		replica->has_task =
			cell_spawn_task(postgres->driver.call, replica_task, replica) == 0;
}

static const char *replica_trouble(const struct replica *replica, struct cell_arena *arena)
{
	if (replica->beat_error.code)
		return cell_arena_printf(arena,
					 "the primary takes no heartbeat for replica %s: %s",
					 replica->name, replica->beat_error.text);
	if (replica->error.code)
		return cell_arena_printf(arena, "replica %s serves no reads: %s",
					 replica->name, replica->error.text);
	if (!replica->is_behind)
		return NULL;
	if (replica->seen_us)
		return cell_arena_printf(
			arena, "replica %s is more than %d s behind: see its server's log",
			replica->name, BEHIND_S);
	return cell_arena_printf(arena,
				 "replica %s is far behind, or of another cluster: "
				 "see its server's log, and replica.%s.host in postgres.conf",
				 replica->name, replica->name);
}

int replicas_look(struct cell_call *call, struct driver *driver, const char **ret_trouble)
{
	const struct driver_filter filter = { .word = FORMER_REPLICA, .only_current = true };
	struct driver_session s = { .call = call, .driver = driver, .is_passive = true };
	struct postgres *postgres = postgres_of(&s);
	struct driver_record *records = NULL;
	const char *trouble = NULL;
	size_t n = 0;
	int r = driver_open(&s) ?: driver_list(&s, &filter, &records, &n);

	driver_close(&s);
	if (r)
		return r;
	for (struct replica *it = postgres->replicas; it; it = it->next)
		it->is_declared = false;
	for (size_t i = 0; i < n; i++)
		if (schema_store_is_valid(table_replica(records[i].table)))
			replica_declare(postgres, table_replica(records[i].table));
	for (struct replica *it = postgres->replicas; it && !trouble; it = it->next)
		if (it->is_declared)
			trouble = replica_trouble(it, cell_arena(call));
	*ret_trouble = trouble;
	return 0;
}

int replica_take(struct cell_call *call, struct replica *all, const char *name,
		 uint64_t since_us, bool is_long, struct pg_session **ret)
{
	struct replica *replica = replica_find(all, name);
	struct pg_session *session = NULL;

	if (!replica)
		return CELL_UNAVAILABLE;
	/* Renew the heartbeat when half of the age that this read allows has passed. */
	if (!replica->error.code &&
	    2 * replica->sent_us < since_us + clock_us(CLOCK_MONOTONIC))
		condition_wake(&replica->wanted);
	if (!replica->error.code && replica->sent_us >= since_us)
		(void)standby_take(call, replica, is_long, &session);
	if (!session || replica->seen_us < since_us) {
		pg_give(session);
		replica->n_declined++;
		return CELL_UNAVAILABLE;
	}
	replica->n_reads++;
	*ret = session;
	return 0;
}

void replicas_free(struct replica *all)
{
	for (struct replica *it; (it = all); free(it)) {
		all = it->next;
		pg_close(it->standby);
	}
}
