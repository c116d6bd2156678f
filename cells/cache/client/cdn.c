/* One reply of a route with cache::cdn. It is a computation whose result the CDN keeps. */
#include "expiry.h"
#include "purger.h"

#include <cell/cell.h>
#include <stdio.h>

/* See Cache in http_marks.proto. */
#define CDN_SECONDS_HEADER "cell-shared-for"

struct reply {
	struct memo *memo;
	struct memo_needs needs;
	uint64_t losses;
};

int cell_cache_cdn_begin(struct cell_call **call, void **state, const char *format, ...)
{
	struct memo *memo = cell_slot_find(*call, &memo_slot);
	struct memo_rows *expiring = NULL;
	struct reply *reply;
	bool has_names;
	va_list args;

	if (!memo || !purger_is_ready(memo))
		return 0;
	reply = cell_arena_calloc(cell_arena(*call), 1, sizeof *reply);
	if (!reply)
		return 0;
	reply->memo = memo;
	reply->losses = memo->losses;
	va_start(args, format);
	has_names = memo_names_make(memo, *call, format, &args, &reply->needs, &expiring);
	va_end(args);
	if (!has_names)
		return 0;
	/* It has no flight, so the needs guard its own names, too. */
	reply->needs.n_own = 0;
	reply->needs.lead = memo->short_key[0] + ++memo->tickets;
	memo_fetch_begin(memo, &reply->needs);
	memo_rows_ask(expiring, *call, &reply->needs);
	*call = memo_with_lead(*call, reply->needs.lead);
	*state = reply;
	return 0;
}

/* How long a CDN may keep REPLY; 0 if it must not. */
static uint64_t life_s(const struct reply *reply, uint64_t ttl_s)
{
	const struct memo_needs *needs = &reply->needs;
	const uint64_t now_ms = memo_now_ms();

	if (needs->is_old || needs->is_unknown || reply->losses != reply->memo->losses)
		return 0;
	/* No purge has this name. */
	for (size_t i = 0; i < needs->names.n; i++)
		if (needs->names.items[i] == MEMO_NAME_ANY)
			return 0;
	if (!needs->ends_at_ms || now_ms + 1000 * ttl_s <= needs->ends_at_ms)
		return ttl_s;
	return needs->ends_at_ms > now_ms ? (needs->ends_at_ms - now_ms) / 1000 : 0;
}

/* A reply that gets no seconds is private, so a failure here does no harm. */
static void headers_set(const struct reply *reply, struct cell_call *call, uint64_t seconds)
{
	const struct memo_tagging *tagging = &reply->memo->tagging;
	const struct memo_names *names = &reply->needs.names;
	char text[(MEMO_NAMES_MAX + 1) * sizeof "0123456789abcdef"];
	size_t len = (size_t)snprintf(text, sizeof text, MEMO_TAG_FORMAT,
				      memo_tag(tagging->cell, MEMO_NAME_ALL));

	for (size_t i = 0; i < names->n; i++) {
		struct memo_watch *watch = memo_watch_find(reply->memo, names->items[i]);

		/* The purger does not know an inherited table yet. */
		if (watch)
			watch->is_purged = true;
		len += (size_t)snprintf(text + len, sizeof text - len, "%c" MEMO_TAG_FORMAT,
					tagging->separator,
					memo_tag(tagging->cell, names->items[i]));
	}
	if (cell_set_header(call, tagging->header, text) < 0)
		return;
	(void)snprintf(text, sizeof text, "%" PRIu64, seconds);
	(void)cell_set_header(call, CDN_SECONDS_HEADER, text);
}

int cell_cache_cdn_end(struct cell_call *call, void **state, int err, uint64_t ttl_s)
{
	struct reply *reply = *state;
	uint64_t seconds = 0;

	if (!reply)
		return err;
	/* A handler that has computed for long has not heard of the changes meanwhile. */
	if (!err && memo_settle(reply->memo, call))
		seconds = life_s(reply, ttl_s);
	memo_fetch_end(reply->memo, &reply->needs);
	if (seconds)
		headers_set(reply, call, seconds);
	return err;
}
