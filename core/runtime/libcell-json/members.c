#include <cell/internal/json/json.h>
#include <cell/internal/json/members.h>
#include <string.h>

const struct schema_field *members_step(const struct schema_message *type, const char **path)
{
	const struct schema_field *field;
	const size_t len = strcspn(*path, ".[]");
	const char *rest;
	char name[128] = "";

	if (!type || len >= sizeof name)
		return NULL;
	field = json_first_field(type, *path, &rest);
	if (!field) {
		field = schema_field_named(type, memcpy(name, *path, len));
		rest = *path + len;
	}
	rest += *rest == ']';
	if (json_is_list_suffix(rest))
		rest = "";
	*path = rest + strspn(rest, ".[");
	return field;
}

const struct schema_field *members_find(const struct schema_message *type, const char *path)
{
	const struct schema_field *field = members_step(type, &path);

	while (field && *path)
		field = members_step(members_object(field), &path);
	return field;
}

int members_time_digits(const struct schema_field *field, const char *unit, int *ret_digits,
			struct cell_error *err)
{
	static const char *const units[] = { "s", "ms", "us", "ns" };
	int i = 0;

	while (i < 4 && strcmp(unit, units[i]) != 0)
		i++;
	if (i == 4 || field->message || field->enumeration ||
	    !strstr(schema_type_name(field), "64"))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"the time '%s' must be an integer of 64 bits, in s, ms, us or ns",
			field->name);
	*ret_digits = 3 * i;
	return 0;
}

const json_t *members_value(const json_t *object, const struct schema_field *field)
{
	return json_object_get(object, field->name)
		       ?: json_object_get(object, field->json_name);
}

const json_t *members_value_at(const struct schema_message *type, const json_t *value,
			       const char *path)
{
	while (*path && value && !json_is_null(value)) {
		const struct schema_field *field = members_step(type, &path);

		value = members_value(value, field);
		type = field->message;
	}
	return value;
}
