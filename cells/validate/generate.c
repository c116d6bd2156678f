#include "generate.h"

#include "rules.h"
#include "subject.h"

#include <assert.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/macrocheck.h>
#include <string.h>

/* Where the text goes, and what the member is called in it and in messages. */
struct place {
	struct cell_macro_work *work;
	struct cell_piece *piece;
	const char *tag;
	const char *indent;
	const char *at;      /* "it->", "it->inner." */
	const char *name;    /* "", "inner.", "items[%zu]." */
	const char *indices; /* the arguments of that format: "", ", cell_i" */
	int depth;
	bool is_secret;
	/* The text of locks from before marks, which returns at the first fault. */
	bool is_released;
};

/* What counts the items of a repeated member: another one at each depth. */
static const char *counter_of(const struct place *p)
{
	return cell_macro_printf(p->work, "%c", "ijklmnopqrstuvwxyz"[p->depth]);
}

static_assert(RULES_DEPTH_MAX < sizeof "ijklmnopqrstuvwxyz" - 1, "a counter for each depth");

/* One value in C: the member, or item `cell_i` of it. */
static const char *value_of(const struct place *p, const struct subject *s)
{
	if (s->is_repeated && s->what != WHAT_BYTES)
		return cell_macro_printf(p->work, "%s%s[cell_%s]", p->at, s->member->name,
					 counter_of(p));
	return cell_macro_printf(p->work, "%s%s", p->at, s->member->name);
}

/* A string, as the checks read it. They go on after a fault, so they may meet NULL. */
static const char *text_of(const struct place *p, const struct subject *s)
{
	const char *value = value_of(p, s);

	if (s->what != WHAT_STRING || p->is_released)
		return value;
	return cell_macro_printf(p->work, "(%s ? %s : \"\")", value, value);
}

/* P, with the name of the member behind its own; if IS_ITEM, with that of one item. */
static struct place place_of(const struct place *p, const struct subject *s, bool is_item)
{
	struct place inner = *p;

	is_item = is_item && s->is_repeated && !p->is_released;
	inner.name = cell_macro_printf(p->work, "%s%s%s", p->name, s->member->name,
				       is_item ? "[%zu]" : "");
	if (is_item)
		inner.indices =
			cell_macro_printf(p->work, "%s, cell_%s", p->indices, counter_of(p));
	inner.is_secret |= s->is_secret;
	return inner;
}

/* The statement behind an `if`. TEXT is a format, of the field AT. */
static void put_fault(const struct place *at, const char *text, const char *arguments)
{
	if (at->is_released)
		cell_piece_put(
			at->piece,
			"%s\treturn cell_refuse(call, CELL_INVALID_ARGUMENT, \"%s: %s\"%s);\n",
			at->indent, at->name, text, arguments);
	else
		cell_piece_put(at->piece,
			       "%s\tif (!cell_faults_add(&cell_faults, \"%s: %s\"%s%s))\n"
			       "%s\t\treturn cell_faults_refuse(cell_faults, call);\n",
			       at->indent, at->name, text, at->indices, arguments,
			       at->indent);
}

/* The same for one value. The first word of TEXT prints it, by ARGUMENTS. */
static void put_refusal(const struct place *p, const struct subject *s, const char *text,
			const char *arguments)
{
	const struct place at = place_of(p, s, true);

	if (at.is_secret && text)
		put_fault(&at,
			  cell_macro_printf(p->work, "the secret value%s", strchr(text, ' ')),
			  "");
	else
		put_fault(&at, text, arguments);
}

/* How a number of this member is printed, and the cast that goes with it. */
static const char *format_of(const struct subject *s)
{
	if (s->what == WHAT_FLOAT)
		return "%g";
	return s->what == WHAT_UNSIGNED ? "%llu" : "%lld";
}

static const char *cast_of(const struct subject *s)
{
	if (s->what == WHAT_FLOAT)
		return "(double)";
	return s->what == WHAT_UNSIGNED ? "(unsigned long long)" : "(long long)";
}

/* A bound as C has it: INT64_MIN is no literal. */
static const char *bound_of(const struct place *p, const struct macro_value *value)
{
	if (value->kind == MACRO_VALUE_KIND_FLOAT)
		return cell_macro_printf(p->work, "%s", value->text);
	if (value->integer == INT64_MIN)
		return "(-9223372036854775807LL - 1)";
	return cell_macro_printf(p->work, "%lldLL", (long long)value->integer);
}

/* A bound as a message shows it. */
static const char *bound_text(const struct place *p, const struct macro_value *value)
{
	if (value->kind == MACRO_VALUE_KIND_FLOAT)
		return value->text;
	return cell_macro_printf(p->work, "%lld", (long long)value->integer);
}

