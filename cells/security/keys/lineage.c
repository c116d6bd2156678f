#include "lineage.h"

const struct record *lineage_current(const struct history *history)
{
	const struct record *current = history_latest(history, RECORD_WAIVED);

	for (size_t i = 0; current && i < history->n; i++) {
		const struct record *other = &history->records[i];

		if (other->generation == current->generation && other->id < current->id)
			current = other;
	}
	return current;
}

uint64_t lineage_id(const struct history *history)
{
	const struct record *current = lineage_current(history);

	return current ? current->id : 0;
}

struct record lineage_record(const struct history *history, uint64_t id)
{
	struct record record = { .kind = RECORD_WAIVED, .id = id, .name = LINEAGE_NAME };
	const struct record *current = lineage_current(history);

	if (current)
		record.generation = current->generation + 1;
	return record;
}
