#include "check.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/faults.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/own_error.h>
#include <cell/internal/part.h>
#include <cell/internal/strbuf.h>
#include <stdarg.h>

/* As protobuf's parsers. */
#define DEPTH_MAX 100
#define EMAIL_MAX 254
#define SHOWN_MAX 80
/* Each level of a request may need a copy. Serializers write no message in pieces. */
#define MERGED_MAX (1u << 20)

struct check {
	struct cell_call *call;
	struct cell_faults *faults;
	bool is_over; /* no more faults fit, or there is a misfit */
	const char *misfit;
	size_t merged_bytes;
};

/* A field, or one item of it. */
struct place {
	struct check *check;
	const struct place *outer;
	const struct type *type; /* that has the field */
	const struct type_field *field;
	const struct validate_rules *rules; /* never NULL */
	size_t item;                        /* SIZE_MAX = the whole field */
	unsigned depth;
	bool is_secret;
};

enum sort { SORT_OTHER, SORT_SIGNED, SORT_UNSIGNED, SORT_REAL, SORT_TEXT, SORT_BYTES };

static const struct field_kind {
	uint8_t sort;
	uint8_t wire;
} kinds[] = {
	[FIELD_DOUBLE] = { SORT_REAL, 1 },      [FIELD_FLOAT] = { SORT_REAL, 5 },
	[FIELD_INT64] = { SORT_SIGNED, 0 },     [FIELD_UINT64] = { SORT_UNSIGNED, 0 },
	[FIELD_INT32] = { SORT_SIGNED, 0 },     [FIELD_FIXED64] = { SORT_UNSIGNED, 1 },
	[FIELD_FIXED32] = { SORT_UNSIGNED, 5 }, [FIELD_STRING] = { SORT_TEXT, 2 },
	[FIELD_MESSAGE] = { SORT_OTHER, 2 },    [FIELD_BYTES] = { SORT_BYTES, 2 },
	[FIELD_UINT32] = { SORT_UNSIGNED, 0 },  [FIELD_ENUM] = { SORT_SIGNED, 0 },
	[FIELD_SFIXED32] = { SORT_SIGNED, 5 },  [FIELD_SFIXED64] = { SORT_SIGNED, 1 },
	[FIELD_SINT32] = { SORT_SIGNED, 0 },    [FIELD_SINT64] = { SORT_SIGNED, 0 },
};

static struct field_kind kind_of(const struct place *p)
{
	return kinds[p->field->type <= FIELD_SINT64 ? p->field->type : 0];
}

/* ---- faults ---- */

__attribute__((format(printf, 2, 3))) static const char *say(const struct place *p,
							     const char *format, ...)
{
	const char *text;
	va_list args;

	va_start(args, format);
	text = cell_arena_vprintf(cell_arena(p->check->call), format, args);
	va_end(args);
	return text ?: "?";
}

static const char *path_of(const struct place *p)
{
	const char *name = p->item == SIZE_MAX ? p->field->name
					       : say(p, "%s[%zu]", p->field->name, p->item);

	return p->outer ? say(p, "%s.%s", path_of(p->outer), name) : name;
}

static void fault(const struct place *p, const char *text)
{
	if (!p->check->is_over)
		p->check->is_over =
			!cell_faults_add(&p->check->faults, "%s: %s", path_of(p), text);
}

static void value_fault(const struct place *p, const char *value, const char *text)
{
	fault(p, say(p, "%s is %s", p->is_secret ? "the secret value" : value, text));
}

/* MIN or MAX may be NULL. */
static void range_fault(const struct place *p, const char *value, const char *min,
			const char *max)
{
	if (min && max)
		value_fault(p, value, say(p, "not within %s and %s", min, max));
	else
		value_fault(p, value,
			    say(p, "%s than %s", min ? "less" : "more", min ?: max));
}

/* ---- one value ---- */

static void size_check(const struct place *p, size_t n, const char *unit, uint64_t min,
		       bool has_max, uint64_t max)
{
	if (n >= min && (!has_max || n <= max))
		return;
	if (min && has_max)
		fault(p, say(p, "%zu %s, not %" PRIu64 " to %" PRIu64, n, unit, min, max));
	else
		fault(p, say(p, "%zu %s, at %s %" PRIu64, n, unit, min ? "least" : "most",
			     min ?: max));
}

static void length_check(const struct place *p, size_t n, const char *unit)
{
	size_check(p, n, unit, p->rules->min_length, p->rules->has_max_length,
		   p->rules->max_length);
}

/* A parser keeps only the low half of BITS for a field of 32 bits. */
static uint64_t integer_narrow(const struct type_field *field, uint64_t bits)
{
	switch (field->type) {
	case FIELD_INT32:
	case FIELD_SFIXED32:
	case FIELD_ENUM: return (uint64_t)(int32_t)bits;
	case FIELD_UINT32:
	case FIELD_SINT32: return (uint32_t)bits;
	default: return bits;
	}
}

