#include "time_search.h"

#include "raft.h"
#include "stream.h"

#include <cell/extend.h>
#include <sys/param.h>

#define PAGE_RECORDS 1024
#define PAGE_BYTES   ((size_t)1 << 20)

/* A record that has not moved is newer than all before it. So none before *OFFSET is due. */
static int search_start_find(struct log *log, struct cell_call *call, const char *topic,
			     int64_t time_ms, uint64_t *offset)
{
	for (uint64_t step = 1; *offset; step *= 2) {
		const struct log_range range = { .topic = topic,
						 .from = *offset - 1,
						 .max = 1 };
		struct log_batch batch;
		const int r = log->ops->read(log, call, &range, &batch);

		if (r < 0 || !batch.n || batch.records->offset != range.from)
			return r;
		if (batch.records->time_ms < time_ms &&
		    !record_header(batch.records, HEADER_MOVED).at)
			return 0;
		*offset -= MIN(step, *offset);
	}
	return 0;
}

int time_search(struct stream *self, struct cell_call *call, struct log *log,
		const char *topic, uint32_t partition, int64_t time_ms, uint64_t *ret_offset)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct log_range range = { .topic = topic,
				   .max = PAGE_RECORDS,
				   .max_bytes = PAGE_BYTES };
	int r = log->ops->find(log, call, topic, partition, time_ms, ret_offset);

	/* A broker has an index of times. */
	if (r < 0 || (log != &self->local.log && log != &self->raft->copy.log))
		return r;
	range.from = *ret_offset;
	r = search_start_find(log, call, topic, time_ms, &range.from);
	while (r == 0 && range.from < *ret_offset) {
		struct log_batch batch;

		cell_rewind(call, mark);
		r = log->ops->read(log, call, &range, &batch);
		if (r < 0 || !batch.n)
			return r;
		for (size_t i = 0; i < batch.n; i++)
			if (batch.records[i].time_ms >= time_ms)
				*ret_offset = MIN(*ret_offset, batch.records[i].offset);
		range.from = batch.next;
		r = cell_sleep_ms(call, 0);
	}
	return r;
}
