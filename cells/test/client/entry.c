#include "entry.h"

#include "egress.cell.h"

#include <cell/cell.h>
#include <cell/json.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SECRET    "(secret)"
#define STATUSES  16
#define DEPTH_MAX 200

static bool is_among(const char *word, const char *const *words)
{
	while (word && *words && strcasecmp(word, *words) != 0)
		words++;
	return word && *words;
}

/* Any other header may hold a credential. URLs are kept here as everywhere. */
static bool is_plain_header(const char *name)
{
	static const char *const plain[] = {
		"accept",
		"accept-language",
		"cache-control",
		"content-encoding",
		"content-language",
		"content-length",
		"content-range",
		"content-type",
		"etag",
		"last-modified",
		"link",
		"location",
		"retry-after",
		NULL,
	};

	return is_among(name, plain);
}

/* Any other detail may have secret fields that we do not know of. */
static bool is_plain_detail(const char *name)
{
	static const char *const plain[] = { "google.rpc.BadRequest", "google.rpc.RetryInfo",
					     "cell.egress.v1.Failure",
					     "cell.resilience.v1.Retried", NULL };

	return is_among(name, plain);
}

static bool is_type(const struct cell_message_type *type, const char *name)
{
	return type->name && strcmp(type->name, name) == 0;
}

/* --- writing --------------------------------------------------------------------------- */

static json_t *hex_of(const void *bytes, size_t len)
{
	char *text = calloc(len + 1, 2);
	json_t *hex;

	for (size_t i = 0; text && i < len; i++)
		(void)snprintf(text + 2 * i, 3, "%02x", ((const uint8_t *)bytes)[i]);
	hex = json_string(text);
	free(text);
	return hex;
}

/* NULL unless the bytes are text. */
static json_t *text_of(const void *bytes, size_t len)
{
	return len && !memchr(bytes, 0, len) ? json_stringn(bytes, len) : NULL;
}

/* The schema hides every header's value, and a body would be base64. */
static void http_show(json_t *message, const struct egress_header *headers, size_t n,
		      const uint8_t *body, size_t len)
{
	json_t *text = text_of(body, len);

	for (size_t i = 0; i < n; i++)
		if (is_plain_header(headers[i].name))
			(void)json_object_set_new(
				json_array_get(json_object_get(message, "headers"), i),
				"value", json_string(headers[i].value));
	if (text && json_object_set_new(message, "text", text) == 0)
		(void)json_object_del(message, "body");
}

static json_t *message_json(struct cell_call *call, const struct cell_message_type *type,
			    const void *message, struct cell_error *why)
{
	const struct egress_request *request = message;
	const struct egress_reply *reply = message;
	const char *text;
	json_t *json;

	if (cell_json_write(type, message, CELL_JSON_PROTO_NAMES | CELL_JSON_HIDE_SECRETS,
			    cell_arena(call), &text, why) < 0)
		return NULL;
	json = json_loads(text, JSON_ALLOW_NUL | JSON_DECODE_ANY, NULL);
	if (!json)
		(void)cell_fail(why, -ENOMEM, "no memory for a recording");
	else if (is_type(type, "cell.egress.v1.Request"))
		http_show(json, request->headers, request->n_headers, request->body,
			  request->n_body);
	else if (is_type(type, "cell.egress.v1.Reply"))
		http_show(json, reply->headers, reply->n_headers, reply->body, reply->n_body);
	return json;
}

/* HTTP has its idempotency key in a header. */
static struct cell_bytes key_of(const struct cell_outgoing *outgoing)
{
	const struct egress_request *request =
		is_type(outgoing->method->in, "cell.egress.v1.Request") ? outgoing->in : NULL;

	for (size_t i = 0; request && i < request->n_headers; i++) {
		const struct egress_header *it = &request->headers[i];

		if (it->name && it->value && strcasecmp(it->name, "idempotency-key") == 0)
			return (struct cell_bytes){ .at = (const uint8_t *)it->value,
						    .len = strlen(it->value) };
	}
	return outgoing->key;
}

json_t *cell_test_entry_new(struct cell_call *call, const struct cell_outgoing *outgoing)
{
	json_t *request =
		message_json(call, outgoing->method->in, outgoing->in, cell_error_slot(call));
	const struct cell_bytes key = key_of(outgoing);
	json_t *entry;

	if (!request)
		return NULL;
	entry = json_pack("{s:s, s:s, s:o*, s:o}", "cell", outgoing->cell, "method",
			  outgoing->method->name, "key",
			  key.len ? text_of(key.at, key.len) ?: hex_of(key.at, key.len)
				  : NULL,
			  "request", request);
	if (!entry)
		(void)cell_refuse(call, -ENOMEM, "no memory for a recording");
	return entry;
}

static void list_put(json_t *entry, const char *name, struct cell_entries list,
		     bool is_details)
{
	json_t *all = json_object();

	for (const struct cell_entry *it = list.items; list.n > 0; it++, list.n--)
		if (is_details ? is_plain_detail(it->name) : is_plain_header(it->name))
			(void)json_object_set_new(all, it->name,
						  is_details ? hex_of(it->value, it->len)
							     : text_of(it->value, it->len));
	if (json_object_size(all))
		(void)json_object_set(entry, name, all);
	json_decref(all);
}