static void integer_check(const struct place *p, uint64_t bits)
{
	const struct validate_rules *rules = p->rules;
	const bool is_huge = kind_of(p).sort == SORT_UNSIGNED && bits > INT64_MAX;
	bool is_within, is_listed = rules->n_one_of_number == 0;
	int64_t n = (int64_t)bits;
	const char *value;

	if (p->field->type == FIELD_SINT32 || p->field->type == FIELD_SINT64)
		n = (int64_t)(bits >> 1 ^ -(bits & 1));
	is_within = (!rules->has_min || is_huge || n >= rules->min) &&
		    (!rules->has_max || (!is_huge && n <= rules->max));
	for (size_t i = 0; i < rules->n_one_of_number; i++)
		is_listed |= !is_huge && n == rules->one_of_number[i];
	if (is_within && is_listed)
		return;
	value = is_huge ? say(p, "%" PRIu64, bits) : say(p, "%" PRId64, n);
	if (!is_within)
		range_fault(p, value, rules->has_min ? say(p, "%" PRId64, rules->min) : NULL,
			    rules->has_max ? say(p, "%" PRId64, rules->max) : NULL);
	if (!is_listed)
		value_fault(p, value, "not one of those that may be");
}

static void real_check(const struct place *p, uint64_t bits)
{
	const struct validate_rules *rules = p->rules;
	const uint32_t low = (uint32_t)bits;
	float single;
	double x;

	memcpy(&single, &low, sizeof single);
	memcpy(&x, &bits, sizeof x);
	if (p->field->type == FIELD_FLOAT)
		x = single;
	/* A NaN fails both. */
	if ((!rules->has_min_real || x >= rules->min_real) &&
	    (!rules->has_max_real || x <= rules->max_real))
		return;
	range_fault(p, say(p, "%g", x),
		    rules->has_min_real ? say(p, "%g", rules->min_real) : NULL,
		    rules->has_max_real ? say(p, "%g", rules->max_real) : NULL);
}

/* The rule of validate::email. */
static bool is_email(const struct part *text)
{
	const uint8_t *sign = NULL, *dot = NULL;

	for (const uint8_t *c = text->at; c < text->end; c++) {
		if (*c <= ' ' || *c == 127 || *c == ',' || *c == ';' || (*c == '@' && sign))
			return false;
		sign = *c == '@' ? c : sign;
		dot = *c == '.' ? c : dot;
	}
	return sign && dot && sign > text->at && dot > sign + 1 && dot + 1 < text->end &&
	       part_len(text) <= EMAIL_MAX;
}

static void text_check(const struct place *p, const struct part *text)
{
	const struct validate_rules *rules = p->rules;
	int shown = part_len(text) < SHOWN_MAX ? (int)part_len(text) : SHOWN_MAX;
	bool is_listed = rules->n_one_of == 0;
	size_t n = 0;

	while (shown && text->at + shown < text->end && (text->at[shown] & 0xc0) == 0x80)
		shown--;
	for (const uint8_t *c = text->at; c < text->end; c++)
		n += (*c & 0xc0) != 0x80;
	size_check(p, n, n == 1 ? "character" : "characters", rules->min_characters,
		   rules->has_max_characters, rules->max_characters);
	if (rules->email && !is_email(text))
		value_fault(p, say(p, "'%.*s'", shown, text->at), "no e-mail address");
	for (size_t i = 0; i < rules->n_one_of; i++)
		is_listed |= part_is(text, rules->one_of[i]);
	if (!is_listed)
		value_fault(p, say(p, "'%.*s'", shown, text->at),
			    "not one of those that may be");
}

static void fields_check(struct check *check, const struct place *outer,
			 const struct type *type, const struct part *message);

static void value_check(const struct place *p, const struct part *value)
{
	const enum sort sort = kind_of(p).sort;

	if (sort == SORT_SIGNED || sort == SORT_UNSIGNED)
		integer_check(p, integer_narrow(p->field, value->value));
	if (sort == SORT_REAL)
		real_check(p, value->value);
	if (sort >= SORT_TEXT && p->item == SIZE_MAX)
		length_check(p, part_len(value), "bytes");
	if (sort == SORT_TEXT)
		text_check(p, value);
	if (!p->field->checked)
		return;
	if (p->depth == DEPTH_MAX)
		fault(p, "it is nested too deeply");
	else
		fields_check(p->check, p, p->field->checked, value);
}

/* ---- fields ---- */

/* Take a number of the type WIRE off the front of PART, into its `value`. */
static bool number_take(struct part *part, unsigned wire)
{
	const size_t len = wire == 5 ? 4 : 8;

	if (wire == 0 && part_len(part)) {
		const struct cell_varint number = cell_decode_varint(part->at, part->end);

		part->value = number.value;
		part->at = number.at;
		return number.at != NULL;
	}
	if (part_len(part) < len)
		return false;
	part->value = wire == 5 ? cell_load_u32(part->at) : cell_load_u64(part->at);
	part->at += len;
	return true;
}

