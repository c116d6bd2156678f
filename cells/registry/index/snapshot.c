/* A row is "NAME\tKEYWORDS\tSUMMARY\tVERSION OFFSET LENGTH\n"; the numbers locate its
 * listing. */
#include "snapshot.h"

#include <stdlib.h>
#include <string.h>

#define FORMAT_LINE "cell-snapshot 1"
#define ROW_MAX     (3 * FIELD_VALUE_MAX)

const char *snapshot_format(struct ledger *ledger, const char *commit)
{
	struct strings parts = { 0 }, rows = { 0 }, listings = { 0 };
	const char *table;
	size_t offset = 0;

	strings_sort(&ledger->names);
	for (size_t i = 0; i < ledger->names.n; i++) {
		const struct listing *listing =
			ledger_listing(ledger, ledger->names.items[i]);
		const struct release *latest = listing_latest(listing);
		const char *text = listing_format(listing);

		text_add(&rows, "%s\t%s\t%s\t%s %zu %zu\n", listing->name, listing->keywords,
			 listing->summary, latest ? latest->version : "", offset,
			 strlen(text));
		strings_add(&listings, text);
		offset += strlen(text);
	}
	table = strings_join(&rows, "");
	strings_add(&parts, FORMAT_LINE "\n");
	fields_add(&parts, "commit", commit);
	fields_add(&parts, "hash", ledger->hash);
	fields_add_number(&parts, "rows", (int64_t)strlen(table));
	fields_add_number(&parts, "listings", (int64_t)offset);
	text_add(&parts, "\n%s", table);
	for (size_t i = 0; i < listings.n; i++)
		strings_add(&parts, listings.items[i]);
	return strings_join(&parts, "");
}

const struct snapshot *snapshot_parse(const char *bytes, size_t len)
{
	struct snapshot *snapshot = memory_alloc(sizeof *snapshot);
	struct fields fields = { .at = bytes, .end = bytes + len };
	int64_t rows_len, listings_len;

	if (!fields_skip(&fields, FORMAT_LINE))
		return NULL;
	snapshot->commit = fields_optional(&fields, "commit", text_is_git_id) ?: "";
	snapshot->hash = fields_optional(&fields, "hash", text_is_hash) ?: "";
	rows_len = fields_number(&fields, "rows", false);
	listings_len = fields_number(&fields, "listings", false);
	if (!fields_skip(&fields, "") || rows_len + listings_len != fields.end - fields.at)
		return NULL;
	snapshot->start = bytes;
	snapshot->rows = fields.at;
	snapshot->listings = fields.at + rows_len;
	snapshot->end = fields.end;
	/* So a newline stands before and behind each row. */
	return snapshot->listings[-1] == '\n' ? snapshot : NULL;
}

/* Copy the row at AT into LINE, and return the next row. */
static const char *copy_row(const char *at, char line[static ROW_MAX])
{
	const char *end = rawmemchr(at, '\n');
	size_t len = end - at < ROW_MAX ? (size_t)(end - at) : 0;

	memcpy(line, at, len);
	line[len] = '\0';
	return end + 1;
}

static int parse_listing(const struct snapshot *snapshot, const char *row,
			 struct listing *ret_listing, struct cell_error *err)
{
	size_t size = (size_t)(snapshot->end - snapshot->listings);
	char *numbers = strchrnul(strrchr(row, '\t') ?: "", ' ');
	size_t offset = strtoul(numbers, &numbers, 10);
	size_t len = strtoul(numbers, NULL, 10);

	if (offset > size || len > size - offset)
		return cell_fail(err, CELL_DATA_LOSS, "a row points past the end");
	return listing_parse(snapshot->listings + offset, len, ret_listing, err);
}

int snapshot_find(const struct snapshot *snapshot, const char *name,
		  struct listing *ret_listing, struct cell_error *err)
{
	const char *low = snapshot->rows, *high = snapshot->listings;

	while (low < high) {
		const char *row = low + (high - low) / 2, *next;
		char line[ROW_MAX], *rest = line;
		int order;

		while (row[-1] != '\n')
			row--;
		next = copy_row(row, line);
		order = strcmp(name, strsep(&rest, "\t"));
		if (order == 0)
			return parse_listing(snapshot, rest ?: "", ret_listing, err);
		if (order < 0)
			high = row;
		else
			low = next;
	}
	return CELL_NOT_FOUND;
}

static bool has_all(const char *text, const struct strings *words)
{
	for (size_t i = 0; i < words->n; i++)
		if (!strcasestr(text, words->items[i]))
			return false;
	return true;
}

struct snapshot_row *snapshot_search(const struct snapshot *snapshot,
				     const struct strings *words, size_t *ret_n)
{
	struct snapshot_row *rows = NULL;
	size_t n = 0;

	for (const char *at = snapshot->rows; at < snapshot->listings;) {
		char line[ROW_MAX], *version, *rest;
		struct snapshot_row row;

		at = copy_row(at, line);
		version = strrchr(line, '\t');
		if (!version)
			continue;
		*version++ = '\0';
		if (!has_all(line, words))
			continue;
		rest = string_copy(line);
		row.name = strsep(&rest, "\t");
		row.keywords = strsep(&rest, "\t") ?: "";
		row.summary = rest ?: "";
		row.version = string_copy(strsep(&version, " "));
		array_add(rows, n, row);
	}
	*ret_n = n;
	return rows;
}
