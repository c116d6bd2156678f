#include <cell/cell.h>
#include <cell/internal/blob.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

static int read_fd(struct command *command, int fd, const char *name, size_t max,
		   const uint8_t **ret_bytes, size_t *ret_len)
{
	uint8_t *value = cell_arena_alloc(cell_arena(command_call(command)), max + 1);
	ssize_t n;

	if (!value)
		return no_memory(&command->error, "the value");
	n = fd_read_all(fd, value, max + 1);
	if (n < 0)
		return command_fail(command, (int)n, "%s: %s", name, strerror((int)-n));
	if ((size_t)n > max)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "%s: a value has at most %zu bytes", name, max);
	*ret_bytes = value;
	*ret_len = (size_t)n;
	return 0;
}

int blob_read(struct command *command, const char *text, const char *file, size_t max,
	      const uint8_t **ret_bytes, size_t *ret_len)
{
	cell_cleanup(fd_close) int fd = -1;

	if (text && file)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "give a value or --file, not both");
	if (text) {
		*ret_bytes = (const uint8_t *)text;
		*ret_len = strlen(text);
		return 0;
	}
	if (!file && isatty(STDIN_FILENO))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"the value is missing: give it, pipe it in, or use --file");
	if (!file || strcmp(file, "-") == 0)
		return read_fd(command, STDIN_FILENO, "stdin", max, ret_bytes, ret_len);
	fd = open(file, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return command_fail(command, -errno, "%s: %s", file, strerror(errno));
	return read_fd(command, fd, file, max, ret_bytes, ret_len);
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

void blob_print(struct command *command, const uint8_t *bytes, size_t len)
{
	char *text;

	if (!command->out.is_terminal) {
		if (len)
			(void)fwrite(bytes, 1, len, stdout);
		return;
	}
	text = bytes_text(bytes, len);
	out_print(&command->out, OUT_PLAIN, "%s%s", text,
		  len && bytes[len - 1] == '\n' ? "" : "\n");
	free(text);
}

void blob_print_field(struct command *command, const uint8_t *bytes, size_t len)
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

void blob_json_set(json_t *object, const char *name, const char *base64_name,
		   const uint8_t *bytes, size_t len)
{
	const char *chars = len ? (const char *)bytes : "";
	json_t *text = memchr(chars, '\0', len) ? NULL : json_stringn(chars, len);

	if (text)
		(void)json_object_set_new(object, name, text);
	else
		(void)json_object_set_new(object, base64_name, base64_json(bytes, len));
}
