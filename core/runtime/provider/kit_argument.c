/* The kinds of a kit's arguments: how each is read, checked and written as C. */
#include "kit.h"

#include <cell/cell.h>
#include <cell/internal/units.h>
#include <stdlib.h>
#include <string.h>

struct unit {
	const char *name;
	int64_t factor;
};

/* Units go from the largest to the member's own, whose factor is 1. */
static const struct kind {
	enum macro_value_kind written;
	size_t size;
	const char *what, *examples;
	struct unit units[4];
} kinds[] = {
	[CELL_KIT_TEXT] = { MACRO_VALUE_KIND_STRING, .size = sizeof(char *) },
	[CELL_KIT_NAME] = { MACRO_VALUE_KIND_IDENTIFIER, .size = sizeof(char *) },
	[CELL_KIT_FLAG] = { MACRO_VALUE_KIND_BOOL, .size = sizeof(bool) },
	[CELL_KIT_INTEGER] = { MACRO_VALUE_KIND_INTEGER, sizeof(int64_t), "an integer",
			       .units = { { "", 1 } } },
	[CELL_KIT_SECONDS] = { MACRO_VALUE_KIND_STRING,
			       sizeof(int64_t),
			       "whole seconds",
			       "\"30s\", \"5m\" or \"1h\"",
			       { { "h", 3600 }, { "m", 60 }, { "s", 1 } } },
	[CELL_KIT_MILLISECONDS] = { MACRO_VALUE_KIND_STRING,
				    sizeof(int64_t),
				    "whole milliseconds",
				    "\"250ms\", \"30s\" or \"5m\"",
				    { { "h", 3600000 },
				      { "m", 60000 },
				      { "s", 1000 },
				      { "ms", 1 } } },
	[CELL_KIT_SIZE] = { MACRO_VALUE_KIND_STRING,
			    sizeof(int64_t),
			    "a size",
			    "\"512\", \"64K\" or \"1M\"",
			    { { "G", 1 << 30 },
			      { "M", 1 << 20 },
			      { "K", 1 << 10 },
			      { "", 1 } } },
	[CELL_KIT_PATTERN] = { MACRO_VALUE_KIND_STRING, .size = sizeof(struct cell_pattern) },
	[CELL_KIT_SHARE] = { MACRO_VALUE_KIND_FLOAT, .size = sizeof(int64_t) },
	[CELL_KIT_TEXTS] = { MACRO_VALUE_KIND_LIST, .size = sizeof(char **) },
	[CELL_KIT_FILE] = { MACRO_VALUE_KIND_FILE, .size = sizeof(struct cell_file_argument) },
};

/* ARGUMENT's fallback, as if the user had written it. */
static struct macro_value fallback_of(const struct cell_kit_argument *argument)
{
	const char *text = argument->fallback;

	return (struct macro_value){ .text = text,
				     .integer = strcmp(text, "true") == 0
							? 1
							: strtoll(text, NULL, 0) };
}

/* In billionths; -1 if it is not from 0 to 1. */
static int64_t share_of(const struct macro_value *value)
{
	double share = value->kind == MACRO_VALUE_KIND_INTEGER ? (double)value->integer
							       : strtod(value->text, NULL);

	return share >= 0 && share <= 1 ? (int64_t)(share * 1e9 + .5) : -1;
}

static bool is_in_range(const struct cell_kit_argument *argument, int64_t number)
{
	return number >= argument->min && (!argument->max || number <= argument->max);
}

/* Whether VALUE is of ARGUMENT's kind and within its range. A text's number is its length. */
static bool measure(const struct cell_kit_argument *argument, const struct macro_value *value,
		    int64_t *number)
{
	uint64_t n = 0, unit_ns = argument->kind == CELL_KIT_SECONDS ? 1000000000 : 1000000;

	switch (argument->kind) {
	case CELL_KIT_FLAG:
	case CELL_KIT_INTEGER: *number = value->integer; break;
	case CELL_KIT_SECONDS:
	case CELL_KIT_MILLISECONDS:
		if (cell_duration_parse(value->text, &n) < 0 || n % unit_ns)
			return false;
		*number = (int64_t)(n / unit_ns);
		break;
	case CELL_KIT_SIZE:
		if (cell_size_parse(value->text, &n) < 0 || n > INT64_MAX)
			return false;
		*number = (int64_t)n;
		break;
	case CELL_KIT_SHARE: return (*number = share_of(value)) >= 0;
	default: *number = (int64_t)strlen(value->text); break;
	}
	return is_in_range(argument, *number);
}

