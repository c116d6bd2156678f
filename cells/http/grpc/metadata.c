#include "metadata.h"

#include <cell/internal/http/exchange.h>
#include <cell/internal/json/text.h>
#include "grpc_status.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <jansson.h>

/* Whether HTTP or one of the protocols owns NAME. */
static bool is_reserved(const char *name)
{
	/* One that ends in '-' is a prefix. */
	const char *at =
		"content- grpc- te user-agent accept accept-encoding connect- host "
		"connection date expect access-control- sec- "
		"http2-settings idempotency-key keep-alive proxy- traceparent trailer "
		"trailer- transfer-encoding upgrade x-grpc-web x-user-agent ";

	for (size_t len; *at; at += len + 1) {
		len = (size_t)(strchr(at, ' ') - at);
		if (strncmp(name, at, len) == 0 && (!name[len] || at[len - 1] == '-'))
			return true;
	}
	return false;
}

static bool is_binary(const char *name)
{
	return len_before(name, "-bin") > 0;
}

static void lines_add(struct lines *lines, const char *name, const char *value, size_t len)
{
	struct cell_entry *entry = array_push(lines->arena, lines->items, lines->n);

	if (entry && name && value)
		*entry = (struct cell_entry){ name, value, len };
	else
		lines->failed = true;
}

/* A proxy may have joined several values with commas. False for bad base64. */
static bool binary_read(struct lines *values, const char *name, const char *text)
{
	do {
		size_t len = strcspn(text, ", \t"), n = 0;
		uint8_t *bytes = cell_arena_alloc(values->arena, len + 3);

		if (bytes && !text_base64_decode(bytes, &n, text, len))
			return false;
		lines_add(values, name, (const char *)bytes, n);
		text += len + strspn(text + len, ", \t");
	} while (*text);
	return true;
}

int metadata_read(const struct exchange_header *headers, size_t n, struct cell_arena *arena,
		  struct cell_entries *ret_values, struct cell_error *err)
{
	struct lines values = { .arena = arena };
	size_t size = 0;

