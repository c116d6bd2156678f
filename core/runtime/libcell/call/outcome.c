#include "outcome.h"

#include "../wire/entries.h"
#include "server.h"
#include "stream.h"

#include <cell/internal/encode.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/text.h>
#include <cell/origin.h>
#include <stdio.h>
#include <stdlib.h>

#define ELLIPSIS_BYTES (sizeof "…" - 1)

/* By enum frame_part. Each is from malloc() and ends with a NUL; `at` is NULL if it is
 * absent. */
struct parts {
	struct cell_bytes of[FRAME_PART_OWN + 1];
};

/* The headers and trailers that a handler sets, and the details and text of a call's error.
 */
struct outcome {
	struct parts parts;
	bool has_sent_headers;
	bool is_own, is_peers_own;       /* the error: see own_error.h */
	char cause[CELL_ERROR_TEXT_MAX]; /* the short text of the error that they belong to */
};

static void part_clear(struct cell_bytes *part)
{
	free((void *)part->at);
	*part = (struct cell_bytes){ 0 };
}

static bool part_set(struct cell_bytes *part, struct cell_bytes bytes)
{
	uint8_t *copy = malloc(bytes.len + 1);

	if (!copy)
		return false;
	memcpy(copy, bytes.at, bytes.len);
	copy[bytes.len] = '\0';
	part_clear(part);
	*part = (struct cell_bytes){ .at = copy, .len = bytes.len };
	return true;
}

static void parts_clear(struct parts *parts)
{
	for (unsigned i = FRAME_PART_HEADERS; i <= FRAME_PART_OWN; i++)
		part_clear(&parts->of[i]);
}

/* TEXT within the limit, and not cut inside a character. */
static struct cell_bytes text_cut(const char *text)
{
	size_t len = strnlen(text, CELL_CONTEXT_MAX_BYTES);

	while (len && ((unsigned char)text[len] & 0xc0) == 0x80)
		len--;
	return (struct cell_bytes){ .at = (const uint8_t *)text, .len = len };
}

/* A text must not be able to steer a terminal. */
static void text_clean(struct cell_bytes part)
{
	for (uint8_t *at = (uint8_t *)part.at; at < part.at + part.len; at++)
		if ((*at < ' ' && *at != '\t' && *at != '\n' && *at != '\r') || *at == 0x7f)
			*at = ' ';
}

/* --- parts that arrive --------------------------------------------------------------- */

int parts_take(struct pending *pending, const struct frame *frame, const uint8_t *body,
	       struct cell_error *err)
{
	struct cell_bytes *part;

	if (frame->code < FRAME_PART_HEADERS || frame->code > FRAME_PART_OWN ||
	    pending->conn->is_foreign)
		return 0;
	if (frame->length > FRAME_LIST_MAX)
		return cell_fail(err, -EPROTO, "context frame of %u bytes, limit %d",
				 frame->length, FRAME_LIST_MAX);
	if (!pending->parts)
		pending->parts = calloc(1, sizeof *pending->parts);
	part = pending->parts ? &pending->parts->of[frame->code] : NULL;
	if (!part || !part_set(part, (struct cell_bytes){ .at = body, .len = frame->length }))
		return no_memory(err, "a reply's metadata");
	if (frame->code == FRAME_PART_TEXT) {
		text_clean(*part);
	} else if (entries_check(*part,
				 frame->code == FRAME_PART_DETAILS ? ENTRIES_TYPES
								   : ENTRIES_VALUES,
				 err) < 0) {
		part_clear(part);
		return -EPROTO;
	}
	if (pending->stream)
		stream_wake_reader(pending->stream);
	return 0;
}

void parts_free(struct parts *parts)
{
	parts_clear(parts);
	free(parts);
}

bool parts_have_headers(const struct parts *parts)
{
	return parts && parts->of[FRAME_PART_HEADERS].at;
}

int parts_deliver(const struct parts *parts, struct call_root *root,
		  struct cell_metadata *metadata)
{
	int r;

