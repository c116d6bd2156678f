/* Keeps the order of an outbox, whose entries are sorted by time, when a clock is set back.
 */
#include "inside.h"
#include "reading.h"

#include <cell/internal/clock.h>
#include <cell/internal/table/outbox.h>

/* A look finds only entries that are a second ahead. By the third, the others are past. */
#define CALM_LOOKS 3

struct newest {
	struct reading reading;
	int64_t at;
};

static int on_newest(struct reading *reading, const struct driver_row *row)
{
	cell_container_of(reading, struct newest, reading)->at =
		row->values[OUTBOX_COLUMN_AT - 1].integer;
	return 0;
}

static int entry_order(struct driver_session *s, struct driver_commit *commit,
		       const struct driver_write *write)
{
	const struct driver_scan scan = { .view = write->view,
					  .key = &write->view->schema->keys[0],
					  .from = write->values,
					  .to = write->values,
					  .n_from = 1,
					  .n_to = 1,
					  .n_fixed = 1,
					  .is_backwards = true,
					  .limit = 1 };
	struct newest newest = { .reading = { .scan = &scan, .on_row = on_newest } };
	const int64_t now_us = (int64_t)clock_us(CLOCK_REALTIME);
	struct driver *driver = s->driver;
	int r;

	/* Commits may come here in another order than that of their moments. */
	if (now_us < driver->entered_us)
		driver->n_calm_looks = 0;
	driver->entered_us = now_us;
	if (driver->n_calm_looks >= CALM_LOOKS)
		return 0;
	r = driver_read(s, &newest.reading);
	if (!r && newest.at > commit->moment.now_us && newest.at < CELL_TIME_MAX)
		commit->entries_us = newest.at + 1;
	return r;
}

int driver_entries_order(struct driver_session *s, struct driver_commit *commit)
{
	for (size_t i = 0; !commit->is_trial && i < commit->in->n_writes; i++) {
		const struct driver_write *write = &commit->writes[i];

		if (write->told->kind == TABLE_WRITE_KIND_INSERT &&
		    strcmp(write->view->name, OUTBOX_TABLE) == 0)
			return entry_order(s, commit, write);
	}
	return 0;
}