static void put_range(const struct place *p, const struct subject *s,
		      const struct macro_attribute *mine)
{
	const struct macro_value *min = cell_macro_argument(p->work, mine, "min");
	const struct macro_value *max = cell_macro_argument(p->work, mine, "max");
	const char *value = value_of(p, s);
	const char *unsign = s->what == WHAT_UNSIGNED ? "(unsigned long long)" : "";
	const char *text;
	bool has_min, has_max;

	if (min && min->kind == MACRO_VALUE_KIND_NULL)
		min = NULL;
	if (max && max->kind == MACRO_VALUE_KIND_NULL)
		max = NULL;
	/* Compilers warn of a test that an unsigned number is at least 0. */
	has_min = min && !(s->what == WHAT_UNSIGNED && min->integer == 0);
	has_max = max != NULL;
	if (!has_min && !has_max)
		return;
	/* The test is negated, so that a NaN fails it. */
	cell_piece_put(p->piece, "%sif (!(", p->indent);
	if (has_min)
		cell_piece_put(p->piece, "%s >= %s%s", value, unsign, bound_of(p, min));
	if (has_max)
		cell_piece_put(p->piece, "%s%s <= %s%s", has_min ? " && " : "", value, unsign,
			       bound_of(p, max));
	cell_piece_put(p->piece, "))\n");
	if (min && max)
		text = cell_macro_printf(p->work, "%s is not within %s and %s", format_of(s),
					 bound_text(p, min), bound_text(p, max));
	else if (min)
		text = cell_macro_printf(p->work, "%s is less than %s", format_of(s),
					 bound_text(p, min));
	else
		text = cell_macro_printf(p->work, "%s is more than %s", format_of(s),
					 bound_text(p, max));
	put_refusal(p, s, text, cell_macro_printf(p->work, ", %s%s", cast_of(s), value));
}

/* An expression for the bytes of a string. */
static const char *string_length(const struct place *p, const struct subject *s)
{
	const char *value = text_of(p, s);

	if (s->what == WHAT_CHARACTERS)
		return cell_macro_printf(
			p->work,
			"(__builtin_memchr(%s, 0, %llu) ? __builtin_strlen(%s) : %lluu)",
			value, (unsigned long long)s->type->length, value,
			(unsigned long long)s->type->length);
	return cell_macro_printf(p->work, "__builtin_strlen(%s)", value);
}

/* A statement about the LENGTH, in UNIT, of the field P. UNIT is a format of ARGUMENTS. */
static void put_bounds(const struct place *p, const struct macro_attribute *mine,
		       const char *length, const char *unit, const char *arguments)
{
	long long min = cell_macro_integer(p->work, mine, "min", 0);
	long long max = cell_macro_integer(p->work, mine, "max", INT64_MAX);
	const char *text;

	if (min <= 0 && max == INT64_MAX)
		return;
	cell_piece_put(p->piece, "%sif (", p->indent);
	if (min > 0)
		cell_piece_put(p->piece, "%s < %lldu", length, min);
	if (max != INT64_MAX)
		cell_piece_put(p->piece, "%s%s > %lldu", min > 0 ? " || " : "", length, max);
	cell_piece_put(p->piece, ")\n");
	if (min > 0 && max != INT64_MAX)
		text = cell_macro_printf(p->work, "%%zu %s, not %lld to %lld", unit, min,
					 max);
	else if (min > 0)
		text = cell_macro_printf(p->work, "%%zu %s, at least %lld", unit, min);
	else
		text = cell_macro_printf(p->work, "%%zu %s, at most %lld", unit, max);
	put_fault(p, text, cell_macro_printf(p->work, ", (size_t)%s%s", length, arguments));
}

/* Of a string, or the count of a repeated member. */
static void put_length(const struct place *p, const struct subject *s,
		       const struct macro_attribute *mine)
{
	bool is_counted = s->is_repeated;
	const char *length =
		is_counted ? cell_macro_printf(p->work, "%sn_%s", p->at, s->member->name)
			   : string_length(p, s);
	const char *unit = is_counted && s->what != WHAT_BYTES ? "items" : "bytes";
	const struct place at = place_of(p, s, false);

	put_bounds(&at, mine, length, unit, "");
}

static void put_characters(const struct place *p, const struct subject *s,
			   const struct macro_attribute *mine)
{
	const char *text = text_of(p, s);
	const char *size = s->what == WHAT_CHARACTERS
				   ? cell_macro_printf(p->work, "sizeof %s", text)
				   : "(size_t)-1";
	const char *n =
		cell_macro_printf(p->work, "cell_text_characters(%s, %s)", text, size);
	const struct place at = place_of(p, s, true);

	put_bounds(&at, mine, n, "character%s",
		   cell_macro_printf(p->work, ", %s == 1 ? \"\" : \"s\"", n));
}

