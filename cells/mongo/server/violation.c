#include "violation.h"

#include <stdio.h>

struct violation {
	char path[96]; /* with a dot before each name */
	const char *rule;
};

static void path_add(struct violation *found, const bson_iter_t *name)
{
	const size_t len = strlen(found->path);

	if (BSON_ITER_HOLDS_UTF8(name))
		(void)snprintf(found->path + len, sizeof found->path - len, ".%s",
			       bson_iter_utf8(name, NULL));
}

static bool is_any(const char *key, const char *const *names)
{
	while (*names && strcmp(key, *names) != 0)
		names++;
	return *names;
}

/* Follow the first reason at each level. Other keys hold the rule's text, or the user's
 * values. */
static void reason_read(struct violation *found, const bson_iter_t *reason)
{
	static const char *const reasons[] = { "details", "schemaRulesNotSatisfied",
					       "propertiesNotSatisfied", NULL };
	static const char *const names[] = { "missingProperties", "additionalProperties",
					     NULL };
	bson_iter_t at, first;

	if (!bson_iter_recurse(reason, &at))
		return;
	while (bson_iter_next(&at)) {
		const char *key = bson_iter_key(&at);

		first = at;
		if (BSON_ITER_HOLDS_ARRAY(&at) &&
		    (!bson_iter_recurse(&at, &first) || !bson_iter_next(&first)))
			continue;
		if (strcmp(key, "operatorName") == 0)
			found->rule = bson_iter_utf8(&at, NULL);
		else if (strcmp(key, "propertyName") == 0 || is_any(key, names))
			path_add(found, &first);
		else if (is_any(key, reasons))
			reason_read(found, &first);
	}
}

bool violation_print(char out[static VIOLATION_SIZE], const bson_iter_t *info)
{
	struct violation found = { 0 };

	reason_read(&found, info);
	if (!*found.path || !found.rule)
		return false;
	(void)snprintf(out, VIOLATION_SIZE, "field '%s' breaks the rule %.30s",
		       found.path + 1, found.rule);
	return true;
}
