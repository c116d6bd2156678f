#include "lock_internal.h"

#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <string.h>

const char *const lock_places[] = {
	[MACRO_PLACE_FILE] = "file",
	[MACRO_PLACE_STRUCT] = "struct",
	[MACRO_PLACE_UNION] = "union",
	[MACRO_PLACE_ENUM] = "enum",
	[MACRO_PLACE_ENUMERATOR] = "enumerator",
	[MACRO_PLACE_MEMBER] = "member",
	[MACRO_PLACE_FUNCTION] = "function",
	[MACRO_PLACE_PROTOTYPE] = "prototype",
	[MACRO_PLACE_PARAMETER] = "parameter",
	[MACRO_PLACE_TYPEDEF] = "typedef",
	[MACRO_PLACE_VARIABLE] = "variable",
	NULL,
};

const char *const lock_additions[] = {
	[MACRO_ADDITION_FIELDS] = "fields",
	[MACRO_ADDITION_WRAP] = "wrap",
	[MACRO_ADDITION_BODY] = "body",
	[MACRO_ADDITION_DECLARATIONS] = "declarations",
	[MACRO_ADDITION_FILES] = "files",
	[MACRO_ADDITION_ASM] = "asm",
	NULL,
};

const char *const lock_kinds[] = {
	[MACRO_VALUE_KIND_ANY] = "any",
	[MACRO_VALUE_KIND_STRING] = "string",
	[MACRO_VALUE_KIND_INTEGER] = "integer",
	[MACRO_VALUE_KIND_BOOL] = "bool",
	[MACRO_VALUE_KIND_IDENTIFIER] = "identifier",
	[MACRO_VALUE_KIND_LIST] = "list",
	[MACRO_VALUE_KIND_RECORD] = "record",
	[MACRO_VALUE_KIND_FLOAT] = "float",
	[MACRO_VALUE_KIND_NULL] = "null",
	[MACRO_VALUE_KIND_TOKENS] = "tokens",
	[MACRO_VALUE_KIND_FILE] = "file",
	NULL,
};

/* The index of WORD in NAMES; -1. Entries before the first one may be NULL. */
static int find(const char *const *names, const char *word)
{
	for (int i = names[0] ? 0 : 1; names[i]; i++)
		if (strcmp(names[i], word) == 0)
			return i;
	return -1;
}

/* ---- parsing ---- */

int lock_wrong(struct lock_parser *p, const char *format, ...)
{
	va_list args;
	char text[160];

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	return cell_fail(p->err, CELL_INVALID_ARGUMENT, "%s:%u: %s", p->path, p->line, text);
}

/* The next word of *AT, unquoted later; NULL at the end. */
static char *word_take(char **at)
{
	char *word = *at, *end;

	if (!word)
		return NULL;
	end = strchr(word, ' ');
	if (end)
		*end = 0;
	*at = end ? end + 1 : NULL;
	return word;
}

static int word_text(struct lock_parser *p, char **at, const char *what, const char **ret)
{
	char *word = word_take(at);

	if (!word || !*word)
		return lock_wrong(p, "%s is missing", what);
	if (url_unescape(word) < 0)
		return lock_wrong(p, "%s has a wrong %%XX", what);
	*ret = word;
	return 0;
}

static bool is_hex(const char *text, size_t len)
{
	return strlen(text) == len && strspn(text, "0123456789abcdef") == len;
}

/* "NAME=blake2b:…" or, with NAME "", the hash alone. */
static int word_hash(struct lock_parser *p, char **at, const char *name, const char **ret)
{
	char *word = word_take(at);
	size_t len = strlen(name);

	if (!word || strncmp(word, name, len) != 0 ||
	    strncmp(word + len, "blake2b:", 8) != 0 || !is_hex(word + len + 8, 64))
		return lock_wrong(p, "wanted %sblake2b: and 64 digits", name);
	*ret = word + len + 8;
	return 0;
}

