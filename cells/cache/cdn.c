/* It keeps no purge: the outbox of the caller repeats one until each URL has confirmed it. */
#include "cdn.h"

#include "state.h"

#include <cell/internal/array.h>
#include <cell/internal/fetch.h>
#include <cell/internal/held.h>
#include <cell/internal/strbuf.h>
#include <ctype.h>
#include <strings.h>

/* Cloudflare takes 100 tags in a request, and Fastly 256. */
#define REQUEST_TAGS 100
/* In place of more tags, all replies of the cell are purged. */
#define PURGE_TAGS 1000
#define REQUEST_MS 5000

int cdn_init(struct cdn *cdn, struct cell_call *call)
{
	const char *header;

	*cdn = (struct cdn){ .urls = getenv(SETTING_CDN),
			     .node = scope_id(cell_call_peer(call)->node),
			     .kind = cdn_kind_find(getenv(SETTING_CDN_KIND)),
			     .token_secret = getenv(SETTING_CDN_TOKEN_SECRET) };
	if (!cdn->kind)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   SETTING_CDN_KIND " names no kind of CDN");
	header = getenv(SETTING_CDN_HEADER) ?: cdn->kind->header;
	for (size_t i = 0; header[i] && i < MEMO_TAG_HEADER_MAX; i++)
		cdn->header[i] = (char)tolower((unsigned char)header[i]);
	return 0;
}

struct cache_tagging cdn_tagging(const struct cdn *cdn, uint64_t cell)
{
	return (struct cache_tagging){ .header = cdn->header,
				       .separator = cdn->kind->separator,
				       .cell = cell,
				       .node = cdn->node };
}

static int header_add(struct cell_call *call, struct egress_request *request,
		      const char *name, const char *value)
{
	if (!value)
		return no_memory(cell_error_slot(call), "a purge");
	return cell_append(call, request->n_headers, request->headers,
			   (struct egress_header){ .name = name, .value = value });
}

/* The secret is read each time, so a new token counts at once. */
static int token_add(const struct cdn *cdn, struct cell_call *call,
		     struct egress_request *request)
{
	struct secret_value token;

	if (!cdn->token_secret)
		return 0;
	if (secret_get(call, &(struct secret_name){ .name = cdn->token_secret }, &token) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "no token");
	return header_add(call, request, cdn->kind->token_header,
			  cell_arena_printf(cell_arena(call), "%s%.*s",
					    cdn->kind->token_prefix, (int)token.n_value,
					    token.n_value ? (const char *)token.value : ""));
}

static int tags_add(const struct cdn *cdn, struct cell_call *call,
		    struct egress_request *request, const uint64_t *tags, size_t n)
{
	const bool takes_json = cdn->kind->takes_json;
	const char *separator = takes_json ? "\",\"" : cdn->kind->separator;
	struct strbuf text = strbuf_new(cell_arena(call));

	if (takes_json)
		strbuf_put(&text, "{\"tags\":[\"");
	for (size_t i = 0; i < n; i++)
		strbuf_put(&text, "%s" MEMO_TAG_FORMAT, i ? separator : "", tags[i]);
	if (!takes_json)
		return header_add(call, request, cdn->header, strbuf_text(&text));
	strbuf_put(&text, "\"]}");
	request->body = (const uint8_t *)strbuf_text(&text);
	request->n_body = text.len;
	if (!request->body)
		return no_memory(cell_error_slot(call), "a purge");
	return header_add(call, request, "content-type", "application/json");
}

static int request_send(struct cdn *cdn, struct cell_call *call, const char *url,
			const uint64_t *tags, size_t n)
{
	struct egress_request request = { .method = cdn->kind->method, .url = url };
	struct egress_reply reply;
	int err = token_add(cdn, call, &request) ?: tags_add(cdn, call, &request, tags, n);

	if (err)
		return err;
	err = fetch_send(cell_within_ms(call, REQUEST_MS), &request,
			 "run `cell cache cdn` again", &reply);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "purging the CDN");
	/* A redirect drops our headers or the method, so its answer confirms nothing. */
	if (strcasecmp(reply.url, url) != 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "the CDN redirects a purge to %s",
				   reply.url);
	if (reply.status < 200 || reply.status > 299)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the CDN answers a purge with %u, at %s", reply.status,
				   url);
	cdn->n_purges++;
	return 0;
}

/* One URL that fails must not leave the others with old replies. */
static int tags_send(struct cdn *cdn, struct cell_call *call, const uint64_t *tags, size_t n)
{
	char *urls = cell_arena_strdup(cell_arena(call), cdn->urls);
	struct cell_error failure = { 0 };

	if (!urls)
		return no_memory(cell_error_slot(call), "a purge");
	for (const char *url; (url = strsep(&urls, ","));) {
		int err = 0;

		for (size_t i = 0; !err && i < n; i += REQUEST_TAGS)
			err = request_send(cdn, call, url, tags + i,
					   n - i < REQUEST_TAGS ? n - i : REQUEST_TAGS);
		if (err)
			failure = *cell_error(call);
	}
	cdn->has_failed = failure.code != 0;
	if (cdn->has_failed)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", failure.text);
	return 0;
}

/* The distinct tags of NAMES. Returns their number, or 0 if there are more than MAX. */
static size_t tags_make(uint64_t *tags, size_t max, uint64_t cell, const uint64_t *names,
			size_t n_names)
{
	size_t n = 0;

	for (size_t i = 0; i < n_names; i++) {
		const uint64_t tag = memo_tag(cell, names[i]);
		size_t at = 0;

		while (at < n && tags[at] != tag)
			at++;
		if (at == max)
			return 0;
		if (at == n)
			tags[n++] = tag;
	}
	return n;
}

/* Our own purges are from before `--off`. But nodes may share an outbox, and not the setting.
 */
static int origin_check(const struct cdn *cdn, struct cell_call *call,
			const struct cache_tags *in)
{
	for (size_t i = 0; i < in->n_nodes; i++)
		if (in->nodes[i] != cdn->node)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"the purge is from another node, and this one has no CDN; "
				"run `cell cache cdn URL` on each node");
	return 0;
}

int cdn_purge(struct cdn *cdn, struct cell_call *call, uint64_t cell,
	      const struct cache_tags *in)
{
	uint64_t tags[PURGE_TAGS];
	size_t n;

	if (!cdn->urls)
		return origin_check(cdn, call, in);
	if (held_check(call, HELD_EGRESS) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "purging the CDN");
	/* A rate limit might never let a repeat get beyond its first request. */
	n = tags_make(tags, cdn->has_failed ? REQUEST_TAGS : PURGE_TAGS, cell, in->names,
		      in->n_names);
	if (!n)
		tags[n++] = memo_tag(cell, MEMO_NAME_ALL);
	return tags_send(cdn, call, tags, n);
}
