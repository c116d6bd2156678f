/* Parts of a BSON document by their path, as "cursor.id". They point into it. Pure. */
#pragma once

#include <bson/bson.h>
#include <cell/cell.h>

static inline void doc_freep(bson_t **doc)
{
	bson_destroy(*doc);
}

static inline bool doc_find(const bson_t *doc, const char *path, bson_iter_t *ret)
{
	bson_iter_t top;

	return bson_iter_init(&top, doc) && bson_iter_find_descendant(&top, path, ret);
}

/* These three give 0 or nothing if the part is missing, or has another type. */
static inline int64_t doc_integer(const bson_t *doc, const char *path)
{
	bson_iter_t at;

	return doc_find(doc, path, &at) ? bson_iter_as_int64(&at) : 0;
}

static inline const char *doc_text(const bson_t *doc, const char *path)
{
	bson_iter_t at;

	if (!doc_find(doc, path, &at) || !BSON_ITER_HOLDS_UTF8(&at))
		return "";
	return bson_iter_utf8(&at, NULL);
}

static inline struct cell_bytes doc_bytes(const bson_t *doc, const char *path)
{
	const uint8_t *bytes = NULL;
	uint32_t len = 0;
	bson_iter_t at;

	if (doc_find(doc, path, &at))
		bson_iter_binary(&at, NULL, &len, &bytes);
	return (struct cell_bytes){ .at = bytes, .len = len };
}

/* The subdocument that AT stands on. *ret needs no bson_destroy(). */
static inline bool doc_open(const bson_iter_t *at, bson_t *ret)
{
	const uint8_t *bytes = NULL;
	uint32_t len = 0;

	bson_iter_document(at, &len, &bytes);
	return bytes && bson_init_static(ret, bytes, len);
}

/* The key of item I of an array. */
#define DOC_INDEX(i) doc_index((char[16]){ 0 }, (i))
static inline const char *doc_index(char buffer[static 16], size_t i)
{
	const char *key;

	(void)bson_uint32_to_string((uint32_t)i, &key, buffer, 16);
	return key;
}

/* Add ITEM to a short ARRAY, and free it. */
static inline void doc_push(bson_t *array, bson_t *item)
{
	(void)bson_append_document(array, DOC_INDEX(bson_count_keys(array)), -1, item);
	bson_destroy(item);
}
