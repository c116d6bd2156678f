#include "offer.h"

#include "fields.h"

#include <cell/internal/array.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/label.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <market_marks.cell.h>

#define DAY_HOURS 24

/* Returns the text after one or two digits, or NULL. */
static const char *hour_read(const char *text, unsigned *ret_hour)
{
	const size_t len = strspn(text, "0123456789");

	if (len < 1 || len > 2)
		return NULL;
	*ret_hour = (unsigned)strtoul(text, NULL, 10);
	return text + len;
}

static bool range_read(const char *text, unsigned *from, unsigned *until)
{
	text = hour_read(text, from);
	if (!text || *text != '-')
		return false;
	text = hour_read(text + 1, until);
	return text && !*text && *from < DAY_HOURS && *until <= DAY_HOURS && *from != *until;
}

int hours_parse(const char *text, uint32_t *ret_hours, struct cell_error *err)
{
	unsigned hour = 0, until = DAY_HOURS;

	if (*text && !range_read(text, &hour, &until))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.40s' is no range of whole hours, such as \"22-06\"",
				 text);
	*ret_hours = 0;
	do {
		*ret_hours |= 1u << hour;
		hour = (hour + 1) % DAY_HOURS;
	} while (hour != until % DAY_HOURS);
	return 0;
}

bool hours_contain(const char *text, int64_t local_s)
{
	uint32_t hours = 0;

	(void)hours_parse(text, &hours, NULL);
	return hours & 1u << ((uint64_t)local_s / 3600 % DAY_HOURS);
}

/* ---- capabilities ---- */

static const char *next_part(const char *part)
{
	part += strcspn(part, ":");
	return *part ? part + 1 : part;
}

int capability_check(const char *tag, struct cell_error *err)
{
	bool is_valid = strlen(tag) <= LABEL_WORD_MAX && !len_before(tag, ":");

	for (const char *part = tag; is_valid && *part; part = next_part(part))
		is_valid = *part != ':' && label_is_word(part, strcspn(part, ":"));
	if (!is_valid)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.40s' is no capability, such as \"gpu:fast\"", tag);
	return 0;
}

static bool has_part(const char *tag, const char *wanted)
{
	const size_t len = strcspn(wanted, ":");

	for (const char *part = tag; *part; part = next_part(part))
		if (strcspn(part, ":") == len && memcmp(part, wanted, len) == 0)
			return true;
	return false;
}

bool want_matches(const struct market_want *want, const char *method, const char *capability)
{
	if (want->method && *want->method && strcmp(want->method, method) != 0)
		return false;
	for (const char *part = want->capability ?: ""; *part; part = next_part(part))
		if (!has_part(capability, part))
			return false;
	return true;
}

/* ---- marks ---- */

struct reader {
	struct part set;
	struct cell_arena *arena;
	struct cell_error *err;
	struct market_offer *offers;
	size_t n_offers;
};

static int mark_check(const struct reader *reader, const struct market_offer_mark *mark)
{
	if (reader->n_offers == OFFERS_MAX)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "a program may have %d offers", OFFERS_MAX);
	if (mark->price > PRICE_MAX)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "a price is at most %d credits", PRICE_MAX);
	return hours_parse(mark->hours, &(uint32_t){ 0 }, reader->err)
		       ?: capability_check(mark->capability, reader->err);
}

static int method_read(struct reader *reader, const char *service, struct part method)
{
	struct market_offer_mark mark;
	struct market_offer *offer;
	struct fields fields = { 0 };
	const char *name;
	int r = descriptor_decode_mark(descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS),
				       MARK_OFFER, &market_offer_mark_type, &mark,
				       reader->arena, reader->err);

	if (r <= 0)
		return r;
	r = descriptor_text(method, DESCRIPTOR_NAME, reader->arena, &name, reader->err);
	if (r < 0)
		return r;
	r = mark_check(reader, &mark)
		    ?: fields_of_method(reader->set, method, reader->arena, &fields,
					reader->err);
	if (r < 0)
		return cell_wrap(reader->err, r, "the offer %.100s", name);
	name = cell_arena_printf(reader->arena, "%s/%s", service, name);
	offer = array_push(reader->arena, reader->offers, reader->n_offers);
	if (!name || !offer)
		return no_memory(reader->err, "an offer");
	*offer = (struct market_offer){ .method = name,
					.capability = mark.capability,
					.price = mark.price,
					.hours = mark.hours,
					.zone = mark.zone,
					.n_fields = fields.n,
					.fields = fields.lines };
	return 0;
}

int offers_read(const struct ops_schema_report *report, struct cell_arena *arena,
		struct market_offer **ret_offers, size_t *ret_n, struct cell_error *err)
{
	const struct part set =
		descriptor_of(report->file_descriptor_set, report->n_file_descriptor_set);
	struct reader reader = { .set = set, .arena = arena, .err = err };

	for (size_t i = 0; i < report->n_services; i++) {
		struct part service;

		if (!descriptor_lookup(set, DESCRIPTOR_FILE_SERVICE, report->services[i],
				       &service))
			continue;
		descriptor_walk(method, service, DESCRIPTOR_SERVICE_METHOD) {
			const int r = method_read(&reader, report->services[i], method);

			if (r < 0)
				return r;
		}
	}
	*ret_offers = reader.offers;
	*ret_n = reader.n_offers;
	return 0;
}
