/* Keys and values are bytes: how they are read, printed, and written as JSON. */
#include "cmd.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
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

static int value_read_fd(struct command *command, int fd, const char *name,
			 struct kv_operation *put)
{
	uint8_t *value = cell_arena_alloc(cell_arena(command_call(command)), VALUE_MAX + 1);
	size_t len = 0;
	ssize_t n;

	if (!value)
		return no_memory(&command->error, "the value");
	while ((n = TEMP_FAILURE_RETRY(read(fd, value + len, VALUE_MAX + 1 - len))) > 0) {
		len += (size_t)n;
		if (len > VALUE_MAX)
			return command_fail(command, CELL_INVALID_ARGUMENT,
					    "%s: a value has at most %zu bytes", name,
					    VALUE_MAX);
	}
	if (n < 0)
		return command_fail(command, -errno, "%s: %s", name, strerror(errno));
	put->value = value;
	put->n_value = len;
	return 0;
}

int value_read(struct command *command, const char *text, const char *file,
	       struct kv_operation *put)
{
	cell_cleanup(fd_close) int fd = -1;

	if (text && file)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give a value or --file, not both");
	if (text) {
		put->value = (const uint8_t *)text;
		put->n_value = strlen(text);
		return 0;
	}
	if (!file && isatty(STDIN_FILENO))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"the value is missing: give it, pipe it in, or use --file");
	if (!file || strcmp(file, "-") == 0)
		return value_read_fd(command, STDIN_FILENO, "stdin", put);
	fd = open(file, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return command_fail(command, -errno, "%s: %s", file, strerror(errno));
	return value_read_fd(command, fd, file, put);
}

/* LEN bytes as a C string, with "\x00" for each NUL. */
static char *bytes_text(const uint8_t *bytes, size_t len)
{
	char *text = malloc(OUT_PLAIN_SIZE(len)), *at = text;

	if (!text)
		abort();
	for (size_t i = 0; i < len; i++)
		if (bytes[i])
			*at++ = (char)bytes[i];
		else
			at = stpcpy(at, "\\x00");
	*at = '\0';
	return text;
}

void value_print(struct command *command, const struct kv_pair *pair)
{
	size_t len = pair->n_value;
	char *text;

	if (!command->out.is_terminal) {
		if (len)
			(void)fwrite(pair->value, 1, len, stdout);
		return;
	}
	text = bytes_text(pair->value, len);
	out_print(&command->out, OUT_PLAIN, "%s%s", text,
		  len && pair->value[len - 1] == '\n' ? "" : "\n");
	free(text);
}

/* Tabs and newlines separate fields and lines, so they are escaped in pipes, too. */
static void field_print(struct command *command, const uint8_t *bytes, size_t len)
{
	char *text = bytes_text(bytes, len);

	for (const char *at = text; *at;) {
		size_t plain = strcspn(at, "\t\n");

		out_print(&command->out, OUT_PLAIN, "%.*s", (int)plain, at);
		at += plain;
		if (*at)
			fputs(*at++ == '\t' ? "\\t" : "\\n", stdout);
	}
	free(text);
}

void pair_print(struct command *command, const struct kv_pair *pair, bool with_value)
{
	field_print(command, pair->key, pair->n_key);
	if (with_value) {
		putchar('\t');
		field_print(command, pair->value, pair->n_value);
	}
	putchar('\n');
}

static json_t *base64_json(const uint8_t *bytes, size_t len)
{
	size_t size = sodium_base64_encoded_len(len, sodium_base64_VARIANT_ORIGINAL);
	char *text = malloc(size);
	json_t *json;

	if (!text)
		abort();
	json = json_string(
		sodium_bin2base64(text, size, bytes, len, sodium_base64_VARIANT_ORIGINAL));
	free(text);
	return json;
}

/* UTF-8 without a NUL goes under NAME, anything else under BASE64_NAME. */
static void bytes_set(json_t *object, const char *name, const char *base64_name,
		      const uint8_t *bytes, size_t len)
{
	const char *chars = len ? (const char *)bytes : "";
	json_t *text = memchr(chars, '\0', len) ? NULL : json_stringn(chars, len);

	if (text)
		(void)json_object_set_new(object, name, text);
	else
		(void)json_object_set_new(object, base64_name, base64_json(bytes, len));
}

json_t *id_json(uint64_t id)
{
	return id ? json_sprintf("%" PRIu64, id) : json_null();
}

json_t *pair_json(const struct kv_pair *pair, bool with_value)
{
	json_t *object = json_object();

	bytes_set(object, "key", "key_base64", pair->key, pair->n_key);
	if (with_value)
		bytes_set(object, "value", "value_base64", pair->value, pair->n_value);
	(void)json_object_update_new(object, json_pack("{s:I, s:I, s:I, s:o}", "created",
						       (json_int_t)pair->created, "modified",
						       (json_int_t)pair->modified, "version",
						       (json_int_t)pair->version, "lease",
						       id_json(pair->lease)));
	return object;
}