	if (!parts || !metadata)
		return 0;
	r = entries_decode(&metadata->headers, parts->of[FRAME_PART_HEADERS], &root->arena,
			   &root->error);
	return r < 0 ? r
		     : entries_decode(&metadata->trailers, parts->of[FRAME_PART_TRAILERS],
				      &root->arena, &root->error);
}

/* --- errors -------------------------------------------------------------------------- */

static struct served *served_of(struct call_root *root)
{
	return cell_container_of(root, struct served, root);
}

static struct outcome *outcome_of(struct call_root *root)
{
	if (!root->outcome && root->rt) {
		root->outcome = calloc(1, sizeof *root->outcome);
		root->has_extras = true;
	}
	return root->outcome;
}

void outcome_free(struct call_root *root)
{
	parts_clear(&root->outcome->parts);
	free(cell_steal(&root->outcome));
}

/* The error of ROOT is a new one, with this TEXT and these DETAILS as far as memory allows.
 */
static void error_begin(struct call_root *root, struct cell_bytes text,
			struct cell_bytes details)
{
	struct outcome *outcome = text.at || details.at ? outcome_of(root) : root->outcome;
	struct cell_bytes *parts;

	if (!outcome)
		return;
	parts = outcome->parts.of;
	outcome->is_own = outcome->is_peers_own = false;
	part_clear(&parts[FRAME_PART_TEXT]);
	part_clear(&parts[FRAME_PART_DETAILS]);
	if (text.at && part_set(&parts[FRAME_PART_TEXT], text))
		text_clean(parts[FRAME_PART_TEXT]);
	if (details.at)
		(void)part_set(&parts[FRAME_PART_DETAILS], details);
	memcpy(outcome->cause, root->error.text, strlen(root->error.text) + 1);
}

/*
 * A struct cell_error is plain data, which cell_fail() replaces without telling us. So the
 * parts count only while its text is their cause, after what cell_wrap() put before it and
 * perhaps cut. Returns where the cause begins, or NULL.
 */
static const char *find_cause(const struct call_root *root)
{
	const char *text = root->error.text, *end = text + strlen(text);
	bool is_cut = (size_t)(end - text) > CELL_ERROR_TEXT_MAX - 8 &&
		      strcmp(end - ELLIPSIS_BYTES, "…") == 0;

	if (!root->outcome || !root->error.code)
		return NULL;
	for (const char *at = text;; at += 2) {
		size_t len = (size_t)(end - at);

		if (strcmp(at, root->outcome->cause) == 0 ||
		    (is_cut && len > ELLIPSIS_BYTES &&
		     strncmp(at, root->outcome->cause, len - ELLIPSIS_BYTES) == 0))
			return at;
		at = strstr(at, ": ");
		if (!at)
			return NULL;
	}
}

/*
 * As error_begin(). But an error without parts leaves those of the last one alone if it
 * cannot be taken for it: code that cleans up saves that error, and puts it back afterwards.
 */
static void error_replace(struct call_root *root, struct cell_bytes text,
			  struct cell_bytes details)
{
	if (text.at || details.at || find_cause(root))
		error_begin(root, text, details);
}

/* The outcome of ROOT, ready to take more about its error. NULL without memory. */
static struct outcome *outcome_of_error(struct call_root *root)
{
	if (outcome_of(root) && !find_cause(root))
		error_begin(root, (struct cell_bytes){ 0 }, (struct cell_bytes){ 0 });
	return root->outcome;
}

static struct cell_bytes error_part(const struct call_root *root, enum frame_part part)
{
	return find_cause(root) ? root->outcome->parts.of[part] : (struct cell_bytes){ 0 };
}

int outcome_refuse(struct call_root *root, int code, const char *format, va_list args)
{
	char start[CELL_ERROR_TEXT_MAX + 1], *whole = NULL;
	va_list again;
	int len;

	/* An argument may be one of the texts that this replaces. */
	va_copy(again, args);
	len = vsnprintf(start, sizeof start, format, args);
	if (len < 0)
		start[0] = '\0';
	if ((len >= CELL_ERROR_TEXT_MAX || strpbrk(start, "\t\n\r")) &&
	    vasprintf(&whole, format, again) < 0)
		whole = NULL;
	va_end(again);
	(void)cell_fail(&root->error, code, "%s", start);
	error_replace(root, whole ? text_cut(whole) : (struct cell_bytes){ 0 },
		      (struct cell_bytes){ 0 });
	free(whole);
	return code;
}

