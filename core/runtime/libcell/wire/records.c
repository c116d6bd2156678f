#include <cell/internal/records.h>

#include <cell/internal/text.h>
#include <string.h>

/* A year of calls that take 1 ns each. No true count rises further between two reads. */
#define RISE_MAX (UINT64_C(1) << 55)

const uint64_t records_bounds_ns[RECORDS_BOUNDS] = {
	10000,     25000,      50000,      100000,     250000,      500000,    1000000,
	2500000,   5000000,    10000000,   25000000,   50000000,    100000000, 250000000,
	500000000, 1000000000, 2500000000, 5000000000, 10000000000,
};

/* ---- entries ---- */

static const size_t n_buckets[RECORDS_KINDS] = {
	[RECORDS_COUNTER] = 1, [RECORDS_HISTOGRAM] = RECORDS_BOUNDS + 1
};

/* A private copy of an entry's head, by which the entry lies within the memory. */
struct view {
	struct records_entry *entry;
	enum records_kind kind;
	char *name;
	size_t name_len, size;
};

static size_t name_offset(enum records_kind kind)
{
	return sizeof(struct records_entry) + n_buckets[kind] * sizeof(struct records_sum[2]);
}

/* Of an entry at OFFSET. False if there can be none such. */
static bool view_make(struct view *ret_view, struct records *records, size_t offset,
		      uint32_t kind, size_t name_len)
{
	size_t size;

	if (kind >= RECORDS_KINDS || name_len == 0 || name_len > RECORDS_NAME_MAX)
		return false;
	size = (name_offset(kind) + name_len + 7) / 8 * 8;
	if (offset % 8 || offset > RECORDS_ENTRIES_BYTES - size)
		return false;
	*ret_view = (struct view){
		.entry = (struct records_entry *)(void *)&records->entries[offset],
		.kind = kind,
		.name = (char *)&records->entries[offset + name_offset(kind)],
		.name_len = name_len,
		.size = size,
	};
	return true;
}

static bool view_at(struct view *ret_view, struct records *records, size_t offset)
{
	const struct records_entry *entry;

	if (offset % 8 || offset > RECORDS_ENTRIES_BYTES - sizeof *entry)
		return false;
	entry = (const struct records_entry *)(void *)&records->entries[offset];
	return view_make(ret_view, records, offset, entry->kind, entry->name_len);
}

/* False if it is no text: a reply with such a name could not be decoded. */
static bool name_copy(char out[static RECORDS_NAME_MAX + 1], const struct view *view)
{
	memcpy(out, view->name, view->name_len);
	out[view->name_len] = '\0';
	for (size_t at = 0, len; at < view->name_len; at += len) {
		len = utf8_read(out + at, view->name_len - at, NULL);
		if (len == 0 || out[at] == '\0')
			return false;
	}
	return true;
}

struct records_entry *records_entry_get(struct records *records, enum records_kind kind,
					const char *name)
{
	const size_t end = records->entries_size, len = strlen(name);
	struct view view;

	for (size_t at = 0; at < end && view_at(&view, records, at); at += view.size)
		if (view.kind == kind && view.name_len == len &&
		    memcmp(view.name, name, len) == 0)
			return view.entry;
	if (!view_make(&view, records, end, kind, len))
		return NULL;
	view.entry->kind = kind;
	view.entry->name_len = (uint32_t)len;
	memcpy(view.name, name, len);
	records->entries_size = (uint32_t)(end + view.size);
	return view.entry;
}

/* ---- metrics ---- */

/*
 * How far *VALUE is ahead of *READ, which catches up. A collector that drains may read beside
 * its successor, and only one of them gets the rise.
 */
static uint64_t rise_take(_Atomic uint64_t *value, _Atomic uint64_t *read)
{
	uint64_t before = *read;
	const uint64_t now = *value;

	if (now == before || !atomic_compare_exchange_strong(read, &before, now))
		return 0;
	return now - before;
}

static uint64_t entry_read(const struct view *view, records_samples_fn *take, void *userdata)
{
	char name[RECORDS_NAME_MAX + 1];
	struct records_samples samples = { .name = name, .kind = view->kind };
	uint64_t n_refused = 0;

	for (samples.bucket = 0; samples.bucket < n_buckets[view->kind]; samples.bucket++) {
		for (int failed = 0; failed < 2; failed++) {
			struct records_sum *sum =
				&view->entry->buckets[samples.bucket][failed];

			samples.count = rise_take(&sum->count, &sum->count_read);
			if (samples.count == 0)
				continue;
			samples.ns = rise_take(&sum->ns, &sum->ns_read);
			samples.failed = failed;
			if (samples.count <= RISE_MAX && name_copy(name, view))
				take(userdata, &samples);
			else
				n_refused++;
		}
	}
	return n_refused;
}

uint64_t records_read_samples(struct records *records, records_samples_fn *take,
			      void *userdata)
{
	const size_t end = records->entries_size;
	uint64_t n_refused = 0;
	struct view view;

	for (size_t at = 0; at < end; at += view.size) {
		if (!view_at(&view, records, at))
			return n_refused + 1;
		n_refused += entry_read(&view, take, userdata);
	}
	return n_refused;
}

uint64_t records_read_dropped(struct records *records)
{
	const uint64_t n = rise_take(&records->dropped, &records->dropped_read);

	return n <= RISE_MAX ? n : 0;
}

bool records_have_news(struct records *records)
{
	const size_t end = records->entries_size;
	struct view view;

	for (size_t at = 0; at < end && view_at(&view, records, at); at += view.size) {
		for (size_t i = 0; i < n_buckets[view.kind]; i++) {
			const struct records_sum *sums = view.entry->buckets[i];

			if (sums[0].count != sums[0].count_read ||
			    sums[1].count != sums[1].count_read)
				return true;
		}
	}
	return records->tail != records->head || records->dropped != records->dropped_read;
}

/* ---- spans ---- */

void records_cursor_init(struct records_cursor *cursor, struct records *records)
{
	cursor->records = records;
	cursor->first = cursor->next = records->head;
	cursor->end = records->tail;
	cursor->n_refused = 0;
	cursor->name[0] = '\0';
	if (cursor->end - cursor->first > RECORDS_SPANS) {
		cursor->next = cursor->end;
		cursor->n_refused++;
	}
}

static bool name_read(struct records_cursor *cursor)
{
	struct view view;

	if (!view_at(&view, cursor->records, cursor->span.entry) ||
	    !name_copy(cursor->name, &view)) {
		cursor->name[0] = '\0';
		return false;
	}
	/* A span that is named after a metric does not take its labels. */
	if (view.kind != RECORDS_SPAN)
		cursor->name[strcspn(cursor->name, "\n")] = '\0';
	return true;
}

bool records_cursor_next(struct records_cursor *cursor)
{
	struct records *records = cursor->records;

	while (cursor->next != cursor->end) {
		const uint32_t last_entry = cursor->name[0] ? cursor->span.entry : 0;

		cursor->span = records->spans[cursor->next++ % RECORDS_SPANS];
		/* The compiler must use the copy from here on. */
		atomic_signal_fence(memory_order_seq_cst);
		if ((cursor->name[0] && cursor->span.entry == last_entry) ||
		    name_read(cursor))
			return true;
		cursor->n_refused++;
	}
	if (cursor->first != cursor->end)
		(void)atomic_compare_exchange_strong(&records->head, &cursor->first,
						     cursor->end);
	return false;
}
