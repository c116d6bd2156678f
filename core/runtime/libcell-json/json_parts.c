/* One message from several sources, as a web request has them: JSON, plain texts and bytes.
 */
#include <cell/internal/json/parts.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <strings.h>

int json_add_value(struct json_encoder *e, const struct schema_message *type, bool is_bare,
		   const json_t *value)
{
	const struct json_path secret = { .name = "", .is_secret = true };
	const struct json_path *path = is_bare && type->fields->is_secret ? &secret : NULL;

	return json_go_on(e, is_bare ? json_put_field(e, path, 0, type->fields, value)
				     : json_put_message(e, NULL, 0, type, value));
}

int json_add_fault(struct json_encoder *e, const char *name, const char *why)
{
	const struct json_path path = { .name = name };

	return json_go_on(e, json_path_fail(e, &path, CELL_INVALID_ARGUMENT, "%s", why));
}

int json_add_bytes(struct json_encoder *e, const struct schema_field *field,
		   const void *bytes, size_t len)
{
	return json_put_tag(e, field->number, 2) ?: json_put_bytes(e, bytes, len);
}

/* The JSON value for TEXT. A browser sends "on" for a box that is checked. */
static json_t *value_of(enum field_type type, const char *text, size_t len)
{
	static const char *const words[] = { "false", "true", "0", "1", "off", "on" };

	for (size_t i = 0; type == FIELD_BOOL && i < sizeof words / sizeof *words; i++)
		if (strlen(words[i]) == len && strncasecmp(words[i], text, len) == 0)
			return json_boolean(i & 1);
	return json_stringn_nocheck(text, len);
}

static int text_add(struct json_encoder *e, const struct schema_field *field,
		    struct json_path path, const char *text, size_t len)
{
	const struct schema_message *message = field->message;
	bool is_wrapped = message && message->special == SCHEMA_WRAPPER;
	enum field_type type = is_wrapped ? message->fields[0].type : field->type;
	json_t *value;
	int r;

	if (!cell_text_is_plain((const uint8_t *)text, len) &&
	    !cell_text_is_valid((const uint8_t *)text, len))
		return json_add_fault(e, path.name, "not UTF-8 text, or with a NUL in it");
	if (field->type == FIELD_STRING)
		return json_add_bytes(e, field, text, len);
	/* A form sends its empty inputs, too. */
	if (!len && type != FIELD_STRING && type != FIELD_BYTES)
		return 0;
	path.is_secret |= field->is_secret;
	value = value_of(type, text, len);
	r = value ? json_put_one(e, &path, 0, field, value)
		  : no_memory(e->err, "%s", path.name);
	json_decref(value);
	return json_go_on(e, r);
}

int json_add_text(struct json_encoder *e, const struct schema_field *field, const char *name,
		  const char *text, size_t len)
{
	return text_add(e, field, (struct json_path){ .name = name }, text, len);
}

int json_add_pair(struct json_encoder *e, const struct schema_field *field, const char *name,
		  const char *text)
{
	const struct schema_field *pair = field->message->fields;
	int r = json_put_tag(e, field->number, 2);
	size_t start = e->len;

	r = r ? r : json_add_text(e, &pair[0], name, name, strlen(name));
	r = r ? r : json_add_text(e, &pair[1], name, text, strlen(text));
	return r ? r : json_close_at(e, start);
}

bool json_is_list_suffix(const char *text)
{
	return *text == '[' && strcmp(text + 1 + strspn(text + 1, "0123456789"), "]") == 0;
}

/* Why nothing else can follow the name of FIELD. */
static const char *suffix_fault(const struct schema_field *field)
{
	if (field->is_repeated && field->message)
		return "a map or a list of objects needs a body of JSON";
	if (field->is_repeated)
		return "the member is a list: write NAME=1&NAME=2, or NAME[]=1&NAME[]=2";
	if (field->message && field->message->special == SCHEMA_ORDINARY)
		return "the member is an object: write NAME.INNER or NAME[INNER]";
	return "the member takes one value: write its name alone";
}

/* The field of TYPE whose name is the LEN bytes at NAME; or NULL. */
static const struct schema_field *field_find(const struct schema_message *type,
					     const char *name, size_t len)
{
	char word[128] = "";

	if (len >= sizeof word)
		return NULL;
	memcpy(word, name, len);
	return schema_field_named(type, word);
}

static int unknown_add(struct json_encoder *e, const struct schema_message *type,
		       const char *name)
{
	if (e->style.flags & (CELL_JSON_SKIP_UNKNOWN | JSON_SKIP_NAMES))
		return 0;
	return json_go_on(e, json_field_absent(e, NULL, type, name));
}

/* SUFFIX follows FIELD in PATH's name: "", "[]", ".size" or "[size]", and maybe more. */
static int named_add(struct json_encoder *e, const struct schema_field *field,
		     struct json_path path, const char *suffix, const char *text, size_t len)
{
	const bool has_bracket = *suffix == '[';
	const struct schema_field *inner;
	size_t n, start;
	int r;

	if (!*suffix || (field->is_repeated && json_is_list_suffix(suffix)))
		return text_add(e, field, path, text, len);
	if (!field->message || field->is_repeated || (!has_bracket && *suffix != '.'))
		return json_add_fault(e, path.name, suffix_fault(field));
	suffix++;
	n = strcspn(suffix, ".[]");
	if (n == strspn(suffix, "0123456789") || has_bracket != (suffix[n] == ']'))
		return json_add_fault(e, path.name, suffix_fault(field));
	inner = field_find(field->message, suffix, n);
	if (!inner && field->message->special != SCHEMA_ORDINARY)
		return json_add_fault(e, path.name, suffix_fault(field));
	r = json_put_tag(e, field->number, 2);
	if (r < 0)
		return r;
	start = e->len;
	path.is_secret |= field->is_secret;
	if (inner)
		r = named_add(e, inner, path, suffix + n + has_bracket, text, len);
	else
		r = unknown_add(e, field->message, path.name);
	return r ?: json_close_at(e, start);
}

const struct schema_field *json_first_field(const struct schema_message *type,
					    const char *name, const char **ret_suffix)
{
	/* A json_name may have brackets of its own. */
	size_t n = strcspn(name, ".");
	const struct schema_field *field = field_find(type, name, n);

	if (!field) {
		n = strcspn(name, ".[");
		field = field_find(type, name, n);
	}
	*ret_suffix = name + n;
	return field;
}

int json_add_named(struct json_encoder *e, const struct schema_message *type,
		   const char *name, const char *text, size_t len)
{
	const char *suffix;
	const struct schema_field *field = json_first_field(type, name, &suffix);

	/* Each level takes two bytes of a name at least. */
	if (strlen(name) > 2 * JSON_NESTING_MAX)
		return json_add_fault(e, name, "the name is too long");
	if (!field)
		return unknown_add(e, type, name);
	return named_add(e, field, (struct json_path){ .name = name }, suffix, text, len);
}