int outcome_fail(struct call_root *root, const struct pending *pending)
{
	static const struct parts none;
	const struct parts *parts =
		pending->parts && !pending->was_lost ? pending->parts : &none;

	(void)cell_fail(&root->error, pending->status, "%s",
			pending->error_text ? pending->error_text
					    : cell_status_name(pending->status));
	error_replace(root, parts->of[FRAME_PART_TEXT], parts->of[FRAME_PART_DETAILS]);
	if (parts->of[FRAME_PART_OWN].at && outcome_of_error(root))
		root->outcome->is_peers_own = true;
	return pending->status;
}

bool cell_call_is_web_request(struct cell_call *call)
{
	return call->root->is_served && served_of(call->root)->channel == CELL_CHANNEL_HTTP;
}

/* A delivery may store its error for a web request that waits. Others save the memory. */
static bool may_reach_web(struct call_root *root)
{
	if (root->is_branch)
		return true;
	return root->is_served && (served_of(root)->channel == CELL_CHANNEL_HTTP ||
				   served_of(root)->channel == CELL_CHANNEL_DELIVER);
}

void outcome_claim(struct call_root *root)
{
	if (may_reach_web(root) && outcome_of_error(root))
		root->outcome->is_own = true;
}

bool outcome_is_claimed(const struct call_root *root)
{
	return find_cause(root) && root->outcome->is_own;
}

bool error_is_handlers_own(const struct cell_call *call)
{
	return find_cause(call->root) && call->root->outcome->is_peers_own;
}

const char *cell_error_text(struct cell_call *call)
{
	struct call_root *root = call->root;
	const char *text = root->error.text, *cause = find_cause(root), *whole;

	if (!cause)
		return text;
	whole = (const char *)root->outcome->parts.of[FRAME_PART_TEXT].at;
	if (whole && cause != text)
		whole = cell_arena_printf(&root->arena, "%.*s%s", (int)(cause - text), text,
					  whole);
	return whole ? whole : text;
}

int cell_error_add_detail_bytes(struct cell_call *call, const char *name, const void *bytes,
				size_t len)
{
	const struct cell_entry detail = { name, bytes, len };
	struct call_root *root = call->root;
	struct cell_arena_mark mark = cell_arena_mark(&root->arena);
	struct cell_bytes *details, list = { 0 };
	int r;

	if (!root->error.code)
		return CELL_FAILED_PRECONDITION;
	if (!outcome_of_error(root))
		return -ENOMEM;
	details = &root->outcome->parts.of[FRAME_PART_DETAILS];
	r = entries_encode(&list, *details, NULL, (struct cell_entries){ &detail, 1 },
			   ENTRIES_TYPES, &root->arena, NULL);
	if (r == 0 && !part_set(details, list))
		r = -ENOMEM;
	cell_arena_rewind(&root->arena, mark);
	return r;
}

int cell_error_add_detail(struct cell_call *call, const struct cell_message_type *type,
			  const void *message)
{
	struct cell_bytes bytes;

	if (type->bound(message) == SIZE_MAX)
		return CELL_INVALID_ARGUMENT;
	bytes = message_encode(&call->root->arena, type, message);
	return bytes.at ? cell_error_add_detail_bytes(call, type->name, bytes.at, bytes.len)
			: -ENOMEM;
}

static struct cell_entries details_and_marks(struct cell_call *call)
{
	struct cell_entries details = { 0 };

	(void)entries_decode(&details, error_part(call->root, FRAME_PART_DETAILS),
			     &call->root->arena, NULL);
	return details;
}

