/*
 * Commits of one write each, as one SERIALIZABLE transaction with a few statements for all.
 *
 * They write different rows of one table, in one way. A batch takes only writes whose effects
 * do not depend on each other, so it equals any order of them. It explains no refusal: such a
 * commit is handed back, and runs alone.
 */
#pragma once

#include "../postgres.h"

/* The most commits of a batch. */
#define BATCH_MAX 64

enum {
	BATCH_ALONE = 1, /* nothing was written: the commit must run by itself */
	BATCH_UNFIT,     /* the same, and further batches of this kind would fail too */
};

struct batch {
	struct cell_call *call;
	struct postgres *postgres;
	struct pg_session *session;
	const struct driver_view *view;
	enum table_write_kind kind; /* as batch_kind() */
	uint64_t version;
	size_t n;
	struct batch_item {
		struct driver_commit *commit;
		int *result;          /* BATCH_ALONE, until batch_commit() knows better */
		struct value *before; /* NULL: there is no row yet */
		struct pg_value *parameters;
	} items[BATCH_MAX];
};

/* Whether COMMIT may join a batch, as far as the request and its view tell. */
bool batch_may_take(const struct driver_commit *commit);
/* PUT, INSERT, UPDATE or DELETE: the statement that such a commit needs. */
enum table_write_kind batch_kind(const struct driver_commit *commit);
/* How many rows of VIEW a batch takes. */
size_t batch_capacity(const struct driver_view *view);

/*
 * Begin, and write the rows. The items that must run alone leave the batch. Returns 0,
 * BATCH_ALONE or BATCH_UNFIT. Waits.
 */
int batch_write(struct batch *batch);
/* Log the changes and the replies, commit, and set the results of the items. Waits. */
void batch_commit(struct batch *batch);