int kit_argument_describe(struct cell_call *call, const struct cell_kit_macro *macro,
			  const struct cell_kit_argument *from,
			  struct cell_macro_argument *ret)
{
	const char *fallback = from->fallback, *wrong = NULL;
	struct macro_value value = fallback ? fallback_of(from) : (struct macro_value){ 0 };
	int64_t number;

	if ((size_t)from->kind >= sizeof kinds / sizeof *kinds)
		wrong = "has an unknown kind";
	else if (from->size && from->size != kinds[from->kind].size)
		wrong = "has a member of another type than its kind needs";
	else if (fallback && from->kind == CELL_KIT_TEXTS)
		wrong = "is a list, and so can have no fallback";
	else if (fallback && from->kind == CELL_KIT_FILE)
		wrong = "is a file, and so can have no fallback";
	else if (fallback && !measure(from, &value, &number))
		wrong = "would refuse its own fallback";
	if (wrong)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "macro '%s': argument '%s' %s", macro->name, from->name,
				   wrong);
	if (fallback && kinds[from->kind].written == MACRO_VALUE_KIND_STRING)
		fallback = cell_arena_printf(cell_arena(call), "\"%s\"", fallback);
	*ret = (struct cell_macro_argument){
		.name = from->name,
		.kind = kinds[from->kind].written,
		.of = from->kind == CELL_KIT_TEXTS ? MACRO_VALUE_KIND_STRING
						   : MACRO_VALUE_KIND_ANY,
		.is_positional = from->is_positional,
		.is_required = from->is_required,
		.fallback = fallback,
		.choices = from->choices,
		.doc = from->doc,
	};
	return from->fallback && !fallback ? -ENOMEM : 0;
}

/* NUMBER in the largest unit that divides it. */
static const char *spell(struct cell_macro_work *work, const struct kind *kind,
			 int64_t number)
{
	const struct unit *unit = kind->what ? kind->units : kinds[CELL_KIT_INTEGER].units;
	const char *text;

	while (unit->factor > 1 && (!number || number % unit->factor))
		unit++;
	text = cell_macro_printf(work, "%" PRId64 "%s", number / unit->factor, unit->name);
	return text ? text : "";
}

/* Why TEXT is no duration, if it is for want of a unit or for several; else NULL. */
static const char *units_mistake(const char *text)
{
	const char *unit = text + strspn(text, "0123456789.");

	if (unit == text)
		return NULL;
	if (!*unit)
		return strtod(text, NULL) > 0 ? "needs a number with a unit" : NULL;
	return strpbrk(unit, "0123456789") ? "takes one number and one unit" : NULL;
}

static int refuse(const struct kit_use *use, const struct cell_kit_argument *argument,
		  const struct macro_value *value, int64_t number)
{
	struct cell_macro_work *work = use->work;
	const struct kind *kind = &kinds[argument->kind];
	const char *min = spell(work, kind, argument->min);
	const char *to = argument->max ? " to " : " or more";
	const char *max = argument->max ? spell(work, kind, argument->max) : "";
	bool is_duration =
		argument->kind == CELL_KIT_SECONDS || argument->kind == CELL_KIT_MILLISECONDS;
	const char *mistake = is_duration ? units_mistake(value->text) : NULL;

	if (argument->kind == CELL_KIT_SHARE)
		return cell_macro_refuse(work, use->mine, value,
					 "%s must be from 0 to 1, such as 0.1",
					 argument->name);
	if (!kind->what)
		return cell_macro_refuse(work, use->mine, value,
					 "%s must have %s%s%s bytes, not %" PRId64,
					 argument->name, min, to, max, number);
	if (!kind->examples)
		return cell_macro_refuse(work, use->mine, value,
					 "%s must be %s%s%s, not %" PRId64, argument->name,
					 min, to, max, number);
	if (mistake)
		(void)cell_macro_refuse(work, use->mine, value, "%s %s, not \"%s\"",
					argument->name, mistake, value->text);
	else
		(void)cell_macro_refuse(work, use->mine, value,
					"%s must be %s%s%s%s%s, not \"%s\"", argument->name,
					kind->what, argument->max ? " from " : ", ", min, to,
					max, value->text);
	cell_macro_note(work, "it is written like %s", kind->examples);
	return CELL_INVALID_ARGUMENT;
}

