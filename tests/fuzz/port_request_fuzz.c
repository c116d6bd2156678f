/*
 * Any bytes as a request for a program: its target, a NUL, and its packed headers. The
 * program gets one request, and no header of ours from a client. A path that is not ambiguous
 * has one decoded form, which the guards match.
 */
#include "cell-host/port/head.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <http_port.cell.h>
#include <stdlib.h>
#include <strings.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* TARGET has no broken escape. PATH has room for it. */
static void decode(char *path, const char *target)
{
	for (; *target && *target != '?'; target++, path++) {
		*path = *target;
		if (*target == '%') {
			*path = (char)(hex_digit(target[1]) << 4 | hex_digit(target[2]));
			target += 2;
		}
	}
	*path = '\0';
}

static void path_check(const char *target)
{
	const bool is_guarded = port_guard_has("/admin", target);
	char *path;

	cell_assert(is_guarded || !port_prefix_has("/admin", target));
	if (port_path_ambiguity(target))
		return;
	path = malloc(strlen(target) + 1);
	cell_assert(path);
	decode(path, target);
	cell_assert(!strstr(path, "//") && !strstr(path, "/./") && !strstr(path, "/../"));
	cell_assert(is_guarded || (strcasecmp(path, "/admin") != 0 &&
				   strncasecmp(path, "/admin/", strlen("/admin/")) != 0));
	free(path);
}

static void wire_check(const struct codec_head *head)
{
	struct buffer out = { 0 };
	struct codec *codec = codec_http1.new(&out);
	const char *text;

	cell_assert(codec && codec_http1.begin(codec, head, NULL) == 0);
	buffer_add(&out, "", 1);
	text = (const char *)buffer_front(&out);
	cell_assert(strstr(text, "\r\n\r\n") == text + buffer_len(&out) - sizeof "\r\n\r\n");
	cell_assert(!strcasestr(text, "\ncell-user:") && !strcasestr(text, "\ncell_user:"));
	cell_assert(!strcasestr(text, "\ncontent-length:"));
	codec_http1.free(codec);
	buffer_clear(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const uint8_t *end = size ? memchr(data, '\0', size) : NULL;
	struct http_port_piece first = { .method = "GET", .client = "::1", .is_last = true };
	struct buffer headers = { 0 };
	struct codec_head head;

	if (!end)
		return 0;
	first.target = data;
	first.n_target = (size_t)(end - data);
	first.headers = end + 1;
	first.n_headers = size - first.n_target - 1;
	path_check((const char *)data);
	if (head_read(&head, &headers, &first, &arena, &(struct cell_error){ 0 }) == 0) {
		head.headers = port_bytes_of(&headers);
		wire_check(&head);
	}
	buffer_clear(&headers);
	return 0;
}
