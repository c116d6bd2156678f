#include "secrecy.h"

#include <cell/internal/array.h>
#include <errno.h>
#include <string.h>

/* Whether OLD hides and seals its field as much as NOW is. */
static bool was_secret(const struct schema *old, const char *message,
		       const struct schema_field *now)
{
	const struct schema_message *type = old ? schema_message(old, message) : NULL;
	const struct schema_field *field = type ? schema_field(type, now->number) : NULL;

	return field && field->is_secret && (field->is_sealed || !now->is_sealed);
}

static bool grows_in(const struct schema *old, const struct schema_message *types, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct schema_message *type = &types[i];

		for (size_t k = 0; k < type->n_fields; k++)
			if (type->fields[k].is_secret &&
			    !was_secret(old, type->name, &type->fields[k]))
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

int secrecy_add(struct cell_arena *arena, struct stream_topic *topic,
		struct stream_former_secret secret)
{
	const size_t n = topic->n_former_secrets;
	struct stream_former_secret *all;

	for (size_t i = 0; i < n; i++)
		if (topic->former_secrets[i].number == secret.number &&
		    strcmp(topic->former_secrets[i].message, secret.message) == 0)
			return 0;
	all = array_copy(arena, topic->former_secrets, n, 1, sizeof *all);
	if (!all)
		return -ENOMEM;
	all[n] = secret;
	topic->former_secrets = all;
	topic->n_former_secrets = n + 1;
	return 0;
}

static int remember_in(struct cell_arena *arena, struct stream_topic *topic,
		       const struct schema_message *type)
{
	struct stream_former_secret secret = { .message = type->name };
	int r = 0;

	/* The topic's struct may get another name. */
	if (strcmp(type->name, topic->type) == 0)
		secret.message = "";
	for (size_t i = 0; r == 0 && i < type->n_fields; i++) {
		secret.number = type->fields[i].number;
		if (type->fields[i].is_secret)
			r = secrecy_add(arena, topic, secret);
	}
	for (size_t i = 0; r == 0 && i < type->n_nested; i++)
		r = remember_in(arena, topic, &type->nested[i]);
	return r;
}

int secrecy_remember(struct cell_arena *arena, struct stream_topic *topic,
		     const struct schema *schema)
{
	int r = 0;

	for (size_t i = 0; i < schema->n_files; i++)
		for (size_t k = 0; r == 0 && k < schema->files[i].n_messages; k++)
			r = remember_in(arena, topic, &schema->files[i].messages[k]);
	return r;
}

void secrecy_restore(struct schema *schema, const struct stream_topic *topic)
{
	for (size_t i = 0; i < topic->n_former_secrets; i++) {
		const struct stream_former_secret *secret = &topic->former_secrets[i];
		const struct schema_message *type =
			schema_message(schema,
				       *secret->message ? secret->message : topic->type);

		for (size_t k = 0; type && k < type->n_fields; k++)
			if (type->fields[k].number == secret->number)
				type->fields[k].is_secret = true;
	}
}
