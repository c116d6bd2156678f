#include "files.h"

#include "../gzip.h"
#include <cell/internal/http/exchange.h>
#include "../door.h"
#include "answer.h"
#include "reload.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/http_folder.h>
#include <cell/internal/text.h>
#include <time.h>

#define FORMAT(...) (cell_arena_printf(cell_arena(call), __VA_ARGS__) ?: "")

#define FOR_EVER "public, max-age=31536000, immutable"

/* The instance lacks an immutable file. Another version may have it. */
enum { NOT_IN_VERSION = 1 };

struct found {
	struct copy *copy;
	const char *path, *type, *coding; /* the last may be NULL */
};

static int64_t time_of(const struct exchange *exchange, const char *header)
{
	const char *text = exchange_header(exchange, header);
	struct tm tm = { 0 };

	return text && strptime(text, HTTP_DATE, &tm) ? timegm(&tm) : 0;
}

/* For a file that is too large for a copy. */
static int relay(struct cell_call *call, struct exchange *exchange, const struct route *route,
		 const struct found *found, struct answer answer)
{
	const struct http_file_piece *piece;
	struct http_file_piece now;
	struct http_folders_read_cursor cursor =
		copy_read(call, route,
			  (struct http_file_range){ .path = found->path,
						    .offset = answer.offset,
						    .size_bytes = answer.len },
			  &now);
	int r = now.modified_ns == found->copy->file.modified_ns &&
				now.size_bytes == found->copy->file.size_bytes
			? exchange_begin(call, exchange, answer.status, found->type,
					 answer.len)
			: -EAGAIN;

	while (r == 0 && (piece = http_folders_read_next(&cursor)))
		r = exchange_write(call, exchange, piece->content, piece->n_content);
	if (r == -EAGAIN)
		found->copy->fresh_until_ms = 1;
	return r < 0 ? ((void)http_folders_read_end(&cursor), r)
		     : http_folders_read_end(&cursor);
}

struct answer files_answer(struct cell_call *call, struct exchange *exchange,
			   const char *etag, int64_t modified_s, uint64_t size)
{
	const struct conditions asked = {
		exchange_header(exchange, "if-match"),
		exchange_header(exchange, "if-none-match"),
		exchange_header(exchange, "if-range"),
		exchange->is_head ? NULL : exchange_header(exchange, "range"),
		time_of(exchange, "if-modified-since"),
		time_of(exchange, "if-unmodified-since"),
		time_of(exchange, "if-range"),
	};
	const struct answer answer = answer_choose(&asked, etag, modified_s, size);

	exchange_add_header(exchange, "etag", etag);
	exchange_add_header(exchange, "accept-ranges", "bytes");
	exchange_add_header(exchange, "x-content-type-options", "nosniff");
	if (answer.status == 206)
		exchange_add_header(exchange, "content-range",
				    FORMAT("bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64,
					   answer.offset, answer.offset + answer.len - 1, size));
	if (answer.status == 416)
		exchange_add_header(exchange, "content-range", FORMAT("bytes */%" PRIu64, size));
	return answer;
}

static int reply(struct cell_call *call, struct exchange *exchange, const struct route *route,
		 const struct found *found)
{
	const struct copy *copy = found->copy;
	const struct answer answer = files_answer(call, exchange, copy->etag, copy->file.modified_ns / 1000000000, copy->file.size_bytes);
	const char *const headers[][2] = {
		{ "last-modified", copy->date },
		{ "cache-control", copy->is_immutable && answer.status < 400 ? FOR_EVER : "no-cache" },
		{ "vary", "accept-encoding" },
		{ "content-encoding", answer.status < 300 ? found->coding : NULL },
	};
	int r = 0;

	for (size_t i = 0; i < sizeof headers / sizeof *headers; i++)
		if (headers[i][1])
			exchange_add_header(exchange, headers[i][0], headers[i][1]);
	if (answer.status > 300)
		return exchange_reply(call, exchange, answer.status, NULL, "", 0);
	if (copy->bytes)
		return exchange_reply(call, exchange, answer.status, found->type,
				      copy->bytes + answer.offset, answer.len);
	if (copy->fd < 0 && !exchange->is_head)
		r = relay(call, exchange, route, found, answer);
	else
		r = exchange_begin(call, exchange, answer.status, found->type, answer.len);
	if (r == 0 && copy->fd >= 0 && !exchange->is_head)
		r = exchange_write_file(call, exchange, copy->fd, answer.offset, answer.len);
	if (r == 0)
		exchange_end(exchange);
	return r;
}

/* A range is of the file as it is: two doors may not compress it to the same bytes. */
static void gzipped_find(struct cell_call *call, const struct exchange *exchange,
			 struct found *found)
{
	struct copy *copy;

	if (found->copy->file.size_bytes < GZIP_MIN_BYTES || !gzip_suits(found->type) ||
	    exchange_header(exchange, "range"))
		return;
	copy = copy_gzip(found->copy, call);
	if (!copy)
		return;
	copy_unrefp(&found->copy);
	found->copy = copy;
	found->coding = "gzip";
}

/* Take a packed copy in place of the file, if there is one that the client accepts. */
static int packed_find(struct cell_call *call, const struct exchange *exchange,
		       const struct route *route, struct copies *copies, struct found *found)
{
	static const char *const codings[][2] = { { "br", ".br" }, { "gzip", ".gz" } };
	const char *accepted = exchange_header(exchange, "accept-encoding");
	int r = 0;

	for (size_t i = 0; r == 0 && accepted && !found->coding && i < 2; i++) {
		cell_cleanup(copy_unrefp) struct copy *copy = NULL;
		const char *path;

		if (!answer_accepts(accepted, codings[i][0]))
			continue;
		path = FORMAT("%s%s", found->path, codings[i][1]);
		r = copy_get(copies, call, route, path, &copy);
		if (r < 0 || copy->is_missing || copy->file.is_folder)
			continue;
		copy_unrefp(&found->copy);
		*found =
			(struct found){ cell_steal(&copy), path, found->type, codings[i][0] };
	}
	if (r == 0 && accepted && !found->coding && answer_accepts(accepted, "gzip"))
		gzipped_find(call, exchange, found);
	return r;
}

