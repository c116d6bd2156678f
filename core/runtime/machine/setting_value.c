/* The types of settings: how each is spelled, stored and described in an error. */
#include <cell/internal/setting.h>

#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <cell/internal/memory.h>
#include <cell/internal/units.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <strings.h>

/* The odd ones mean yes. */
static const char *const booleans[] = { "no", "yes", "false", "true", "off", "on", NULL };

/* ---- spellings ---- */

static bool is_word(const struct setting_reader *reader, const char *value, const char *word)
{
	if (reader->file.is_portable)
		return strcmp(value, word) == 0;
	return strcasecmp(value, word) == 0;
}

/* The index of VALUE in WORDS, or -1. */
static int word_find(const struct setting_reader *reader, const char *value,
		     const char *const *words)
{
	for (int i = 0; words[i]; i++)
		if (is_word(reader, value, words[i]))
			return i;
	return -1;
}

static int number_parse(const struct setting_reader *reader, const char *value, uint64_t *ret)
{
	char *end;

	if (*value == '+' && !reader->file.is_portable)
		value++;
	if (!isdigit((unsigned char)*value))
		return -EINVAL;
	errno = 0;
	*ret = strtoull(value, &end, 10);
	if (reader->row->is_percent && *end == '%')
		end++;
	return *end || errno ? -EINVAL : 0;
}

static uint64_t max_of(const struct setting *row)
{
	if (row->max)
		return row->max;
	if (row->size && row->size < sizeof(uint64_t))
		return (UINT64_C(1) << 8 * row->size) - 1;
	return UINT64_MAX;
}

/* Whether VALUE is a number, size or time in the row's range. */
static bool amount_parse(const struct setting_reader *reader, const char *value,
			 uint64_t *ret)
{
	const struct setting *row = reader->row;
	int r;

	*ret = 0;
	if (row->allows_none && is_word(reader, value, "none"))
		return true;
	if (row->type == SETTING_SIZE)
		r = cell_size_parse(value, ret);
	else if (row->type == SETTING_TIME)
		r = cell_duration_parse(value, ret);
	else
		r = number_parse(reader, value, ret);
	if (row->unit_ns)
		*ret /= row->unit_ns;
	return r == 0 && *ret >= row->min && *ret <= max_of(row);
}

/* ---- errors ---- */

struct phrase {
	char text[CELL_ERROR_TEXT_MAX];
};

__attribute__((format(printf, 2, 3))) static void put(struct phrase *phrase,
						      const char *format, ...)
{
	size_t len = strlen(phrase->text);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(phrase->text + len, sizeof phrase->text - len, format, args);
	va_end(args);
}

/* AMOUNT as a file would have it, in the largest unit that divides it. */
static void amount_put(struct phrase *phrase, const struct setting *row, uint64_t amount)
{
	static const struct unit {
		char name[4];
		unsigned in_next;
	} numbers[] = { { "", 0 } };
	static const struct unit sizes[] = {
		{ "", 1024 }, { "K", 1024 }, { "M", 1024 }, { "G", 1024 }, { "T", 0 }
	};
	static const struct unit times[] = { { "ns", 1000 }, { "us", 1000 }, { "ms", 1000 },
					     { "s", 60 },    { "m", 60 },    { "h", 24 },
					     { "d", 0 } };
	const struct unit *unit = numbers;

	if (amount && row->type == SETTING_SIZE)
		unit = sizes;
	if (amount && row->type == SETTING_TIME)
		unit = times;
	if (row->unit_ns)
		amount *= row->unit_ns;
	for (; unit->in_next && amount % unit->in_next == 0; unit++)
		amount /= unit->in_next;
	put(phrase, "%" PRIu64 "%s", amount, unit->name);
}

static void range_put(struct phrase *phrase, const struct setting *row, const char *noun)
{
	if (max_of(row) == UINT64_MAX) {
		put(phrase, "%s of at least ", noun);
		amount_put(phrase, row, row->min);
	} else {
		put(phrase, "%s from ", noun);
		amount_put(phrase, row, row->min);
		put(phrase, " to ");
		amount_put(phrase, row, max_of(row));
	}
	if (row->allows_none)
		put(phrase, ", or none");
}

static void rule_put(struct phrase *phrase, const struct setting *row)
{
	if (row->rule) {
		put(phrase, "%s", row->rule);
		return;
	}
	switch (row->type) {
	case SETTING_BOOL: put(phrase, "yes or no"); break;
	case SETTING_NUMBER: range_put(phrase, row, "a number"); break;
	case SETTING_SIZE: range_put(phrase, row, "a size"); break;
	case SETTING_TIME: range_put(phrase, row, "a time"); break;
	case SETTING_CHOICE:
		put(phrase, "%s", row->choices[0]);
		for (const char *const *at = row->choices + 1; *at; at++)
			put(phrase, "%s%s", at[1] ? ", " : " or ", *at);
		break;
	default: put(phrase, "valid");
	}
}

/* GUESS is the value that may be meant, or NULL. */
static int refuse(struct setting_reader *reader, const char *guess)
{
	struct phrase phrase = { "" };

	rule_put(&phrase, reader->row);
	if (guess)
		put(&phrase, "; did you mean '%s'?", guess);
	return inifile_fail(&reader->file, reader->column, "%s must be %s",
			    inifile_show(reader->file.key).text, phrase.text);
}

int setting_refuse(struct setting_reader *reader)
{
	return refuse(reader, NULL);
}

static int word_refuse(struct setting_reader *reader, const char *value,
		       const char *const *words)
{
	struct guess guess = { .word = value };

	for (; *words; words++) {
		if (strcasecmp(value, *words) == 0)
			return refuse(reader, *words);
		guess_try(&guess, *words);
	}
	return refuse(reader, guess.best);
}