struct cell_entries cell_error_details(struct cell_call *call)
{
	const struct cell_entries all = details_and_marks(call);
	struct cell_entry *details = (struct cell_entry *)all.items; /* our own copy */
	size_t n = 0;

	for (size_t i = 0; i < all.n; i++)
		if (!starts_with(all.items[i].name, MARK_PREFIX))
			details[n++] = all.items[i];
	return (struct cell_entries){ .items = details, .n = n };
}

bool error_has_mark(struct cell_call *call, const char *mark)
{
	const struct cell_arena_mark before = cell_arena_mark(&call->root->arena);
	const bool has_mark = cell_entries_find(details_and_marks(call), mark);

	cell_arena_rewind(&call->root->arena, before);
	return has_mark;
}

bool cell_error_detail(struct cell_call *call, const struct cell_message_type *type,
		       void *out)
{
	const struct cell_entry *detail =
		cell_entries_find(cell_error_details(call), type->name);
	struct cell_error ignored;

	return detail && type->decode(out, (const uint8_t *)detail->value, detail->len, 0,
				      &call->root->arena, &ignored) == 0;
}

/* --- parts that leave ---------------------------------------------------------------- */

/* MORE replace the entries of PART with this NAME, or all of them if it is NULL. */
static int set_list(struct cell_call *call, enum frame_part part, const char *name,
		    struct cell_entries more)
{
	const char *what = part == FRAME_PART_HEADERS ? "headers" : "trailers";
	struct call_root *root = call->root;
	struct cell_arena_mark mark = cell_arena_mark(&root->arena);
	struct cell_bytes *kept, list = { 0 };
	int r;

	if (!root->is_served && !root->is_branch)
		return call_refuse(call, CELL_FAILED_PRECONDITION, "only a handler sets %s",
				   what);
	if (!outcome_of(root))
		return no_memory(&root->error, "the reply's %s", what);
	if (part == FRAME_PART_HEADERS && root->is_served &&
	    (root->outcome->has_sent_headers || stream_has_sent(served_of(root)->stream)))
		return call_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the headers have left; set them earlier, or set a trailer");
	kept = &root->outcome->parts.of[part];
	r = entries_encode(&list, name ? *kept : list, name, more, ENTRIES_VALUES,
			   &root->arena, &root->error);
	if (r == 0 && !part_set(kept, list))
		r = no_memory(&root->error, "a list");
	cell_arena_rewind(&root->arena, mark);
	return r < 0 ? cell_wrap(&root->error, r, "the reply's %s", what) : 0;
}

int cell_set_header(struct cell_call *call, const char *name, const char *text)
{
	struct cell_entry entry;

	return set_list(call, FRAME_PART_HEADERS, name, entries_of_text(&entry, name, text));
}

int cell_set_headers(struct cell_call *call, struct cell_entries headers)
{
	return set_list(call, FRAME_PART_HEADERS, NULL, headers);
}

int cell_set_trailer(struct cell_call *call, const char *name, const char *text)
{
	struct cell_entry entry;

	return set_list(call, FRAME_PART_TRAILERS, name, entries_of_text(&entry, name, text));
}

int cell_set_trailers(struct cell_call *call, struct cell_entries trailers)
{
	return set_list(call, FRAME_PART_TRAILERS, NULL, trailers);
}

static void send_part(struct served *served, enum frame_part part, struct cell_bytes bytes)
{
	struct frame frame = { .kind = FRAME_CONTEXT,
			       .channel = served->channel,
			       .call_id = served->id,
			       .code = part };

	if (bytes.at && served->conn->takes_context && !served->is_one_way)
		(void)connection_send_bytes(served->conn, &frame, bytes.at, bytes.len, NULL);
}

void outcome_send_headers(struct call_root *root)
{
	struct outcome *outcome = root->outcome;

	if (!outcome->has_sent_headers)
		send_part(served_of(root), FRAME_PART_HEADERS,
			  outcome->parts.of[FRAME_PART_HEADERS]);
	outcome->has_sent_headers = true;
}