static void put_email(const struct place *p, const struct subject *s)
{
	const char *value = text_of(p, s);

	cell_piece_put(p->piece, "%sif (!cell_email_%s(%s))\n", p->indent, p->tag, value);
	put_refusal(p, s, "'%.80s' is no e-mail address",
		    cell_macro_printf(p->work, ", %s", value));
}

static void put_one_of(const struct place *p, const struct subject *s,
		       const struct macro_attribute *mine)
{
	const struct macro_value *value = NULL;
	const char *at = text_of(p, s);

	cell_piece_put(p->piece, "%sif (", p->indent);
	for (int i = 0; (value = cell_macro_next(mine, NULL, value)); i++) {
		cell_piece_put(p->piece, "%s", i ? " && " : "");
		if (s->what == WHAT_STRING) {
			cell_piece_put(p->piece, "__builtin_strcmp(%s, ", at);
			cell_piece_literal(p->piece, value->text);
			cell_piece_put(p->piece, ") != 0");
		} else if (s->what == WHAT_CHARACTERS) {
			cell_piece_put(p->piece, "__builtin_strncmp(%s, ", at);
			cell_piece_literal(p->piece, value->text);
			cell_piece_put(p->piece, ", %llu) != 0",
				       (unsigned long long)s->type->length);
		} else {
			cell_piece_put(p->piece, "%s != %s", at,
				       s->what == WHAT_ENUM ? value->text
							    : bound_of(p, value));
		}
	}
	cell_piece_put(p->piece, ")\n");
	if (s->what == WHAT_STRING || s->what == WHAT_CHARACTERS)
		put_refusal(p, s, "'%.80s' is not one of those that may be",
			    cell_macro_printf(p->work, ", %s", at));
	else
		put_refusal(p, s, "%lld is not one of those that may be",
			    cell_macro_printf(p->work, ", (long long)%s", at));
}

static void put_members(const struct place *p, const struct macro_type *type);

/* The items of a nested struct: by its own function if it has one, else here. */
static void put_struct(const struct place *p, const struct subject *s)
{
	const char *value = value_of(p, s);
	struct place inner = place_of(p, s, true);

	if (rules_are_on(p->work, s->value) && !p->is_released) {
		cell_piece_put(p->piece,
			       "%sif (%s_check(call, %s%s) &&\n"
			       "%s    !cell_faults_take(&cell_faults, call, %d, \"%s\"%s))\n"
			       "%s\treturn cell_faults_refuse(cell_faults, call);\n",
			       p->indent, s->value->tag, s->is_pointer ? "" : "&", value,
			       p->indent, inner.is_secret, inner.name, inner.indices,
			       p->indent);
		return;
	}
	if (rules_are_on(p->work, s->value)) {
		cell_piece_put(p->piece,
			       "%s{\n%s\tint cell_err = %s_check(call, %s%s);\n\n"
			       "%s\tif (cell_err)\n%s\t\treturn cell_err;\n%s}\n",
			       p->indent, p->indent, s->value->tag, s->is_pointer ? "" : "&",
			       value, p->indent, p->indent, p->indent);
		return;
	}
	if (p->depth == RULES_DEPTH_MAX)
		return;
	inner.at = cell_macro_printf(p->work, "%s%s", value, s->is_pointer ? "->" : ".");
	inner.name = cell_macro_printf(p->work, "%s.", inner.name);
	inner.depth++;
	put_members(&inner, s->value);
}

static void put_guards(const struct place *p, const struct subject *s, bool of_items)
{
	for (size_t a = 0; a < s->member->n_attributes; a++) {
		const struct macro_attribute *mine = &s->member->attributes[a];
		/* The length is the member's as a whole; all else is each item's. */
		bool is_length = strcmp(mine->name, "length") == 0;

		if (!rules_is_guard(mine) || (s->is_repeated && is_length == of_items))
			continue;
		cell_piece_from_member(p->piece, s->member->name);
		if (is_length)
			put_length(p, s, mine);
		else if (strcmp(mine->name, "characters") == 0)
			put_characters(p, s, mine);
		else if (strcmp(mine->name, "range") == 0)
			put_range(p, s, mine);
		else if (strcmp(mine->name, "email") == 0)
			put_email(p, s);
		else if (strcmp(mine->name, "one_of") == 0)
			put_one_of(p, s, mine);
	}
}

/* Whether a guard is on the member; of a repeated one, on its items. */
static bool has_guards(const struct subject *s)
{
	for (size_t a = 0; a < s->member->n_attributes; a++)
		if (rules_is_guard(&s->member->attributes[a]) &&
		    !(s->is_repeated && strcmp(s->member->attributes[a].name, "length") == 0))
			return true;
	return false;
}

