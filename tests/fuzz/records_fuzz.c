/*
 * Any bytes as the memory that a program shares with telemetry: its head, its first two
 * spans, and its first and last entries.
 */
#include <cell/cell.h>
#include <cell/internal/records.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_samples(void *, const struct records_samples *samples)
{
	cell_assert(samples->count > 0 && samples->bucket <= RECORDS_BOUNDS);
	cell_assert(*samples->name && strlen(samples->name) <= RECORDS_NAME_MAX);
}

/* Fill up to ROOM bytes from the start of the input, which moves on. */
static void fill(void *to, size_t room, struct cell_bytes *input)
{
	const size_t len = input->len < room ? input->len : room;

	if (len == 0)
		return;
	memcpy(to, input->at, len);
	input->at += len;
	input->len -= len;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct records *records = aligned_alloc(_Alignof(struct records), sizeof *records);
	struct cell_bytes input = { .at = data, .len = size };
	struct records_cursor cursor;

	cell_assert(records);
	memset(records, 0, sizeof *records);
	fill(&records->entries_size, sizeof records->entries_size, &input);
	fill(&records->tail, sizeof records->tail, &input);
	fill(&records->head, sizeof records->head, &input);
	fill(records->spans, 2 * sizeof *records->spans, &input);
	fill(records->entries, 2048, &input);
	fill(records->entries + sizeof records->entries - 2048, 2048, &input);
	(void)records_have_news(records);
	(void)records_read_samples(records, on_samples, NULL);
	records_cursor_init(&cursor, records);
	while (records_cursor_next(&cursor))
		cell_assert(strlen(cursor.name) <= RECORDS_NAME_MAX);
	cell_assert(!records_have_news(records));
	free(records);
	return 0;
}
