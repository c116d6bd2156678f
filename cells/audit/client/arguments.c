/* The arguments of a run. They are a caller's, so they may have any length and any bytes. */
#include "run.h"

#include <cell/time.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define VALUE_BYTES 256
#define VALUE_SIZE  (VALUE_BYTES + sizeof "...")
/* Lists end earlier, so a long one cannot push out the members behind it. */
#define LISTS_BYTES     (8 << 10)
#define ARGUMENTS_BYTES (48 << 10)

/* For a function with a FORMAT and its arguments. */
#define FORMAT_INTO(array, format)                                                           \
	do {                                                                                 \
		va_list args;                                                                \
		va_start(args, format);                                                      \
		(void)vsnprintf(array, sizeof(array), format, args);                         \
		va_end(args);                                                                \
	} while (0)

/* Replace each byte that is no part of a character. */
static void text_repair(char *text)
{
	size_t left = strlen(text);

	if (cell_text_is_valid((const uint8_t *)text, left))
		return;
	while (left) {
		const size_t max = left < 4 ? left : 4;
		size_t n = 1;

		while (n <= max && !cell_text_is_valid((const uint8_t *)text, n))
			n++;
		if (n > max) {
			*text = '?';
			n = 1;
		}
		text += n;
		left -= n;
	}
}

static void value_copy(char value[static VALUE_SIZE], const char *text, size_t size)
{
	size_t len = strnlen(text, size <= VALUE_BYTES ? size : VALUE_BYTES + 1);
	const char *more = "";

	if (len > VALUE_BYTES) {
		more = "...";
		len = VALUE_BYTES;
		while (len && (text[len] & 0xc0) == 0x80) /* inside a character */
			len--;
	}
	memcpy(mempcpy(value, text, len), more, strlen(more) + 1);
	text_repair(value);
}

static void argument_put(struct cell_audit_run *run, const struct trail_argument *argument)
{
	const struct trail_entry part = { .n_arguments = 1, .arguments = argument };
	const size_t wanted = run->len + trail_entry_type.bound(&part);

	if (wanted > run->room) {
		uint8_t *larger = realloc(run->arguments, 2 * wanted);

		if (!larger) {
			run->err = -ENOMEM;
			return;
		}
		run->arguments = larger;
		run->room = 2 * wanted;
	}
	run->len = (size_t)(trail_entry_type.encode(&part, run->arguments + run->len) -
			    run->arguments);
}

static bool has_room(struct cell_audit_run *run, size_t max_bytes)
{
	if (run->len < max_bytes)
		return !run->err;
	if (!run->is_cut)
		argument_put(run,
			     &(struct trail_argument){ .name = "...", .value = "(cut)" });
	run->is_cut = true;
	return false;
}

int cell_audit_has_room(struct cell_audit_run *run)
{
	return has_room(run, LISTS_BYTES);
}

static void value_put(struct cell_audit_run *run, const char *value)
{
	if (has_room(run, ARGUMENTS_BYTES))
		argument_put(run,
			     &(struct trail_argument){ .name = run->name, .value = value });
}

void cell_audit_subject(struct cell_audit_run *run, const char *format, ...)
{
	if (*run->subject)
		return;
	FORMAT_INTO(run->subject, format);
	text_repair(run->subject);
}

void cell_audit_owner(struct cell_audit_run *run, const char *format, ...)
{
	FORMAT_INTO(run->owner, format);
}

void cell_audit_name(struct cell_audit_run *run, const char *format, ...)
{
	FORMAT_INTO(run->name, format);
	text_repair(run->name);
}

const char *cell_audit_uuid(struct cell_audit_run *run, const uint8_t *bytes)
{
	char *at = run->uuid;

	for (int i = 0; i < 16; i++) {
		if (i == 4 || i == 6 || i == 8 || i == 10)
			*at++ = '-';
		at += snprintf(at, 3, "%02x", bytes[i]);
	}
	return run->uuid;
}

void cell_audit_format(struct cell_audit_run *run, const char *format, ...)
{
	char value[64];

	FORMAT_INTO(value, format);
	value_put(run, value);
}

void cell_audit_text(struct cell_audit_run *run, const char *text, size_t size)
{
	char value[VALUE_SIZE];

	value_copy(value, text ?: "", size);
	value_put(run, value);
}

void cell_audit_time(struct cell_audit_run *run, int64_t at_us)
{
	const time_t seconds = cell_time_seconds(at_us);
	char day[32];
	struct tm parts;

	if (gmtime_r(&seconds, &parts) && strftime(day, sizeof day, "%FT%T", &parts))
		cell_audit_format(run, "%s.%06dZ", day, cell_time_nanos(at_us) / 1000);
	else
		cell_audit_format(run, "%" PRId64, at_us);
}

void cell_audit_personal(struct cell_audit_run *run, const char *text, unsigned flags)
{
	int err = CELL_FAILED_PRECONDITION;
	struct cell_bytes sealed;
	char value[VALUE_SIZE];

	value_copy(value, text ?: "", SIZE_MAX);
	if (*value && cell_personal_is_subject(run->owner) && has_room(run, ARGUMENTS_BYTES))
		err = cell_personal_seal(run->call, run->owner, flags,
					 (struct cell_bytes){ .at = (uint8_t *)value,
							      .len = strlen(value) },
					 &sealed);
	*run->owner = '\0';
	if (err == CELL_FAILED_PRECONDITION) /* no subject, or a forgotten one */
		value_put(run, "(personal)");
	else if (err)
		run->err = err;
	else
		argument_put(run, &(struct trail_argument){ .name = run->name,
							    .n_sealed = sealed.len,
							    .sealed = sealed.at });
}