/* Relative links in an index need the slash. A relative URL cannot lead to another host. */
static int slash_add(struct cell_call *call, struct exchange *exchange)
{
	return exchange_set_header(call, exchange, "location",
				   FORMAT("./%s/%s%s", base_name(exchange->path),
					  *exchange->query ? "?" : "", exchange->query))
		       ?: exchange_reply(call, exchange, 301, NULL, "", 0);
}

/* `cell dev` reads the requests, and runs no deployed cell. */
static bool is_in_development(struct door *door, const char *cell)
{
	return !list_is_empty(&door->readers) && !release_has_routes(door, cell);
}

static int serve(struct cell_call *call, struct exchange *exchange, const struct match *match,
		 struct door *door, struct found *found)
{
	struct copies *copies = &door->copies;
	const struct route *route = match->route;
	const bool has_slash = !*base_name(exchange->path);
	const char *cell = route->cell->ref.cell;
	const bool reloads = is_in_development(door, cell);
	int r;

	if (reloads && reload_is_asked(exchange))
		return reload_serve(call, exchange, cell);
	if (!has_slash && !*match->rest)
		return slash_add(call, exchange);
	*found = (struct found){ .path = has_slash ? FORMAT("%sindex.html", match->rest)
						   : match->rest };
	r = copy_get(copies, call, route, found->path, &found->copy);
	if (r == 0 && found->copy->file.is_folder && !has_slash)
		return slash_add(call, exchange);
	if (r == 0 && found->copy->is_missing && found->copy->is_immutable) {
		found->copy->fresh_until_ms = 1;
		return NOT_IN_VERSION;
	}
	if (r == 0 && found->copy->is_missing && *route->folder.fallback && !match->allow) {
		copy_unrefp(&found->copy);
		found->path = route->folder.fallback;
		r = copy_get(copies, call, route, found->path, &found->copy);
	}
	if (r < 0 || found->copy->is_missing || found->copy->file.is_folder)
		return r ?: -ENOENT;
	found->type = answer_type(found->path);
	if (reloads && reload_fits(exchange, found->copy, found->type))
		return reload_serve_page(call, exchange, cell, found->copy, found->type);
	return packed_find(call, exchange, route, copies, found)
		       ?: reply(call, exchange, route, found);
}

/* The file may change between two calls, above all in a rollout. */
static int serve_retrying(struct cell_call *call, struct exchange *exchange, const struct match *match,
		 struct door *door)
{
	int r = -EAGAIN;

	for (int i = 0; r == -EAGAIN && i < 4 && !exchange_has_begun(exchange); i++) {
		struct found found = { 0 };

		r = serve(call, exchange, match, door, &found);
		copy_unrefp(&found.copy);
		if (r < 0 && !exchange_has_begun(exchange))
			exchange_clear_headers(exchange);
	}
	return r;
}

static void failure_log(struct cell_call *call, const char *from)
{
	cell_log(CELL_LOG_WARN, "files", "file_not_read", "from=%s reason=\"%s\"", from, cell_error(call)->text);
}

/* In a rollout, a page of one version asks any door for its files. */
static int serve_from_any_version(struct cell_call *call, struct exchange *exchange,
		const struct match *match, struct door *door)
{
	size_t n;
	const struct witness *all = follow_witnesses(door, call, match->route->cell->ref.cell, &n);

	for (size_t i = 0; i < n; i++) {
		int r = serve_retrying(cell_to(call, all[i].place, all[i].instance), exchange, match, door);

		if (r == 0 || exchange_has_begun(exchange))
			return r;
		if (r < 0)
			failure_log(call, all[i].place);
	}
	/* A rollback may bring the file back. */
	exchange_add_header(exchange, "cache-control", "no-store");
	return -ENOENT;
}

void files_serve(struct cell_call *call, struct exchange *exchange, const struct match *match,
		 struct door *door)
{
	int r = serve_retrying(call, exchange, match, door);

	if (r == NOT_IN_VERSION)
		r = serve_from_any_version(call, exchange, match, door);
	if (r == 0 || exchange_has_begun(exchange) || cell_call_is_cancelled(call))
		return;
	if (r == -ENOENT && match->allow &&
	    exchange_set_header(call, exchange, "allow", match->allow) == 0)
		return exchange_refuse(call, exchange, 405, "this path allows only %s",
				       match->allow);
	if (r == -ENOENT)
		return exchange_refuse(call, exchange, 404, "no file has this path");
	failure_log(call, match->route->cell->ref.cell);
	exchange_refuse(call, exchange, r == CELL_PERMISSION_DENIED ? 403 : 503,
			"the file cannot be read");
}

bool files_serve_challenge(struct cell_call *call, struct exchange *exchange,
			   const char *state)
{
	cell_cleanup(fd_close) int fd = -1;
	char text[1024];
	struct stat st;
	ssize_t len;

	if (!starts_with(exchange->path, "/.well-known/acme-challenge/") ||
	    strcmp(exchange->method, "GET") != 0)
		return false;
	fd = http_folder_open(FORMAT("%s/webroot", state), exchange->path + 1, &st);
	len = fd < 0 ? -1 : read(fd, text, sizeof text);
	if (len >= 0)
		(void)exchange_reply(call, exchange, 200, "text/plain", text, (size_t)len);
	return len >= 0;
}