static void put_member(const struct place *p, const struct subject *s)
{
	bool is_nested = s->what == WHAT_STRUCT && rules_are_below(p->work, s->value);
	struct place inner = *p;

	if (s->what == WHAT_BYTES && s->has_presence &&
	    cell_macro_find(s->member->attributes, s->member->n_attributes, "validate",
			    "length")) {
		cell_piece_put(p->piece, "%sif (%shas_%s) {\n", p->indent, p->at,
			       s->member->name);
	} else if (s->is_repeated) {
		put_guards(p, s, false);
		if (s->what == WHAT_BYTES || (!is_nested && !has_guards(s)))
			return;
		cell_piece_template(
			p->piece,
			"$indent$for (size_t cell_$i$ = 0; cell_$i$ < $at$n_$name$; cell_$i$++) {\n",
			(const char *const[]){ "indent", p->indent, "i", counter_of(p), "at",
					       p->at, "name", s->member->name, NULL });
	} else if (s->has_presence && has_guards(s)) {
		cell_piece_put(p->piece, "%sif (%shas_%s) {\n", p->indent, p->at,
			       s->member->name);
	} else if (s->is_pointer && is_nested) {
		cell_piece_put(p->piece, "%sif (%s%s) {\n", p->indent, p->at,
			       s->member->name);
	} else {
		put_guards(p, s, false);
		if (is_nested)
			put_struct(p, s);
		return;
	}
	inner.indent = cell_macro_printf(p->work, "%s\t", p->indent);
	put_guards(&inner, s, s->what != WHAT_BYTES);
	if (is_nested)
		put_struct(&inner, s);
	cell_piece_put(p->piece, "%s}\n", p->indent);
}

static void put_alternatives(const struct place *p, const char *tag,
			     const struct macro_type *alternatives)
{
	struct place inner = *p;

	inner.indent = cell_macro_printf(p->work, "%s\t", p->indent);
	for (size_t i = 0; i < alternatives->n_members; i++) {
		struct subject s = subject_of(p->work, alternatives, i);

		cell_piece_put(p->piece, "%sif (%s%s == %zu) {\n", p->indent, p->at, tag,
			       i + 1);
		put_member(&inner, &s);
		cell_piece_put(p->piece, "%s}\n", p->indent);
	}
}

static void put_members(const struct place *p, const struct macro_type *type)
{
	const struct macro_type *alternatives =
		macro_alternatives(cell_macro_request(p->work), type);

	for (size_t i = 0; i < type->n_members; i++) {
		struct subject s = subject_of(p->work, type, i);

		put_member(p, &s);
	}
	if (alternatives)
		put_alternatives(p, type->members[0].name, alternatives);
}

void generate_prototypes(struct cell_macro_work *work, struct cell_piece *piece)
{
	if (!macro_is_without_marks(work))
		cell_piece_put(
			piece,
			"struct cell_faults;\n"
			"_Bool cell_faults_add(struct cell_faults **, const char *, ...);\n"
			"_Bool cell_faults_take(struct cell_faults **, struct cell_call *, _Bool,\n"
			"\t\tconst char *, ...);\n"
			"int cell_faults_refuse(struct cell_faults *, struct cell_call *);\n\n");
}

void generate_checks(struct cell_macro_work *work, struct cell_piece *piece,
		     const struct macro_type *type, const char *tag)
{
	const struct place p = { .work = work,
				 .piece = piece,
				 .tag = tag,
				 .indent = "\t",
				 .at = "it->",
				 .name = "",
				 .indices = "",
				 .is_released = macro_is_without_marks(work) };

	if (!p.is_released)
		cell_piece_put(piece, "\tstruct cell_faults *cell_faults = 0;\n\n");
	put_members(&p, type);
	if (p.is_released)
		cell_piece_put(piece, "\t(void)call;\n\t(void)it;\n\treturn 0;\n}\n");
	else
		cell_piece_put(
			piece,
			"\t(void)it;\n"
			"\treturn cell_faults ? cell_faults_refuse(cell_faults, call) : 0;\n}\n");
}

void generate_email(struct cell_piece *piece, const char *tag)
{
	cell_piece_template(
		piece,
		"static inline bool cell_email_$tag$(const char *text)\n"
		"{\n"
		"\tconst char *at = __builtin_strchr(text, '@');\n"
		"\tsize_t len = __builtin_strlen(text);\n"
		"\tconst char *dot;\n"
		"\n"
		"\tif (!at || at == text || __builtin_strchr(at + 1, '@') || len > 254)\n"
		"\t\treturn false;\n"
		"\tfor (const char *c = text; *c; c++)\n"
		"\t\tif ((unsigned char)*c <= ' ' || *c == 127 || *c == ',' || *c == ';')\n"
		"\t\t\treturn false;\n"
		"\tdot = __builtin_strrchr(at, '.');\n"
		"\treturn dot && dot > at + 1 && dot[1];\n"
		"}\n\n",
		(const char *const[]){ "tag", tag, NULL });
}
