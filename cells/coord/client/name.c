#include "name.h"

#include <cell/extend.h>
#include <stdio.h>
#include <string.h>

const char *cell_coord_program(struct cell_call *call)
{
	return cell_own_name(call);
}

const char *cell_coord_hex(char *out, const uint8_t *bytes, size_t n)
{
	for (size_t i = 0; i < 2 * n; i++)
		out[i] = "0123456789abcdef"[i % 2 ? bytes[i / 2] & 15 : bytes[i / 2] >> 4];
	out[2 * n] = '\0';
	return out;
}

/* These write at AT and return where they stopped, or NULL if END comes too soon. */

static char *put_bytes(char *at, const char *end, const char *bytes, size_t len)
{
	return len <= (size_t)(end - at) ? mempcpy(at, bytes, len) : NULL;
}

static char *put_text(char *at, const char *end, const char *text)
{
	return text ? put_bytes(at, end, text, strlen(text)) : NULL;
}

static char *put_number(char *at, const char *end, unsigned long long number, bool is_signed)
{
	char digits[sizeof "-18446744073709551615"], *first = digits + sizeof digits;
	bool is_negative = is_signed && (long long)number < 0;

	if (is_negative)
		number = -number;
	*--first = '\0';
	do
		*--first = (char)('0' + number % 10);
	while (number /= 10);
	if (is_negative)
		*--first = '-';
	return put_text(at, end, first);
}

/* Also NULL for any conversion but those of most placeholders: %s, %llu and %lld. */
static char *put_format(char *at, const char *end, const char *format, va_list args)
{
	while (at && *format) {
		if (*format != '%') {
			const char *stop = strchrnul(format, '%');

			at = put_bytes(at, end, format, (size_t)(stop - format));
			format = stop;
		} else if (format[1] == 's') {
			at = put_text(at, end, va_arg(args, const char *));
			format += 2;
		} else if (strncmp(format, "%llu", 4) == 0 ||
			   strncmp(format, "%lld", 4) == 0) {
			at = put_number(at, end, va_arg(args, unsigned long long),
					format[3] == 'd');
			format += 4;
		} else {
			return NULL;
		}
	}
	return at;
}

/* vsnprintf() alone would take most of the time of a rate limit. */
int coord_name_print(struct cell_call *call, struct coord_name *name, const char *format,
		     va_list args)
{
	va_list copy;
	char *end;
	int len;

	va_copy(copy, args);
	end = put_format(name->text, name->text + CELL_COORD_NAME_MAX, format, copy);
	va_end(copy);
	len = end ? (int)(end - name->text)
		  : vsnprintf(name->text, sizeof name->text, format, args);
	if (len < 0 || len > CELL_COORD_NAME_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a coord:: attribute makes a name of %d bytes, limit %d",
				   len, CELL_COORD_NAME_MAX);
	name->len = (size_t)len;
	memset(name->text + len, 0, sizeof(uint64_t));
	return 0;
}