/* Of two branches that trust the same provider the first one counts. */
static int parse_cell(struct lock_parser *p, char *rest)
{
	struct lock *lock = p->lock;
	const char *cell, *key, *catalog;
	int r = word_text(p, &rest, "the cell's name", &cell);

	if (r == 0)
		r = word_text(p, &rest, "the provider's key", &key);
	if (r == 0)
		r = word_hash(p, &rest, "catalog=", &catalog);
	if (r < 0 || rest)
		return r < 0 ? r : lock_wrong(p, "unexpected extra word '%.40s'", rest);
	if (lock->cell && (strcmp(lock->cell, cell) != 0 || strcmp(lock->key, key) != 0))
		return lock_wrong(p, "there are two 'cell' lines: keep the correct one");
	if (lock->cell) {
		lock->is_mixed |= strcmp(lock->catalog, catalog) != 0;
		return 0;
	}
	lock->cell = cell;
	lock->key = key;
	lock->catalog = catalog;
	return 0;
}

/* A list separated by SEPARATOR: the next element of *AT, or NULL. */
static char *list_take(char **at, char separator)
{
	char *item = *at, *end;

	if (!item)
		return NULL;
	end = strchr(item, separator);
	if (end)
		*end = 0;
	*at = end ? end + 1 : NULL;
	return item;
}

static int parse_bits(struct lock_parser *p, char *text, const char *const *names,
		      uint32_t *ret)
{
	for (char *item; (item = list_take(&text, ','));) {
		int bit = find(names, item);

		if (bit < 0)
			return lock_wrong(p, "unknown word '%.40s'", item);
		*ret |= UINT32_C(1) << bit;
	}
	return 0;
}

static int parse_strings(struct lock_parser *p, char *text, char separator,
			 const char *const **ret, size_t *ret_n)
{
	const char **list = NULL;
	size_t n = 0;

	for (char *item; (item = list_take(&text, separator));) {
		if (!*item || url_unescape(item) < 0)
			return lock_wrong(p, "wrong list");
		*must_add(p->arena, list, n) = item;
	}
	*ret = list;
	*ret_n = n;
	return 0;
}

/* [*]NAME:KIND[<KIND>][!][{a|b}][=FALLBACK] */
static int parse_argument(struct lock_parser *p, char *text, struct macro_argument *ret)
{
	char *kind, *of = NULL, *choices = NULL, *fallback = strchr(text, '=');
	int value;

	*ret = (struct macro_argument){ .fallback = "", .doc = "" };
	if (fallback)
		*fallback++ = 0;
	ret->positional = *text == '*';
	text += ret->positional;
	kind = strchr(text, ':');
	if (!kind || kind == text)
		return lock_wrong(p, "wrong argument '%.40s'", text);
	*kind++ = 0;
	choices = strchr(kind, '{');
	if (choices) {
		size_t len;

		*choices++ = 0;
		len = strlen(choices);
		if (len == 0 || choices[len - 1] != '}')
			return lock_wrong(p, "argument '%.40s': '}' is missing", text);
		choices[len - 1] = 0;
		if (parse_strings(p, choices, '|', &ret->choices, &ret->n_choices) < 0)
			return CELL_INVALID_ARGUMENT;
	}
	ret->required = *kind && kind[strlen(kind) - 1] == '!';
	if (ret->required)
		kind[strlen(kind) - 1] = 0;
	of = strchr(kind, '<');
	if (of) {
		*of++ = 0;
		if (!*of || of[strlen(of) - 1] != '>')
			return lock_wrong(p, "argument '%.40s': '>' is missing", text);
		of[strlen(of) - 1] = 0;
		value = find(lock_kinds, of);
		if (value < 0)
			return lock_wrong(p, "argument '%.40s': unknown kind '%.20s'", text,
					  of);
		ret->of = (enum macro_value_kind)value;
	}
	value = find(lock_kinds, kind);
	if (value < 0)
		return lock_wrong(p, "argument '%.40s': unknown kind '%.20s'", text, kind);
	ret->kind = (enum macro_value_kind)value;
	if (url_unescape(text) < 0 || (fallback && url_unescape(fallback) < 0))
		return lock_wrong(p, "wrong %%XX in an argument");
	ret->name = text;
	if (fallback)
		ret->fallback = fallback;
	return 0;
}

static int parse_arguments(struct lock_parser *p, char *text,
			   struct macro_macro_description *macro)
{
	struct macro_argument *list = NULL;
	size_t n = 0;

	for (char *item; (item = list_take(&text, ','));) {
		struct macro_argument *argument = must_add(p->arena, list, n);
		int r = parse_argument(p, item, argument);

		if (r < 0)
			return r;
	}
	macro->arguments = list;
	macro->n_arguments = n;
	return 0;
}

