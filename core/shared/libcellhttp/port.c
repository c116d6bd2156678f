#include <cell/internal/http/port.h>

#include <cell/internal/text.h>
#include <ctype.h>

enum { PATH_END = -1, PATH_BROKEN = -2 };

/* Decode the byte at *AT, and move on. */
static int byte_next(const char **at)
{
	const char *here = *at;

	if (!*here || *here == '?')
		return PATH_END;
	*at += 1;
	if (*here != '%')
		return (uint8_t)*here;
	if (hex_digit(here[1]) < 0 || hex_digit(here[2]) < 0)
		return PATH_BROKEN;
	*at += 2;
	return hex_digit(here[1]) << 4 | hex_digit(here[2]);
}

bool port_prefix_has(const char *prefix, const char *path)
{
	if (strcmp(prefix, "/") == 0)
		return true;
	for (; *prefix; prefix++)
		if ((*prefix == '/' && *path != '/') || byte_next(&path) != (uint8_t)*prefix)
			return false;
	return !*path || *path == '?' || *path == '/';
}

bool port_guard_has(const char *prefix, const char *path)
{
	int byte;

	if (strcmp(prefix, "/") == 0)
		return true;
	for (; *prefix; prefix++) {
		byte = byte_next(&path);
		if (byte < 0 || tolower(byte) != tolower((uint8_t)*prefix))
			return false;
	}
	byte = byte_next(&path);
	/* Some servers trim blanks, also those outside ASCII. */
	return byte < 0 || byte >= 0x80 || !(isalnum(byte) || byte == '-' || byte == '_');
}

bool port_path_climbs(const char *path)
{
	unsigned n_dots = 0;
	bool has_other = false;

	for (;;) {
		const int byte = byte_next(&path);

		if (byte == PATH_END || (byte >= 0 && strchr("/\\;#", byte))) {
			if (n_dots >= 2 && !has_other)
				return true;
			if (byte == PATH_END)
				return false;
			n_dots = 0;
			has_other = false;
		} else if (byte == '.') {
			n_dots++;
		} else if (byte > ' ') {
			has_other = true;
		}
	}
}

/* Whether the bytes from AT on begin with a character of UTF-8. Then this moves past it. */
static bool character_skip(const char **at)
{
	const char *ends[4], *next = *at;
	char bytes[4];
	size_t n = 0;

	for (int byte; n < sizeof bytes && (byte = byte_next(&next)) >= 0; n++) {
		bytes[n] = (char)byte;
		ends[n] = next;
	}
	n = utf8_read(bytes, n, NULL);
	if (n)
		*at = ends[n - 1];
	return n > 0;
}

static bool starts_with_hex_pair(const char *at)
{
	for (unsigned i = 0; i < 2; i++) {
		const int byte = byte_next(&at);

		if (byte < 0 || hex_digit((char)byte) < 0)
			return false;
	}
	return true;
}

/* RAW is where BYTE is spelled, and REST follows it. */
static const char *byte_ambiguity(int byte, const char *raw, const char *rest)
{
	if (byte == PATH_BROKEN)
		return "a '%' without two hex digits";
	if (byte < ' ' || byte == 0x7f)
		return "a control character";
	if (byte == '\\' || byte == ';' || *raw == '#')
		return "a '\\', ';' or '#'";
	if (byte == '/' && *raw == '%')
		return "an escaped '/'";
	if (byte == '%' && starts_with_hex_pair(rest))
		return "an escape within an escape";
	if (byte != '/')
		return NULL;
	byte = byte_next(&rest);
	if (byte == '/')
		return "an empty segment";
	if (byte != '.')
		return NULL;
	byte = byte_next(&rest);
	return byte == '/' || byte == PATH_END ? "the segment '.'" : NULL;
}

const char *port_path_ambiguity(const char *path)
{
	if (port_path_climbs(path))
		return "the segment '..'";
	for (;;) {
		const char *raw = path, *why;
		const int byte = byte_next(&path);

		if (byte == PATH_END)
			return NULL;
		why = byte_ambiguity(byte, raw, path);
		if (why)
			return why;
		if (byte < 0x80)
			continue;
		path = raw;
		if (!character_skip(&path))
			return "bytes that are not UTF-8";
	}
}

bool port_header_next(struct cell_bytes *rest, struct exchange_header *ret_header)
{
	const uint8_t *name_end = rest->len ? memchr(rest->at, '\0', rest->len) : NULL;
	const uint8_t *end, *value_end;

	if (!name_end)
		return false;
	end = rest->at + rest->len;
	value_end = memchr(name_end + 1, '\0', (size_t)(end - name_end - 1));
	if (!value_end)
		return false;
	*ret_header = (struct exchange_header){ .name = (const char *)rest->at,
						.value = (const char *)name_end + 1 };
	*rest = (struct cell_bytes){ .at = value_end + 1,
				     .len = (size_t)(end - value_end - 1) };
	return true;
}