int cell_send_headers(struct cell_call *call)
{
	/* This adds nothing, but an empty list is sent too. */
	int r = set_list(call, FRAME_PART_HEADERS, "", (struct cell_entries){ 0 });

	if (r == 0 && call->root->is_served)
		outcome_send_headers(call->root);
	return r;
}

void outcome_relay(struct call_root *root, const struct pending *pending)
{
	const struct parts *parts = pending->parts;

	if (!parts || !root->is_served || !outcome_of(root))
		return;
	for (unsigned i = FRAME_PART_HEADERS; i <= FRAME_PART_TRAILERS; i++)
		if (parts->of[i].at)
			(void)part_set(&root->outcome->parts.of[i], parts->of[i]);
	outcome_send_headers(root);
}

void outcome_send(struct served *served, int status)
{
	struct call_root *root = &served->root;

	outcome_send_headers(root);
	send_part(served, FRAME_PART_TRAILERS, root->outcome->parts.of[FRAME_PART_TRAILERS]);
	part_clear(&root->outcome->parts.of[FRAME_PART_TRAILERS]);
	if (status == 0 || root->error.code != status || !find_cause(root))
		return;
	if (root->outcome->is_own && served->channel == CELL_CHANNEL_HTTP)
		send_part(served, FRAME_PART_OWN,
			  (struct cell_bytes){ .at = (const uint8_t *)"" });
	send_part(served, FRAME_PART_DETAILS, error_part(root, FRAME_PART_DETAILS));
	if (error_part(root, FRAME_PART_TEXT).at)
		send_part(served, FRAME_PART_TEXT, text_cut(cell_error_text(&root->call)));
}

/* --- hooks and branches -------------------------------------------------------------- */

struct parts *parts_of_call(struct cell_call *call, int status,
			    const struct cell_metadata *metadata)
{
	struct cell_bytes of[FRAME_PART_OWN + 1] = { 0 };
	struct parts *parts = calloc(1, sizeof *parts);
	struct call_root *root = call->root;

	if (status < 0 && root->error.code == status) {
		of[FRAME_PART_DETAILS] = error_part(root, FRAME_PART_DETAILS);
		if (error_part(root, FRAME_PART_TEXT).at)
			of[FRAME_PART_TEXT] = text_cut(cell_error_text(call));
	}
	for (unsigned i = FRAME_PART_HEADERS; i <= FRAME_PART_TRAILERS; i++)
		(void)entries_encode(&of[i], of[i], NULL,
				     i == FRAME_PART_HEADERS ? metadata->headers
							     : metadata->trailers,
				     ENTRIES_VALUES, &root->arena, NULL);
	for (unsigned i = FRAME_PART_HEADERS; parts && i <= FRAME_PART_OWN; i++)
		if (of[i].len)
			(void)part_set(&parts->of[i], of[i]);
	return parts;
}

int outcome_take_metadata(struct call_root *root, struct cell_metadata *ret_metadata)
{
	struct parts *parts = root->outcome ? &root->outcome->parts : NULL;
	int r = parts_deliver(parts, root, ret_metadata);

	for (unsigned i = FRAME_PART_HEADERS; parts && i <= FRAME_PART_TRAILERS; i++)
		part_clear(&parts->of[i]);
	return r;
}

int outcome_move(struct cell_call *to, struct call_root *from, int status)
{
	struct cell_metadata metadata = { 0 };
	struct pending failed = { .status = status };
	int r = outcome_take_metadata(from, &metadata);

	if (r == 0 && metadata.headers.n)
		r = set_list(to, FRAME_PART_HEADERS, "", metadata.headers);
	if (r == 0 && metadata.trailers.n)
		r = set_list(to, FRAME_PART_TRAILERS, "", metadata.trailers);
	if (status >= 0)
		return r ?: status;
	failed.error_text = from->error.code == status ? from->error.text : NULL;
	failed.parts = parts_of_call(&from->call, status, &metadata);
	(void)outcome_fail(to->root, &failed);
	pending_free_parts(&failed);
	if (failed.error_text && find_cause(from) && from->outcome->is_own)
		outcome_claim(to->root);
	return status;
}
