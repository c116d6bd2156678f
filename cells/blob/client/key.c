/* Names and types. A name is safe as a relative path, and a type in a header. */
#include "rows.h"

#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyz"
#define DIGITS  "0123456789"
/* Of a type or subtype, by RFC 6838. */
#define TYPE_CHARACTERS LETTERS DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ!#$&-^_.+"

int cell_blob_bucket_check(const char *bucket, struct cell_error *err)
{
	const size_t len = strspn(bucket, LETTERS DIGITS "_");

	if (strspn(bucket, LETTERS) && !bucket[len] && len <= BUCKET_NAME_MAX)
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "a bucket's name has up to %d lower-case letters, digits and '_', "
			 "and begins with a letter",
			 BUCKET_NAME_MAX);
}

/* The rule that NAME breaks, or NULL. */
static const char *name_fault(const char *name, size_t len)
{
	if (!cell_text_is_valid((const uint8_t *)name, len))
		return "must be UTF-8";
	for (const char *at = name; *at; at++)
		if ((uint8_t)*at < ' ' || *at == 0x7f || *at == '\\')
			return "must have no control character and no backslash";
	for (size_t at = 0; at <= len;) {
		const size_t part_len = strcspn(name + at, "/");

		if (!part_len)
			return "must not begin or end with '/', or have two in a row";
		if (part_len <= 2 && strspn(name + at, ".") == part_len)
			return "must have no part '.' or '..'";
		at += part_len + 1;
	}
	return NULL;
}

int cell_blob_owner_check(const char *subject, const char *name, struct cell_error *err)
{
	/* "7.png" looks like a file of subject 7, but would outlast it. */
	if (subject && *subject && !strchr(name, '/') && strchr(name, '.'))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"an object's name must begin with the id of its %s and a slash",
			subject);
	return 0;
}

int cell_blob_key_check(const struct blob_key *key, struct cell_error *err)
{
	const size_t len = strlen(key->name ?: "");
	const char *fault;

	if (!len || len > OBJECT_NAME_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "an object's name must have 1 to %d bytes, not %zu",
				 OBJECT_NAME_MAX, len);
	fault = name_fault(key->name, len);
	if (fault)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "an object's name %s", fault);
	return cell_blob_bucket_check(key->bucket, err);
}

static bool type_is_valid(const char *type)
{
	const char *at = type + strspn(type, TYPE_CHARACTERS);

	if (at == type || *at != '/' || !strspn(at + 1, TYPE_CHARACTERS))
		return false;
	at += 1 + strspn(at + 1, TYPE_CHARACTERS);
	at += strspn(at, " ");
	if (*at && *at != ';')
		return false;
	/* A browser takes the text behind a comma for another type. */
	for (; *at; at++)
		if (*at < ' ' || *at > '~' || (*at == ',' && strchr(at, '/')))
			return false;
	return at - type <= OBJECT_TYPE_MAX;
}

int cell_blob_type_check(const char *type, struct cell_error *err)
{
	if (type_is_valid(type))
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "an object's type must be one media type, such as image/png");
}

int cell_blob_save_as_check(const char *save_as, struct cell_error *err)
{
	if (save_as && strlen(save_as) > OBJECT_NAME_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "save_as may have at most %d bytes", OBJECT_NAME_MAX);
	return 0;
}