static int parse_macro_word(struct lock_parser *p, char *word,
			    struct macro_macro_description *macro)
{
	char *value = strchr(word, '=');

	if (strcmp(word, "repeatable") == 0)
		macro->repeatable = true;
	else if (strcmp(word, "any") == 0)
		macro->any_arguments = true;
	else if (strcmp(word, "raw") == 0)
		macro->raw_argument = true;
	else if (!value)
		return lock_wrong(p, "unknown word '%.40s'", word);
	if (!value)
		return 0;
	*value++ = 0;
	if (strcmp(word, "places") == 0)
		return parse_bits(p, value, lock_places, &macro->places);
	if (strcmp(word, "may") == 0)
		return parse_bits(p, value, lock_additions, &macro->may);
	if (strcmp(word, "args") == 0)
		return parse_arguments(p, value, macro);
	if (strcmp(word, "headers") == 0)
		return parse_strings(p, value, ',', &macro->headers, &macro->n_headers);
	if (strcmp(word, "link") == 0)
		return parse_strings(p, value, ',', &macro->link, &macro->n_link);
	return lock_wrong(p, "unknown word '%.40s'", word);
}

static int parse_macro(struct lock_parser *p, char *rest)
{
	struct macro_macro_description *macro =
		must_add(p->arena, p->lock->macros, p->lock->n_macros);
	int r;

	macro->ns = p->lock->ns;
	macro->doc = "";
	r = word_text(p, &rest, "the macro's name", &macro->name);
	for (char *word; r == 0 && (word = word_take(&rest));)
		r = parse_macro_word(p, word, macro);
	return r;
}

static int parse_state(struct lock_parser *p, char *rest)
{
	struct lock_state *state = must_add(p->arena, p->lock->states, p->lock->n_states);
	int r = word_text(p, &rest, "the state's id", &state->id);

	if (r == 0)
		r = word_hash(p, &rest, "", &state->digest);
	return r == 0 && rest ? lock_wrong(p, "unexpected extra word '%.40s'", rest) : r;
}

/* kept FILE DECLARATION KEY = VALUE: the key may have blanks. */
static int parse_kept(struct lock_parser *p, char *rest)
{
	struct lock_kept *kept = must_add(p->arena, p->lock->kept, p->lock->n_kept);
	char *value;
	int r = word_text(p, &rest, "the file", &kept->file);

	if (r == 0)
		r = word_text(p, &rest, "the declaration", &kept->declaration);
	if (r < 0)
		return r;
	value = rest ? strstr(rest, " = ") : NULL;
	if (!value || value == rest)
		return lock_wrong(p, "wanted KEY = VALUE");
	*value = 0;
	value += 3;
	if (url_unescape(rest) < 0 || url_unescape(value) < 0)
		return lock_wrong(p, "wrong %%XX");
	kept->key = rest;
	kept->value = value;
	return 0;
}

static int parse_use(struct lock_parser *p, char *rest)
{
	struct lock_use *use = must_add(p->arena, p->lock->uses, p->lock->n_uses);
	const char *const *reads = NULL;
	int r = word_text(p, &rest, "the file", &use->file);

	if (r == 0)
		r = word_text(p, &rest, "the declaration", &use->declaration);
	if (r == 0)
		r = word_hash(p, &rest, "key=", &use->key);
	if (r == 0)
		r = word_hash(p, &rest, "plan=", &use->plan);
	if (r < 0 || !rest)
		return r;
	if (strncmp(rest, "reads=", 6) != 0 || strchr(rest, ' '))
		return lock_wrong(p, "wanted reads=ID,…");
	r = parse_strings(p, rest + 6, ',', &reads, &use->n_reads);
	use->reads = (const char **)(uintptr_t)reads;
	if (r == 0)
		strings_sort((const char **)use->reads, use->n_reads);
	return r;
}

int lock_parse_line(struct lock_parser *p, char *line)
{
	static const struct {
		const char *word;
		int (*parse)(struct lock_parser *, char *);
	} table[] = {
		{ "cell", parse_cell }, { "macro", parse_macro }, { "state", parse_state },
		{ "kept", parse_kept }, { "use", parse_use },
	};
	char *rest = line, *word = word_take(&rest);

	for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
		if (strcmp(word, table[i].word) == 0)
			return table[i].parse(p, rest);
	return lock_wrong(p, "unknown line '%.40s'", word);
}
