/* The reads of a transaction that only the engine can answer: see Traits in query.proto. */
#pragma once

#include <cell/internal/driver/driver.h>
#include <query.cell.h>

/* The answer to Request.get or Request.scan. The caller frees ARENA. */
struct driver_found {
	struct cell_arena arena;
	struct cell_bytes *rows;
	size_t n_rows;
	uint64_t count;
};

static inline bool driver_trial_is_read(const struct query_request *in)
{
	return in->get || in->scan;
}

/* Answer IN in TXN, which has made the writes of a trial. Pure. */
int driver_trial_read(struct driver_txn *txn, const struct query_request *in,
		      struct driver_found *found);
/* Waits. */
int driver_trial_send(struct query_item_sink *out, const struct driver_found *found);

/* Add what the engine's catalog says of the adopted VIEW to TRAITS. */
typedef int driver_traits_fn(struct driver_session *s, const struct driver_view *view,
			     struct query_traits *traits);
/* Answer Request.asks_traits. Waits. */
int driver_traits_send(struct cell_call *call, struct driver *driver,
		       const struct table_table_ref *table, driver_traits_fn *read,
		       struct query_item_sink *out);
