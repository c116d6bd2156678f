#pragma once

#include "test.h"

#include <bson/bson.h>

/* The document of extended JSON that has ' for ". It lives until the fourth next one. */
static inline const bson_t *doc_of(const char *json)
{
	static bson_t *kept[4];
	static size_t n;
	bson_t **doc = &kept[n++ % 4];
	char *text = bson_strdup(json);
	bson_error_t error = { 0 };

	for (char *at = text; (at = strchr(at, '\''));)
		*at = '"';
	bson_destroy(*doc);
	*doc = bson_new_from_json((uint8_t *)text, -1, &error);
	bson_free(text);
	ck_assert_msg(*doc, "%s: %s", json, error.message);
	return *doc;
}
