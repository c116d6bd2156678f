/*
 * A transaction that reads behind its writes makes them several times. Its triggers and
 * defaults must give the same values each time. So SQLite's clock, random() and randomblob()
 * follow from the transaction's origin while it writes: see query.proto.
 */
#pragma once

#include <cell/internal/driver/view.h>
#include <query.cell.h>
#include <sqlite3.h>

/* How far a run of the writes has come. A copy takes the run back. */
struct origin {
	const struct query_origin *told; /* NULL: the values are the real ones */
	uint64_t n_writes;
	uint64_t row_hash; /* of the last write */
	uint64_t n_draws;  /* since that write began */
};

/* Call it once, before a file is opened. Returns a code of SQLite, as the next one does. */
int origin_init(void);
int origin_install(sqlite3 *handle);

/* The next statement makes WRITE, and not one of its cascades. */
void origin_advance(struct origin *origin, const struct table_write *write);
/* The same for a row of Cell's. Those have no fixed order, so their values count instead. */
void origin_place(struct origin *origin, const struct driver_view *view,
		  const struct value *before, const struct value *after);
/* The statements of this thread follow ORIGIN, until it is set to NULL. */
void origin_set(struct origin *origin);
