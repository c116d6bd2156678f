/* The part of show.h that turns proto3's JSON into that of commands. */
#include <cell/internal/json/json.h>
#include <cell/internal/json/text.h>
#include <cell/internal/show.h>

#include <cell/internal/identity.h>
#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define NAME_SIZE 128

/* One of the KEYS of show_value(): "NAME=FIELD:text(INNER)". */
struct key {
	char name[NAME_SIZE];
	const char *field;
	const char *inner; /* ends at its ')'; NULL: all */
	bool is_text;
	bool is_identity;
};

static bool key_next(const char **keys, struct key *ret_key)
{
	const char *at = *keys + strspn(*keys, " ");
	size_t len = strcspn(at, " ()");
	char *mark;

	if (!len)
		return false;
	(void)snprintf(ret_key->name, NAME_SIZE, "%.*s", (int)len, at);
	at += len;
	ret_key->inner = *at == '(' ? at + 1 : NULL;
	for (int depth = 0; *at == '(' || (depth && *at); at++)
		depth += (*at == '(') - (*at == ')');
	*keys = at;
	mark = strchr(ret_key->name, ':');
	ret_key->is_text = mark && strcmp(mark, ":text") == 0;
	ret_key->is_identity = mark && strcmp(mark, ":key") == 0;
	if (mark)
		*mark = '\0';
	mark = strchr(ret_key->name, '=');
	ret_key->field = mark ? mark + 1 : ret_key->name;
	if (mark)
		*mark = '\0';
	return true;
}

/* Digits beyond jansson's 63 bits stay a string. */
static json_t *number_of(json_t *digits)
{
	long long number;

	errno = 0;
	number = strtoll(json_string_value(digits), NULL, 10);
	return errno ? json_incref(digits) : json_integer(number);
}

static json_t *word_of(const struct schema_enum *type, const char *name)
{
	char word[NAME_SIZE];
	size_t len = strlen(schema_snake(word, sizeof word, type->short_name));

	if (strncasecmp(name, word, len) == 0 && name[len] == '_')
		name += len + 1;
	for (len = 0; name[len] && len < sizeof word; len++)
		word[len] = (char)tolower((unsigned char)name[len]);
	return json_stringn(word, len);
}

static json_t *bytes_of(const json_t *base64, bool is_identity)
{
	size_t len = json_string_length(base64), n = 0;
	uint8_t *bytes = malloc(len + 3);
	char *text = calloc(1, 2 * len + IDENTITY_TEXT_SIZE);
	json_t *value = NULL;

	if (bytes && text && text_base64_decode(bytes, &n, json_string_value(base64), len)) {
		if (!is_identity)
			(void)sodium_bin2hex(text, 2 * n + 1, bytes, n);
		else if (n == IDENTITY_KEY_SIZE)
			identity_print(text, bytes);
		value = json_string(text);
	}
	free(bytes);
	free(text);
	return value;
}

static json_t *message_of(const struct schema_message *type, json_t *object,
			  const char *keys);

static json_t *item_of(const struct schema_field *field, json_t *value, const struct key *key)
{
	if (field->message && field->message->special == SCHEMA_ORDINARY)
		return message_of(field->message, value, key->inner);
	if (!json_is_string(value) || key->is_text)
		return json_incref(value);
	switch (field->type) {
	case FIELD_INT64:
	case FIELD_UINT64:
	case FIELD_SINT64:
	case FIELD_FIXED64:
	case FIELD_SFIXED64: return number_of(value);
	case FIELD_ENUM: return word_of(field->enumeration, json_string_value(value));
	case FIELD_BYTES: return bytes_of(value, key->is_identity);
	default: return json_incref(value);
	}
}

/* Lists and maps are changed in place. */
static json_t *field_of(const struct schema_field *field, json_t *object,
			const struct key *key)
{
	json_t *value = json_object_get(object, field->json_name);
	int r = 0;

	if (!value)
		return json_null();
	if (!field->is_repeated)
		return item_of(field, value, key);
	for (size_t i = 0; i < json_array_size(value); i++)
		r |= json_array_set_new(value, i,
					item_of(field, json_array_get(value, i), key));
	for (void *it = json_object_iter(value); it; it = json_object_iter_next(value, it))
		r |= json_object_iter_set_new(value, it,
					      item_of(field->message->by_number[1],
						      json_object_iter_value(it), key));
	return r ? NULL : json_incref(value);
}

static json_t *message_of(const struct schema_message *type, json_t *object, const char *keys)
{
	json_t *made = json_object();
	struct key key = { 0 };
	int r = 0;

	for (size_t i = 0; keys ? key_next(&keys, &key) : i < type->n_fields; i++) {
		const struct schema_field *field =
			keys ? schema_field_named(type, key.field) : &type->fields[i];

		if (!field) {
			fprintf(stderr, "%s has no field '%s'\n", type->name, key.field);
			abort();
		}
		r |= json_object_set_new(made, keys ? key.name : field->name,
					 field_of(field, object, &key));
	}
	if (r)
		json_decref(made);
	return r ? NULL : made;
}

json_t *show_value(const struct cell_message_type *type, const void *message,
		   const char *keys)
{
	const struct schema_message *described;
	json_t *value, *made;

	if (json_type_of(type, &described, NULL) < 0 ||
	    json_from_struct(type, message, CELL_JSON_DEFAULTS, &value, NULL) < 0)
		return NULL;
	made = message_of(described, value, keys);
	json_decref(value);
	return made;
}
