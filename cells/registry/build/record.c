#include "record.h"

#include <string.h>

#define FORMAT    "cell-build "
#define HEADER    FORMAT "1"
#define PRODUCT   "product "
#define SEPARATOR ": "
#define VALUE_MAX 160

static const char *record_get(const struct record *record, const char *key)
{
	for (size_t i = 0; i < record->n; i++)
		if (strcmp(record->entries[i].key, key) == 0)
			return record->entries[i].value;
	return NULL;
}

void record_add(struct record *record, const char *key, const char *value)
{
	char *plain = string_copy_n(value, strnlen(value, VALUE_MAX));
	size_t len = strlen(plain);

	for (size_t i = 0; i < len; i++)
		if (plain[i] < ' ' || plain[i] > '~')
			plain[i] = '?';
	while (len > 0 && plain[len - 1] == ' ')
		plain[--len] = '\0';
	if (!record_get(record, key))
		array_add(record->entries, record->n,
			  (struct record_entry){ key, len ? plain : "none" });
}

void record_add_product(struct record *record, const char *path, const char *hash)
{
	record_add(record, string_format(PRODUCT "%s", path), hash);
}

const char *record_format(const struct record *record)
{
	struct strings lines = { 0 };

	if (record->n > 0)
		strings_add(&lines, HEADER "\n");
	for (size_t i = 0; i < record->n; i++)
		strings_add(&lines,
			    string_format("%s" SEPARATOR "%s\n", record->entries[i].key,
					  record->entries[i].value));
	return strings_join(&lines, "");
}

/* Returns why LINE is wrong, or NULL. */
static const char *entry_parse(struct record *record, char *line)
{
	char *separator = strstr(line, SEPARATOR);

	for (const char *at = line; *at; at++)
		if (*at < ' ' || *at > '~')
			return "is not printable ASCII";
	if (!separator || separator == line)
		return "is not 'KEY: VALUE'";
	*separator = '\0';
	if (record_get(record, line))
		return "repeats a key";
	if (record->n == RECORD_ENTRIES_MAX)
		return "is beyond the limit of entries";
	record_add(record, line, separator + strlen(SEPARATOR));
	return NULL;
}

int record_parse(const char *text, struct record *ret, struct cell_error *err)
{
	char *rest = string_copy(text);
	const char *header = strsep(&rest, "\n");
	struct record record = { 0 };

	if (*text && strncmp(header, FORMAT, strlen(FORMAT)) != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the build record does not start with '" HEADER "'");
	if (*text && strcmp(header, HEADER) != 0)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the build record is not of version 1; upgrade Cell");
	while (rest && *rest) {
		const char *why = entry_parse(&record, strsep(&rest, "\n"));

		if (why)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "line %zu of the build record %s", record.n + 2,
					 why);
	}
	*ret = record;
	return 0;
}

static bool is_product(const char *key)
{
	return strncmp(key, PRODUCT, strlen(PRODUCT)) == 0;
}

/* VERDICT_DIFFERS looks at the products, VERDICT_NOT_COMPARABLE at all other entries. */
static struct comparison compare(const struct record *published, const struct record *local,
				 enum verdict verdict)
{
	struct comparison result = { .verdict = verdict };

	for (size_t i = 0; i < published->n + local->n; i++) {
		bool is_local = i >= published->n;
		const char *key = is_local ? local->entries[i - published->n].key
					   : published->entries[i].key;
		const char *theirs = record_get(published, key),
			   *ours = record_get(local, key);

		if (is_product(key) != (verdict == VERDICT_DIFFERS) || (is_local && theirs))
			continue;
		if (!theirs || !ours || strcmp(theirs, ours) != 0)
			array_add(result.differences, result.n_differences,
				  (struct difference){ key, theirs, ours });
	}
	return result;
}

struct comparison record_compare(const struct record *published, const struct record *local)
{
	struct comparison products = compare(published, local, VERDICT_DIFFERS);
	struct comparison tools = compare(published, local, VERDICT_NOT_COMPARABLE);

	if (products.n_differences == 0)
		return (struct comparison){ .verdict = VERDICT_EQUAL };
	/* A release without a record claims nothing. */
	return tools.n_differences > 0 || published->n == 0 ? tools : products;
}

const char *verdict_name(enum verdict verdict)
{
	static const char *const names[] = { "equal", "differs", "not comparable" };

	return names[verdict];
}
