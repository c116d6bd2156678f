/* Arguments, and pairs of a key and a value as lines and as JSON. */
#include "cmd.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

int number_parse(struct command *command, const char *text, const char *what,
		 uint64_t *ret_number)
{
	uint64_t number;
	char *end;

	errno = 0;
	number = strtoull(text, &end, 10);
	if (*text < '0' || *text > '9' || *end || errno)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s: '%.40s' is not a number from 0 to 2^64-1", what,
				    text);
	*ret_number = number;
	return 0;
}

struct kv_operation operation_on(enum kv_action action, const char *key)
{
	return (struct kv_operation){
		.action = action,
		.key = (const uint8_t *)key,
		.n_key = strlen(key),
	};
}

void pair_print(struct command *command, const struct kv_pair *pair, bool with_value)
{
	blob_print_field(command, pair->key, pair->n_key);
	if (with_value) {
		putchar('\t');
		blob_print_field(command, pair->value, pair->n_value);
	}
	putchar('\n');
}

json_t *id_json(uint64_t id)
{
	return id ? json_sprintf("%" PRIu64, id) : json_null();
}

json_t *pair_json(const struct kv_pair *pair, bool with_value)
{
	json_t *object = json_object();

	blob_json_set(object, "key", "key_base64", pair->key, pair->n_key);
	if (with_value)
		blob_json_set(object, "value", "value_base64", pair->value, pair->n_value);
	(void)json_object_update_new(object, json_pack("{s:I, s:I, s:I, s:o}", "created",
						       (json_int_t)pair->created, "modified",
						       (json_int_t)pair->modified, "version",
						       (json_int_t)pair->version, "lease",
						       id_json(pair->lease)));
	return object;
}
