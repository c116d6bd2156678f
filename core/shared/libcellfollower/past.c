#include <cell/internal/follower_past.h>

#include <cell/cell.h>
#include <cell/internal/follower.h>

int follower_past_read(struct cell_call *call, uint64_t log, uint64_t after, uint64_t until,
		       follower_past_fn *fn, void *userdata)
{
	const struct logs_position position = { .log = log, .index = after };
	struct logs_follow_cursor cursor;
	const struct logs_batch *batch;
	struct cell_error why;
	int end, r = 0;

	if (after >= until)
		return 0;
	cursor = logs_follow(call, &position);
	while (r == 0 && after < until && (batch = logs_follow_next(&cursor))) {
		if (batch->gap)
			r = cell_refuse(call, CELL_OUT_OF_RANGE,
					"the log no longer has the entries after %" PRIu64,
					after);
		for (size_t i = 0; r == 0 && i < batch->n_entries; i++)
			if (batch->entries[i].index <= until)
				r = fn(userdata, &batch->entries[i]);
		after = batch->index;
	}
	why = *cell_error(call);
	end = logs_follow_end(&cursor);
	if (r == 0 && after < until)
		return end ?: cell_refuse(call, CELL_UNAVAILABLE, "the log has ended early");
	*cell_error_slot(call) = why;
	return r;
}

static int on_entry(void *hash, const struct logs_entry *entry)
{
	*(uint64_t *)hash = follower_hash(entry);
	return 0;
}

int follower_past_hash(struct cell_call *call, uint64_t log, uint64_t index,
		       uint64_t *ret_hash)
{
	uint64_t hash = 0;
	const int r =
		index ? follower_past_read(call, log, index - 1, index, on_entry, &hash) : 0;

	if (r < 0 && r != CELL_OUT_OF_RANGE)
		return r;
	*ret_hash = hash;
	return 0;
}
