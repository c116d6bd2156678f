#include "treatment.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define BLANKS " \t"

bool folder_name_parse(struct folder_name *ret, const char *path)
{
	const size_t suffix_len = strlen(SHIPPED_STATE_SUFFIX);
	size_t len = strcspn(path, "/");
	struct folder_name name = { 0 };

	name.is_apart = len > suffix_len && memcmp(path + len - suffix_len,
						   SHIPPED_STATE_SUFFIX, suffix_len) == 0;
	if (name.is_apart)
		len -= suffix_len;
	if (len >= sizeof name.cell)
		return false;
	memcpy(name.cell, path, len);
	if (!cell_name_is_valid(name.cell) &&
	    (name.is_apart || strcmp(name.cell, DISABLED_FOLDER) != 0))
		return false;
	*ret = name;
	return true;
}

bool treatment_drains(const struct facts *facts)
{
	return !facts_have(facts, "backup", "drain", "no");
}

bool treatment_stays(const struct facts *facts)
{
	return facts_have(facts, "backup", "mesh", "no");
}

enum treatment_order treatment_order(const struct facts *facts)
{
	if (facts_have(facts, "backup", "order", "first"))
		return TREAT_FIRST;
	if (facts_have(facts, "backup", "order", "late"))
		return TREAT_LATE;
	if (facts_have(facts, "backup", "order", "last"))
		return TREAT_LAST;
	return TREAT_NORMAL;
}

/* Every other word counts as `key`, so that a misspelled rule gives no key away. */
static unsigned flags_of_rule(const char *rule)
{
	if (strcmp(rule, "keep") == 0)
		return 0;
	if (strcmp(rule, "never") == 0)
		return TREAT_NEVER;
	if (strcmp(rule, "replicated") == 0)
		return TREAT_REPLICATED;
	if (strcmp(rule, "immutable") == 0)
		return TREAT_IMMUTABLE;
	if (strcmp(rule, "outside") == 0)
		return TREAT_OUTSIDE;
	if (strcmp(rule, "node") == 0)
		return TREAT_SAME_NODE;
	if (strcmp(rule, "node-key") == 0)
		return TREAT_KEY | TREAT_SAME_NODE;
	return TREAT_KEY;
}

static bool matches(const char *pattern, const char *path)
{
	const char *slash = strchr(path, '/');

	if (strcmp(pattern, ".") == 0)
		return true;
	return slash && slash[1] &&
	       fnmatch(pattern, slash + 1, FNM_PATHNAME | FNM_LEADING_DIR) == 0;
}

struct treatment treatment_of_file(const struct facts *facts, const char *path)
{
	for (size_t i = 0; facts && i < facts->n_items; i++) {
		const struct fact *rule = &facts->items[i];
		const size_t len = strcspn(rule->value, BLANKS);
		const char *what = rule->value + len + strspn(rule->value + len, BLANKS);
		char pattern[PATH_MAX];

		if (strcmp(rule->section, "backup-files") != 0)
			continue;
		(void)snprintf(pattern, sizeof pattern, "%.*s", (int)len, rule->value);
		if (matches(pattern, path))
			return (struct treatment){ .flags = flags_of_rule(rule->key),
						   .what = *what ? what : NULL };
	}
	return (struct treatment){ 0 };
}
