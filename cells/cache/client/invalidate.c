/* cache::invalidate. In a transaction nothing is written yet, so tags wait for its end. */
#include "name.h"
#include "process.h"

#include <cell/cell.h>
#include <stdarg.h>

/* A transaction with more tags invalidates everything. */
#define DEFERRED_MAX 1024
/* How long a writer tries to reach a cell that is down. */
#define DOWN_MS 50

struct deferred {
	size_t n;
	uint64_t names[DEFERRED_MAX];
};

/* A cell that hangs drops a call that is late, but it still reads what was posted. */
static int tags_send(struct cell_call *call, void *userdata)
{
	struct memo *memo = cell_slot_find(call, &memo_slot);
	char reason[CELL_ERROR_TEXT_MAX];

	if (!memo || memo->news.retry_at_ms <= memo_now_ms()) {
		if (cache_invalidate(cell_within_ms(call, MEMO_ANSWER_MS), userdata) == 0)
			return 0;
		cell_log(CELL_LOG_WARN, "cache", "invalidation_late", "reason=\"%s\"",
			 cell_log_quote(reason, sizeof reason, cell_error(call)->text));
		if (memo)
			memo_close(memo, call);
	}
	(void)cache_invalidate_post(cell_within_ms(call, DOWN_MS), userdata);
	return 0;
}

static void invalidate(struct cell_call *call, const uint64_t *names, size_t n)
{
	struct memo *memo = memo_get(call);
	struct cache_tags tags = { .program = cell_program_name(call),
				   .n_names = n,
				   .names = names };

	for (size_t i = 0; memo && i < n; i++)
		memo_forget(memo, names[i]);
	if (memo && memo->purge)
		memo->purge(memo->purger, names, n);
	(void)cell_call_apart(call, tags_send, &tags);
	/* Another call may have fetched the old result from the cell meanwhile. */
	for (size_t i = 0; memo && i < n; i++)
		memo_forget(memo, names[i]);
}

/* After some errors the transaction has happened all the same. */
static int on_txn_end(struct cell_call *call, void *state, int err)
{
	struct deferred *deferred = state;

	if (deferred->n)
		invalidate(call, deferred->names, deferred->n);
	deferred->n = 0;
	return err;
}

static const struct cell_slot slot = { .size = sizeof(struct deferred),
				       .on_txn_end = on_txn_end };

int cell_cache_invalidate(struct cell_call *call, int err, const char *format, ...)
{
	struct deferred *deferred = cell_txn_depth(call) ? cell_slot_get(call, &slot) : NULL;
	uint64_t name;
	va_list args;

	va_start(args, format);
	name = memo_name_print(&format, &args);
	va_end(args);
	if (!deferred)
		invalidate(call, &name, 1);
	else if (deferred->n == DEFERRED_MAX)
		deferred->names[0] = MEMO_NAME_ALL;
	else
		deferred->names[deferred->n++] = name;
	return err;
}