/* Count the values of the field P in MESSAGE. If CHECKS, check each. */
static size_t values_walk(struct place p, const struct part *message, bool checks)
{
	const bool is_repeated = p.field->is_repeated;
	const unsigned wire = kind_of(&p).wire;
	const uint8_t *at = message->at;
	struct part part;
	size_t n = 0;

	while (at < message->end) {
		if (!part_next(&at, message->end, &part)) {
			fault(&p, "its message has a group, or is damaged");
			break;
		}
		/* With another wire type it is an unknown field, which the program does not
		 * see. */
		if (part.field != p.field->number ||
		    (part.wire != wire && !(is_repeated && part.wire == 2)))
			continue;
		for (bool more = true; more && (wire == 2 || number_take(&part, wire)); n++) {
			p.item = is_repeated ? n : SIZE_MAX;
			if (checks && !p.check->is_over)
				value_check(&p, &part);
			more = wire != 2;
		}
	}
	return n;
}

/* The rules that cannot hold for the field P, or NULL. */
static const char *misfit_of(const struct place *p)
{
	const struct validate_rules *r = p->rules;
	const enum sort sort = kind_of(p).sort;

	if ((r->has_min || r->has_max || r->n_one_of_number) && sort != SORT_SIGNED &&
	    sort != SORT_UNSIGNED)
		return "min, max and one_of_number are for integers";
	if ((r->has_min_real || r->has_max_real) && sort != SORT_REAL)
		return "min_real and max_real are for floats and doubles";
	if ((r->has_min_length || r->has_max_length) && sort < SORT_TEXT &&
	    !p->field->is_repeated)
		return "only strings, bytes and lists have a length";
	if ((r->email || r->n_one_of || r->has_min_characters || r->has_max_characters) &&
	    sort != SORT_TEXT)
		return "email, one_of and characters are for strings";
	return NULL;
}

/* A parser merges the values of a single message. So the rules hold for all of them together. */
static void merged_check(const struct place *p, const struct part *message)
{
	struct strbuf all = strbuf_new(cell_arena(p->check->call));
	const uint8_t *start;
	struct part part;

	for (const uint8_t *at = message->at; part_next(&at, message->end, &part);) {
		if (part.field != p->field->number || part.wire != 2)
			continue;
		p->check->merged_bytes += part_len(&part);
		all.failed |= p->check->merged_bytes > MERGED_MAX;
		if (!all.failed)
			strbuf_add(&all, (const char *)part.at, part_len(&part));
	}
	start = (const uint8_t *)strbuf_text(&all);
	if (!start)
		fault(p, "it comes in several parts, which are too large to check");
	else
		value_check(p, &(struct part){ .at = start, .end = start + all.len });
}

static void field_check(const struct place *p, const struct part *message)
{
	static const uint8_t nothing[1];
	const struct type_field *field = p->field;
	const char *misfit = misfit_of(p);

	if (misfit) {
		p->check->misfit = say(p, "%s.%s: %s", p->type->name, field->name, misfit);
		p->check->is_over = true;
	} else if (field->is_repeated) {
		length_check(p, values_walk(*p, message, false), "items");
		(void)values_walk(*p, message, true);
	} else if (field->checked && values_walk(*p, message, false) > 1) {
		merged_check(p, message);
	} else if (!values_walk(*p, message, true) && p->type->is_proto3 &&
		   !field->is_in_oneof && field->type != FIELD_MESSAGE) {
		value_check(p, &(struct part){ .at = nothing, .end = nothing });
	}
}

static void fields_check(struct check *check, const struct place *outer,
			 const struct type *type, const struct part *message)
{
	static const struct validate_rules none;

	for (size_t i = 0; !check->is_over && i < type->message->n_fields; i++) {
		const struct type_field *field = &type->message->fields[i];
		const struct place p = {
			.check = check,
			.outer = outer,
			.type = type,
			.field = field,
			.rules = field->rules ?: &none,
			.item = SIZE_MAX,
			.depth = outer ? outer->depth + 1 : 0,
			.is_secret = field->is_secret || (outer && outer->is_secret),
		};

		if (field->rules || field->checked)
			field_check(&p, message);
	}
}

int check_message(struct cell_call *call, const struct type *type, struct cell_bytes message)
{
	const uint8_t *at = message.len ? message.at : (const uint8_t *)"";
	struct check check = { .call = call };
	int r;

	fields_check(&check, NULL, type, &(struct part){ .at = at, .end = at + message.len });
	r = check.faults || (check.is_over && !check.misfit)
		    ? cell_faults_refuse(check.faults, call)
		    : 0;
	if (!check.misfit)
		return r;
	return error_blame_server(call, call_refuse(call, CELL_FAILED_PRECONDITION, "%s",
						    check.misfit));
}
