/*
 * A process reads its own writes from a standby, too: a stale read may be no older than the
 * last write. An age needs no common clock, so it holds for every instance of the database's
 * cell.
 */
#include "tables.h"

#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <stdatomic.h>

#define SLOTS 256
/* The clock of another node may run slower, but not by one part in so many. */
#define DRIFT_DIVISOR 256

/* When a write last ended: to the tables whose names share a slot, and to tables not known.
 */
static _Atomic uint64_t written_ns[SLOTS], any_written_ns;

static _Atomic uint64_t *slot_of(const char *table)
{
	return &written_ns[fnv32_text(table) % SLOTS];
}

static void slot_raise(_Atomic uint64_t *slot, uint64_t now_ns)
{
	uint64_t was = atomic_load(slot);

	while (was < now_ns && !atomic_compare_exchange_weak(slot, &was, now_ns))
		;
}

void table_age_note(const struct table_commit_request *request)
{
	const uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	if (!request) {
		slot_raise(&any_written_ns, now_ns);
		return;
	}
	for (size_t i = 0; i < request->n_writes; i++) {
		const struct table_write *write = &request->writes[i];

		/* A delete may cascade to any table. */
		if (write->kind == TABLE_WRITE_KIND_DELETE ||
		    write->kind == TABLE_WRITE_KIND_REMOVE)
			slot_raise(&any_written_ns, now_ns);
		else
			slot_raise(slot_of(request->tables[write->table].name), now_ns);
	}
}

static uint64_t age_limit(uint64_t age_ms, uint64_t since_ns)
{
	uint64_t passed_ns = clock_ns(CLOCK_MONOTONIC) - since_ns;

	passed_ns -= passed_ns / DRIFT_DIVISOR;
	if (since_ns && passed_ns / 1000000 < age_ms)
		return passed_ns / 1000000;
	return age_ms;
}

uint32_t table_age_ms(const struct cell_call *call, const struct cell_table *table)
{
	uint64_t age_ms = call->max_age_ms;

	/* The default database promises stale reads without a leader, also after a write. */
	if (!table_database_is_default(table->ref)) {
		age_ms = age_limit(age_ms, atomic_load(&any_written_ns));
		age_ms = age_limit(age_ms, atomic_load(slot_of(table->name)));
	}
	return (uint32_t)age_ms;
}
