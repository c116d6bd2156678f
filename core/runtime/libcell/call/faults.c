/* The bad fields of a message, gathered for one refusal: its detail is a
 * google.rpc.BadRequest. */
#include <cell/faults.h>

#include <cell/cell.h>
#include <cell/internal/own_error.h>
#include <cell/internal/part.h>
#include <cell/internal/text.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define BAD_REQUEST "google.rpc.BadRequest"
/* Its field numbers, and those of a FieldViolation. */
enum { VIOLATION = 1, FIELD = 1, DESCRIPTION = 2 };

#define LINE_BYTES 512
#define FAULTS_MAX 100

struct cell_faults {
	char text[CELL_ERROR_TEXT_MAX]; /* of the first */
	size_t n, len;
	uint8_t bytes[CELL_CONTEXT_MAX_BYTES - 1024];
};

/* Stands for faults that there was no memory for: the message must not pass. */
static const uint64_t lost;
#define LOST ((struct cell_faults *)(uintptr_t)&lost)

static uint8_t *put_field(uint8_t *out, unsigned number, const void *bytes, size_t len)
{
	return cell_encode_bytes(cell_encode_varint(out, number << 3 | 2), bytes, len);
}

/* A value may be any bytes, and may be cut within a character. A string must be UTF-8. */
static void line_mend(char *line)
{
	for (char *at = line; *at;) {
		size_t len = utf8_read(at, strlen(at), NULL);

		if (!len)
			*at = '?';
		at += len ? len : 1;
	}
}

/* LINE is "field: description". TEXT is what the error says if this is the first fault. */
static bool fault_put(struct cell_faults **list, char *line, const char *text)
{
	struct cell_faults *faults = *list ? *list : malloc(sizeof *faults);
	uint8_t violation[LINE_BYTES + 16], *end;
	size_t len = strcspn(line, ":");
	const char *description = line + len + strspn(line + len, ": ");

	if (!faults) {
		*list = LOST;
		return false;
	}
	if (!*list) {
		(void)snprintf(faults->text, sizeof faults->text, "%s", text);
		faults->n = faults->len = 0;
		*list = faults;
	}
	line_mend(line);
	end = put_field(violation, FIELD, line, len);
	end = put_field(end, DESCRIPTION, description, strlen(description));
	end = put_field(faults->bytes + faults->len, VIOLATION, violation,
			(size_t)(end - violation));
	faults->len = (size_t)(end - faults->bytes);
	return ++faults->n < FAULTS_MAX &&
	       faults->len + 2 * sizeof violation < sizeof faults->bytes;
}

/* The error's text names the field without indices: "items.name". */
static bool line_put(struct cell_faults **faults, char *line)
{
	char text[LINE_BYTES], *to = text;
	const char *at = line;

	for (bool is_index = false; *at && *at != ':'; at++) {
		is_index |= *at == '[';
		if (!is_index)
			*to++ = *at;
		is_index &= *at != ']';
	}
	memcpy(to, at, strlen(at) + 1);
	return fault_put(faults, line, text);
}

bool cell_faults_add(struct cell_faults **faults, const char *format, ...)
{
	char line[LINE_BYTES];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line, sizeof line, format, args);
	va_end(args);
	return line_put(faults, line);
}

bool cell_faults_take(struct cell_faults **faults, struct cell_call *call, bool is_secret,
		      const char *format, ...)
{
	const struct cell_entry *detail =
		cell_entries_find(cell_error_details(call), BAD_REQUEST);
	const char *text = cell_error(call)->text;
	char path[LINE_BYTES / 2], line[LINE_BYTES];
	const uint8_t *at, *end;
	bool has_room = true;
	struct part part;
	va_list args;

	va_start(args, format);
	(void)vsnprintf(path, sizeof path, format, args);
	va_end(args);
	if (is_secret)
		return cell_faults_add(faults, "%s: the secret value is not valid", path);
	/* A check from an older lock file gives only a text. */
	if (!detail) {
		(void)snprintf(line, sizeof line, "%s%s%s", path, *path ? "." : "", text);
		return fault_put(faults, line, text);
	}
	at = (const uint8_t *)detail->value;
	for (end = at + detail->len; has_room && part_next(&at, end, &part);) {
		const struct part field = part_find(&part, FIELD),
				  why = part_find(&part, DESCRIPTION);

		(void)snprintf(line, sizeof line, "%s%s%.*s: %.*s", path, *path ? "." : "",
			       (int)part_len(&field), (const char *)field.at,
			       (int)part_len(&why), (const char *)why.at);
		has_room = fault_put(faults, line, text);
	}
	return has_room;
}

/* Frees FAULTS. */
static int faults_refuse(struct cell_faults *faults, struct cell_call *call, int code)
{
	(void)cell_refuse(call, code, "%s", faults->text);
	(void)cell_error_add_detail_bytes(call, BAD_REQUEST, faults->bytes, faults->len);
	free(faults);
	return code;
}

int cell_faults_refuse(struct cell_faults *faults, struct cell_call *call)
{
	if (faults == LOST)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "no memory to name the bad fields");
	return faults_refuse(faults, call, CELL_INVALID_ARGUMENT);
}

int cell_refuse_field(struct cell_call *call, int code, const char *field, const char *why)
{
	struct cell_faults *faults = NULL;

	(void)cell_faults_add(&faults, "%s: %s", field, why);
	if (faults == LOST)
		return cell_refuse(call, code, "%s: %s", field, why);
	return faults_refuse(faults, call, code);
}
