#include "secrecy.h"

static bool was_secret(const struct schema *old, const char *message, uint32_t number)
{
	const struct schema_message *type = old ? schema_message(old, message) : NULL;
	const struct schema_field *field = type ? schema_field(type, number) : NULL;

	return field && field->is_secret;
}

static bool grows_in(const struct schema *old, const struct schema_message *types, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct schema_message *type = &types[i];

		for (size_t k = 0; k < type->n_fields; k++)
			if (type->fields[k].is_secret &&
			    !was_secret(old, type->name, type->fields[k].number))
				return true;
		if (grows_in(old, type->nested, type->n_nested))
			return true;
	}
	return false;
}

bool secrecy_grows(const struct schema *old, const struct schema *schema)
{
	for (size_t i = 0; i < schema->n_files; i++)
		if (grows_in(old, schema->files[i].messages, schema->files[i].n_messages))
			return true;
	return false;
}