int cell_test_entry_end(json_t *entry, struct cell_call *call,
			const struct cell_outgoing *outgoing, int err, struct cell_error *why)
{
	const char *status =
		cell_status_name(cell_status_from_wire(cell_status_to_wire(err)));
	json_t *reply;

	list_put(entry, "headers", outgoing->metadata.headers, false);
	if (err < 0) {
		(void)json_object_set_new(entry, "error", json_string(status));
		(void)json_object_set_new(entry, "text", json_string(cell_error_text(call)));
		(void)json_object_set_new(entry, "sent",
					  json_boolean(outgoing->may_have_arrived));
		list_put(entry, "details", cell_error_details(call), true);
	}
	if (err < 0 || !outgoing->out)
		return 0;
	reply = message_json(call, outgoing->method->out, outgoing->out, why);
	return reply && json_object_set_new(entry, "reply", reply) == 0 ? 0
									 : why->code ?: -ENOMEM;
}

/* --- reading --------------------------------------------------------------------------- */

/* A secret field comes back empty, whatever its type. */
static void secrets_drop(json_t *value, unsigned depth)
{
	const char *name;
	json_t *inner;
	size_t i;
	void *next;

	if (depth > DEPTH_MAX)
		return;
	json_array_foreach(value, i, inner)
		secrets_drop(inner, depth + 1);
	json_object_foreach_safe(value, next, name, inner) {
		if (strcmp(json_string_value(inner) ?: "", SECRET) == 0)
			(void)json_object_del(value, name);
		else
			secrets_drop(inner, depth + 1);
	}
}

static int reply_play(const json_t *recorded, struct cell_call *call,
		      const struct cell_outgoing *outgoing)
{
	const struct cell_message_type *type = outgoing->method->out;
	const bool is_http = is_type(type, "cell.egress.v1.Reply");
	const char *body =
		is_http ? json_string_value(json_object_get(recorded, "text")) : NULL;
	struct egress_reply *reply = outgoing->out;
	json_t *copy = json_deep_copy(recorded);
	char *text;
	int r;

	if (body && !(body = cell_arena_strdup(cell_arena(call), body)))
		json_decref(cell_steal(&copy));
	if (body)
		(void)json_object_del(copy, "text");
	secrets_drop(copy, 0);
	text = json_dumps(copy, JSON_ENCODE_ANY);
	r = text ? cell_json_read(type, text, strlen(text), 0, cell_arena(call),
				  outgoing->out, cell_error_slot(call))
		 : cell_refuse(call, CELL_INVALID_ARGUMENT, "it has no reply");
	if (r == 0 && body) {
		reply->body = (const uint8_t *)body;
		reply->n_body = strlen(body);
	}
	json_decref(copy);
	free(text);
	return r;
}

static void headers_play(json_t *headers, struct cell_call *call, struct cell_entries *list)
{
	struct cell_entry *items = NULL;
	const char *name;
	json_t *value;

	json_object_foreach(headers, name, value) {
		const char *text = json_string_value(value) ?: "";

		(void)cell_append(call, list->n, items,
				  (struct cell_entry){ name, text, strlen(text) });
	}
	list->items = items;
}

static void details_play(json_t *details, struct cell_call *call)
{
	const char *name;
	json_t *value;

	json_object_foreach(details, name, value) {
		const char *hex = json_string_value(value) ?: "";
		const size_t len = strlen(hex) / 2;
		uint8_t *bytes = cell_arena_alloc(cell_arena(call), len);

		for (size_t i = 0; bytes && i < len; i++)
			bytes[i] = (uint8_t)strtoul((char[]){ hex[2 * i], hex[2 * i + 1], 0 },
						    NULL, 16);
		if (bytes)
			(void)cell_error_add_detail_bytes(call, name, bytes, len);
	}
}

int cell_test_entry_play(const json_t *entry, struct cell_call *call,
			 struct cell_outgoing *outgoing, bool *ret_is_broken)
{
	const json_t *error = json_object_get(entry, "error");
	const char *name = json_string_value(error) ?: "";
	int r;

	headers_play(json_object_get(entry, "headers"), call, &outgoing->metadata.headers);
	outgoing->may_have_arrived = !json_is_false(json_object_get(entry, "sent"));
	if (!error) {
		r = outgoing->out
			    ? reply_play(json_object_get(entry, "reply"), call, outgoing)
			    : 0;
		*ret_is_broken = r < 0;
		return r;
	}
	for (uint32_t wire = 1; wire <= STATUSES; wire++) {
		r = cell_status_from_wire(wire);
		if (strcmp(name, cell_status_name(r)) != 0)
			continue;
		(void)cell_refuse(call, r, "%s",
				  json_string_value(json_object_get(entry, "text")) ?: name);
		details_play(json_object_get(entry, "details"), call);
		*ret_is_broken = false;
		return r;
	}
	*ret_is_broken = true;
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "'%.40s' is not a status", name);
}
