/* The files of an index are refused, or have exactly one spelling. */
#include "registry/index/config.h"
#include "registry/index/snapshot.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Mend the chain and skip the signatures, so that changed entries reach the rules. */
static void try_log(const char *bytes, size_t len)
{
	struct ledger ledger = { .known.n_entries = SIZE_MAX };
	struct fields fields = { .at = bytes, .end = bytes + len };
	struct listing listing;
	struct entry entry;

	for (const char *start = bytes; entry_parse(&fields, &entry, NULL) == 0;
	     start = fields.at) {
		const char *text = string_copy_n(start, (size_t)(fields.at - start));

		cell_assert(strcmp(entry_format(&entry), text) == 0);
		entry.after = ledger_listing(&ledger, entry.package.name)->head;
		if (ledger_append(&ledger, &entry, NULL) == 0) {
			text = snapshot_format(&ledger, NULL);
			cell_assert(snapshot_find(snapshot_parse(text, strlen(text)),
						  entry.package.name, &listing, NULL) == 0);
		}
		(void)fields_optional(&fields, "hash", text_is_printable);
		(void)fields_skip(&fields, "");
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *bytes = (const char *)data, *text = string_copy_n(bytes, size);
	const struct snapshot *snapshot = snapshot_parse(bytes, size);
	struct listing listing;
	struct indexes indexes;
	size_t n;

	try_log(bytes, size);
	if (listing_parse(bytes, size, &listing, NULL) == 0)
		cell_assert(strcmp(listing_format(&listing), text) == 0);
	if (snapshot) {
		(void)snapshot_find(snapshot, "json", &listing, NULL);
		(void)snapshot_search(snapshot, &(struct strings){ 0 }, &n);
	}
	(void)indexes_parse(text, "indexes", &indexes, NULL);
	memory_release();
	return 0;
}