/* Suggests VALUE without blanks and quotes, or with the unit that it lacks. */
static int amount_refuse(struct setting_reader *reader, const char *value)
{
	static const char *const units[] = { "", "ms", "s" };
	struct phrase bare = { "" }, guesses = { "" };
	uint64_t amount;

	for (const char *at = value; *at; at++)
		if (!strchr(" \t\"'" SETTING_NO_BREAK_SPACE, *at))
			put(&bare, "%c", *at);
	for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
		struct phrase guess = bare;

		put(&guess, "%s", units[i]);
		if (amount_parse(reader, guess.text, &amount))
			put(&guesses, "%s%s", *guesses.text ? "' or '" : "", guess.text);
		if (bare.text[strspn(bare.text, "0123456789.")])
			break;
	}
	return refuse(reader, *guesses.text ? guesses.text : NULL);
}

int setting_fail(struct setting_reader *reader, const char *format, ...)
{
	char text[CELL_ERROR_TEXT_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	return inifile_fail(&reader->file, reader->column, "%s: %s",
			    inifile_show(reader->file.key).text, text);
}

int setting_no_memory(struct setting_reader *reader)
{
	if (!reader->file.failed)
		reader->file.failed = no_memory(reader->file.err, "'%s'", reader->file.path);
	return reader->file.failed;
}

/* ---- storing ---- */

void *setting_place(const struct setting_reader *reader)
{
	return (char *)reader->target + reader->row->offset;
}

char *setting_keep(struct setting_reader *reader, const char *text)
{
	char *copy = cell_arena_strdup(reader->arena, text);

	if (!copy)
		(void)setting_no_memory(reader);
	return copy;
}

void *setting_push(struct setting_reader *reader, void *array, size_t *n, size_t size)
{
	char *items;

	if (reader->list_max && *n >= reader->list_max) {
		(void)inifile_fail(&reader->file, reader->column, "more than %zu entries",
				   reader->list_max);
		return NULL;
	}
	memcpy(&items, array, sizeof items);
	if ((*n & (*n - 1)) == 0) {
		items = array_copy(reader->arena, items, *n, (*n ? *n : 1) + 1, size);
		if (!items) {
			(void)setting_no_memory(reader);
			return NULL;
		}
		memcpy(array, &items, sizeof items);
	}
	return items + size * (*n)++;
}

int setting_bool(struct setting_reader *reader, const char *value, bool *ret_is_yes)
{
	int i = word_find(reader, value, booleans);

	if (i < 0)
		return word_refuse(reader, value, booleans);
	*ret_is_yes = i % 2;
	return 0;
}

static int integer_store(struct setting_reader *reader, uint64_t n)
{
	void *place = setting_place(reader);

	switch (reader->row->size) {
	case 1: *(uint8_t *)place = (uint8_t)n; break;
	case 2: *(uint16_t *)place = (uint16_t)n; break;
	case 4: *(uint32_t *)place = (uint32_t)n; break;
	case 8: *(uint64_t *)place = n; break;
	default: break;
	}
	return 0;
}

static int string_store(struct setting_reader *reader, const char *value)
{
	const char **place = setting_place(reader);
	void *count = (char *)reader->target + reader->row->count_offset;

	if (*value == '"' && !reader->row->is_text)
		inifile_warn(&reader->file, reader->column, "the quotes are part of '%s'",
			     reader->row->key);
	if (reader->row->list)
		place = setting_push(reader, place, count, sizeof *place);
	if (place)
		*place = setting_keep(reader, value);
	return reader->file.failed;
}

static int item_store(struct setting_reader *reader, char *value)
{
	const struct setting *row = reader->row;
	bool is_yes = false;
	uint64_t amount;
	int i;

	if (row->take && row->take(reader, value) < 0)
		return reader->file.failed;
	switch (row->type) {
	case SETTING_CUSTOM: return 0;
	case SETTING_STRING: return string_store(reader, value);
	case SETTING_BUFFER:
		if (strlen(value) >= row->size)
			return setting_fail(reader, "more than %zu bytes", row->size - 1);
		memcpy(setting_place(reader), value, strlen(value) + 1);
		return 0;
	case SETTING_BOOL:
		return setting_bool(reader, value, &is_yes) ?: integer_store(reader, is_yes);
	case SETTING_CHOICE:
		i = word_find(reader, value, row->choices);
		if (i < 0)
			return word_refuse(reader, value, row->choices);
		return integer_store(reader, row->min + (unsigned)i);
	default:
		if (!amount_parse(reader, value, &amount))
			return amount_refuse(reader, value);
		return integer_store(reader, amount);
	}
}

/* A cause of errors that people overlook, or "". */
static const char *hint_for(const char *value)
{
	if (strstr(value, SETTING_NO_BREAK_SPACE))
		return " (the value has a no-break space)";
	return *value == '"' || *value == '\'' ? " (the value starts with a quote)" : "";
}

static int item_read(struct setting_reader *reader, char *value)
{
	struct cell_error *err = reader->file.err;
	const char *hint = hint_for(value);
	int r = item_store(reader, value);

	if (r == CELL_INVALID_ARGUMENT && err) {
		size_t len = strlen(err->text);

		(void)snprintf(err->text + len, sizeof err->text - len, "%s", hint);
	}
	return r;
}

int setting_store(struct setting_reader *reader, char *value)
{
	enum setting_list list = reader->row->list;
	char *at = value, *word;

	reader->column = reader->file.value_column;
	if (list == SETTING_SINGLE || list == SETTING_LINES)
		return item_read(reader, value);
	while ((word = inifile_word(&reader->file, value, &at, list == SETTING_COMMAS,
				    &reader->column)))
		if (item_read(reader, word) < 0)
			break;
	return reader->file.failed;
}
