/* The input as a quote, as terms, as a program's schema, and as hours and a capability. */
#include "market/fields.h"
#include "market/offer.h"
#include "market/terms.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct market_signed_quote proof = { .n_quote = size, .quote = data };
	const struct market_receipt receipt = { .n_terms = size, .terms = data };
	const struct ops_schema_report report = { .n_file_descriptor_set = size,
						  .file_descriptor_set = data,
						  .n_services = 1,
						  .services = (const char *[]){ "S" } };
	const struct parties parties = { .seller = "s", .buyer = "b" };
	struct market_offer *offers;
	struct market_quote quote;
	struct market_terms terms;
	struct cell_arena arena;
	struct fields fields;
	const char *text;
	uint32_t hours;
	size_t n;

	cell_arena_init(&arena, 0);
	if (quote_read(&proof, parties, &arena, &quote, NULL) == 0)
		cell_assert(quote.price <= PRICE_MAX);
	if (terms_read(&receipt, &arena, &terms, NULL) == 0)
		cell_assert(!terms.units || terms.price <= COST_MAX / terms.units);
	if (offers_read(&report, &arena, &offers, &n, NULL) == 0)
		cell_assert(n <= OFFERS_MAX);
	if (fields_read(descriptor_of(data, size), "M", "M", &arena, &fields, NULL) == 0) {
		cell_assert(!fields_find_missing(fields, fields));
		(void)shape_fits(fields.reply,
				 (struct cell_bytes){ .at = data, .len = size });
	}
	text = cell_arena_strndup(&arena, (const char *)data, size) ?: "";
	if (hours_parse(text, &hours, NULL) == 0)
		cell_assert(hours && hours < 1u << 24);
	if (capability_check(text, NULL) == 0)
		cell_assert(
			want_matches(&(struct market_want){ .capability = text }, "", text));
	cell_arena_deinit(&arena);
	return 0;
}