	for (size_t i = 0; i < n; i++) {
		const char *name = headers[i].name, *text = headers[i].value;

		if (is_reserved(name) || strlen(name) > UINT8_MAX ||
		    name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.")])
			continue;
		if (!is_binary(name))
			lines_add(&values, name, text, strlen(text));
		else if (!binary_read(&values, name, text))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the header %s is not base64", name);
	}
	if (values.failed)
		return no_memory(err, "a request's headers");
	for (size_t i = 0; i < values.n; i++)
		size += strlen(values.items[i].name) + values.items[i].len + 3;
	if (size > CELL_CONTEXT_MAX_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the metadata has over %d bytes", CELL_CONTEXT_MAX_BYTES);
	*ret_values = (struct cell_entries){ values.items, values.n };
	return 0;
}

/* Without padding, as all three protocols want it. NULL without memory. */
static const char *base64(struct cell_arena *arena, const void *bytes, size_t len)
{
	char *text = cell_arena_alloc(arena, TEXT_BASE64_SIZE(len));

	if (text) {
		text_base64_encode(text, bytes, len);
		text[strcspn(text, "=")] = '\0';
	}
	return text;
}

/* With %XX for ALSO, and for what a header cannot carry. NULL without memory. */
static const char *printable(struct cell_arena *arena, const char *text, size_t len,
			     char also)
{
	struct strbuf out = strbuf_new(arena);

	for (size_t i = 0; i < len; i++) {
		uint8_t c = (uint8_t)text[i];

		if (c < ' ' || c > '~' || text[i] == also ||
		    (c == ' ' && (!i || i == len - 1)))
			strbuf_put(&out, "%%%02X", c);
		else
			strbuf_add(&out, &text[i], 1);
	}
	return strbuf_text(&out);
}

const char *metadata_text(const struct cell_entry *entry, struct cell_arena *arena)
{
	if (is_binary(entry->name))
		return base64(arena, entry->value, entry->len);
	return printable(arena, entry->value, entry->len, '\0');
}

void lines_add_entries(struct lines *lines, const char *prefix, struct cell_entries entries)
{
	struct cell_arena *arena = lines->arena;

	for (size_t i = 0; i < entries.n; i++) {
		const struct cell_entry *e = &entries.items[i];

		if (!is_reserved(e->name))
			lines_add(lines, cell_arena_printf(arena, "%s%s", prefix, e->name),
				  metadata_text(e, arena), 0);
	}
}

/* TEXT with '?' for what is not UTF-8: clients refuse the whole error for it. */
static const char *utf8_only(struct cell_arena *arena, const char *text)
{
	char *copy = cell_arena_strdup(arena, text);
	size_t len = strlen(text);

	for (size_t i = 0, n; copy && i < len; i += n ? n : 1) {
		n = utf8_read(copy + i, len - i, NULL);
		if (!n)
			copy[i] = '?';
	}
	return copy ? copy : "";
}

/* A google.rpc.Status in base64. NULL without memory. */
static const char *status_text(struct cell_arena *arena, const struct ending *ending,
			       const char *text)
{
	const struct cell_entry *detail = ending->details.items;
	struct protobuf_any *anys = cell_arena_calloc(arena, ending->details.n, sizeof *anys);
	struct rpc_status status = { cell_status_to_wire(ending->code), text, 0, anys };
	struct cell_bytes bytes;

	for (; anys && status.n_details < ending->details.n; detail++)
		anys[status.n_details++] = (struct protobuf_any){
			cell_arena_printf(arena, "type.googleapis.com/%s", detail->name),
			detail->len, (const uint8_t *)detail->value
		};
	bytes = message_encode(arena, &rpc_status_type, &status);
	return anys && bytes.at ? base64(arena, bytes.at, bytes.len) : NULL;
}

void lines_add_ending(struct lines *lines, const struct ending *ending)
{
	struct cell_arena *arena = lines->arena;
	const unsigned wire = cell_status_to_wire(ending->code);
	const char *text = wire ? utf8_only(arena, ending->text) : "";

	lines_add(lines, "grpc-status", wire ? cell_arena_printf(arena, "%u", wire) : "0", 0);
	if (*text)
		lines_add(lines, "grpc-message", printable(arena, text, strlen(text), '%'),
			  0);
	if (wire && ending->details.n)
		lines_add(lines, "grpc-status-details-bin", status_text(arena, ending, text),
			  0);
	lines_add_entries(lines, "", ending->trailers);
}

void ending_put_web(struct strbuf *out, const struct ending *ending)
{
	struct lines lines = { .arena = out->arena };

	lines_add_ending(&lines, ending);
	out->failed |= lines.failed;
	for (size_t i = 0; !out->failed && i < lines.n; i++)
		strbuf_put(out, "%s: %s\r\n", lines.items[i].name, lines.items[i].value);
}

/* Takes VALUE, which is NULL without memory. */
static void json_put(struct strbuf *out, json_t *value)
{
	char *text = value ? json_dumps(value, JSON_COMPACT) : NULL;

	out->failed |= !text;
	strbuf_put(out, "%s", text ? text : "");
	free(text);
	json_decref(value);
}

/* Add ITEM, which it takes, to the list KEY of OBJECT. */
static void list_add(struct strbuf *out, json_t *object, const char *key, json_t *item)
{
	if (!json_object_get(object, key))
		(void)json_object_set_new(object, key, json_array());
	out->failed |= json_array_append_new(json_object_get(object, key), item) < 0;
}

static json_t *error_json(struct strbuf *out, const struct ending *ending)
{
	const int code = cell_status_from_wire(cell_status_to_wire(ending->code));
	const char *name = code == CELL_CANCELLED ? "CANCELED" : cell_status_name(code);
	const struct cell_entry *detail = ending->details.items;
	char lower[32] = "";
	json_t *error;

	for (size_t i = 0; name[i]; i++)
		lower[i] = (char)tolower(name[i]);
	error = json_pack("{ssss}", "code", lower, "message",
			  utf8_only(out->arena, ending->text));
	for (size_t i = 0; i < ending->details.n; i++, detail++)
		list_add(out, error, "details",
			 json_pack("{ssss}", "type", detail->name, "value",
				   base64(out->arena, detail->value, detail->len)));
	out->failed |= !error;
	return error;
}

unsigned ending_status(int code)
{
	/* By gRPC's numbers. */
	static const uint16_t statuses[] = { 200, 499, 500, 400, 504, 404, 409, 403, 429,
					     400, 409, 400, 501, 500, 503, 500, 401 };

	return statuses[cell_status_to_wire(code)];
}

void ending_put_error(struct strbuf *out, const struct ending *ending)
{
	json_put(out, error_json(out, ending));
}

void ending_put_connect(struct strbuf *out, const struct ending *ending)
{
	struct lines lines = { .arena = out->arena };
	json_t *metadata = ending->trailers.n ? json_object() : NULL;

	lines_add_entries(&lines, "", ending->trailers);
	out->failed |= lines.failed;
	for (size_t i = 0; !out->failed && i < lines.n; i++)
		list_add(out, metadata, lines.items[i].name,
			 json_string(lines.items[i].value));
	json_put(out,
		 json_pack("{so*so*}", "error", ending->code ? error_json(out, ending) : NULL,
			   "metadata", metadata));
}