static int texts_read(const struct kit_use *use, const struct cell_kit_argument *argument,
		      const struct macro_value *list, const char *const **ret_texts)
{
	const struct macro_attribute *mine = use->mine;
	const char **texts = cell_arena_calloc(cell_arena(use->work->call),
					       mine->n_values + 1, sizeof *texts);
	int64_t n = 0;

	if (!texts) {
		use->work->is_out_of_memory = true;
		return -ENOMEM;
	}
	for (size_t i = 0; i < mine->n_values; i++)
		if (mine->values[i].parent == (size_t)(list - mine->values) + 1)
			texts[n++] = mine->values[i].text;
	if (!is_in_range(argument, n))
		return cell_macro_refuse(use->work, mine, list,
					 "%s has %" PRId64
					 " items, and may have at %s %" PRId64,
					 argument->name, n,
					 n < argument->min ? "least" : "most",
					 n < argument->min ? argument->min : argument->max);
	*ret_texts = texts;
	return 0;
}

static int content_read(const struct kit_use *use, const struct cell_kit_argument *argument,
			const struct macro_value *value, struct cell_file_argument *file)
{
	int r = cell_macro_read(use->work, use->mine, value, file);

	if (r < 0)
		return r;
	if (!is_in_range(argument, (int64_t)file->n_bytes))
		return refuse(use, argument, value, (int64_t)file->n_bytes);
	return 0;
}

static int argument_read(const struct kit_use *use, const struct cell_kit_argument *argument,
			 void *to)
{
	const struct macro_value *value =
		cell_macro_argument(use->work, use->mine, argument->name);
	struct macro_value fallback;
	int64_t number = 0;

	if (!value && !argument->fallback)
		return 0;
	if (!value) {
		fallback = fallback_of(argument);
		value = &fallback;
	}
	if (argument->kind == CELL_KIT_TEXTS)
		return texts_read(use, argument, value, to);
	if (argument->kind == CELL_KIT_FILE)
		return content_read(use, argument, value, to);
	if (!measure(argument, value, &number))
		return refuse(use, argument, value, number);
	switch (argument->kind) {
	case CELL_KIT_PATTERN: return kit_pattern_compile(use, value, to);
	case CELL_KIT_TEXT:
	case CELL_KIT_NAME: *(const char **)to = value->text; break;
	case CELL_KIT_FLAG: *(bool *)to = number != 0; break;
	default: *(int64_t *)to = number; break;
	}
	return 0;
}

int kit_arguments_read(struct kit_use *use)
{
	const struct cell_kit_argument *all = use->macro->arguments;
	struct cell_arena *arena = cell_arena(use->work->call);
	size_t n, size = use->macro->declares ? use->macro->declares->size : 1;
	int r = 0;

	for (n = 0; all && all[n].name; n++)
		if (all[n].struct_size > size)
			size = all[n].struct_size;
	use->arguments = cell_arena_calloc(arena, 1, size);
	use->values = cell_arena_calloc(arena, n + 1, sizeof *use->values);
	/* Every mistake is said at once. */
	for (size_t i = 0; use->arguments && use->values && i <= n; i++) {
		if (i == n)
			return r;
		use->values[i] =
			all[i].size ? (char *)use->arguments + all[i].offset
				    : cell_arena_calloc(arena, 1, kinds[all[i].kind].size);
		if (!use->values[i])
			break;
		if (argument_read(use, &all[i], use->values[i]) < 0)
			r = CELL_INVALID_ARGUMENT;
	}
	use->work->is_out_of_memory = true;
	return -ENOMEM;
}

static void put_text(struct cell_piece *piece, const char *text, bool is_name)
{
	if (text && !is_name)
		cell_piece_literal(piece, text);
	else
		cell_piece_put(piece, "%s", text ? text : "NULL");
}

static void put_texts(struct cell_piece *piece, const char *const *texts)
{
	cell_piece_put(piece, "(const char *const[]){ ");
	for (; texts && *texts; texts++) {
		cell_piece_literal(piece, *texts);
		cell_piece_put(piece, ", ");
	}
	cell_piece_put(piece, "NULL }");
}

void kit_argument_put(struct cell_piece *piece, enum cell_kit_kind kind, const void *value)
{
	const struct cell_pattern *pattern = value;

	if (kind == CELL_KIT_PATTERN) {
		put_text(piece, pattern->format, false);
		cell_piece_put(piece, "%s", pattern->arguments ? pattern->arguments : "");
	} else if (kind == CELL_KIT_TEXT || kind == CELL_KIT_NAME) {
		put_text(piece, *(const char *const *)value, kind == CELL_KIT_NAME);
	} else if (kind == CELL_KIT_TEXTS) {
		put_texts(piece, *(const char *const *const *)value);
	} else if (kind == CELL_KIT_FILE) {
		put_text(piece, ((const struct cell_file_argument *)value)->path, false);
	} else if (kind == CELL_KIT_FLAG) {
		cell_piece_put(piece, "%s", *(const bool *)value ? "true" : "false");
	} else {
		cell_piece_put(piece, "%" PRId64, *(const int64_t *)value);
	}
}
