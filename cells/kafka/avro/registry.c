#include "registry.h"

#include <cell/internal/clock.h>
#include <cell/internal/fetch.h>

#define REQUEST_MS 5000
#define LATEST_MS  60000
#define CACHE_SIZE 256
/* The registry's own codes. A wrong URL gives a plain 404. */
#define SUBJECT_NOT_FOUND 40401
#define SCHEMA_NOT_FOUND  40403

struct question {
	const char *path;
	const char *schema; /* to register; or NULL */
	uint32_t id;        /* if the path has it */
	bool is_latest;
};

struct entry {
	char *key; /* the whole question */
	uint64_t asked_at_ms;
	uint32_t id;
	struct codec *codec;
};

/* A new entry replaces the oldest one. */
static struct entry cache[CACHE_SIZE];
static size_t n_cached;

const char *json_line(const json_t *json, struct cell_arena *arena)
{
	char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);
	const char *copy = text ? cell_arena_strdup(arena, text) : NULL;

	free(text);
	return copy;
}

static int request_send(struct cell_call *call, const struct registry *registry,
			const struct question *question, struct egress_reply *ret_reply)
{
	static const struct egress_header header = {
		.name = "Content-Type", .value = "application/vnd.schemaregistry.v1+json"
	};
	struct egress_request request = { .url = registry->url,
					  .path = question->path,
					  .n_headers = 1,
					  .headers = &header };
	int err = 0;

	if (question->schema) {
		json_auto_t *json = json_pack("{s:s}", "schema", question->schema);
		const char *body = json_line(json, cell_arena(call));

		if (!body)
			return no_memory(cell_error_slot(call), "a request");
		request.body = (const uint8_t *)body;
		request.n_body = strlen(body);
	}
	if (registry->user)
		err = fetch_log_in(call, &request, registry->user, registry->password_secret);
	return err
		       ?: fetch_send(cell_within_ms(call, REQUEST_MS), &request,
				     "list it under `hosts` as cell-avro(7) shows",
				     ret_reply);
}

static int reply_refuse(struct cell_call *call, uint32_t status, const json_t *json)
{
	const json_int_t code = json_integer_value(json_object_get(json, "error_code"));

	if (code == SUBJECT_NOT_FOUND || code == SCHEMA_NOT_FOUND)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "it has no such schema");
	if (status == 401 || status == 403)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"it answers %u; check user and password-secret in avro.conf", status);
	if (status == 409)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the message is not compatible with its earlier schemas; see `adopted-topics` in cell-avro(7)");
	return cell_refuse(call, CELL_UNAVAILABLE, "it answers %u: %s", status,
			   json_string_value(json_object_get(json, "message"))
				   ?: "no schema");
}

static int entry_fetch(struct cell_call *call, const struct registry *registry,
		       const struct question *question, struct entry *entry)
{
	struct egress_reply reply = { 0 };
	json_auto_t *json = NULL;
	const char *schema, *kind;
	const json_t *id;
	const int err = request_send(call, registry, question, &reply);

	if (err)
		return err;
	if (reply.n_body)
		(void)json_parse(&json, (const char *)reply.body, reply.n_body, "", NULL);
	id = json_object_get(json, "id");
	kind = json_string_value(json_object_get(json, "schemaType")) ?: "AVRO";
	schema = question->schema ?: json_string_value(json_object_get(json, "schema"));
	if (reply.status != 200 || !schema ||
	    ((question->schema || question->is_latest) && !json_is_integer(id)))
		return reply_refuse(call, reply.status, json);
	if (strcmp(kind, "AVRO") != 0 || json_array_size(json_object_get(json, "references")))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the schema is not Avro, or refers to other schemas");
	entry->id = question->id ?: (uint32_t)json_integer_value(id);
	return codec_new(&entry->codec, schema, cell_error_slot(call));
}

static struct entry *cache_find(const char *key)
{
	for (size_t i = 0; i < CACHE_SIZE && cache[i].key; i++)
		if (strcmp(cache[i].key, key) == 0)
			return &cache[i];
	return NULL;
}

/* NULL: the error is in CALL. While the registry is away, the last answer stays good. */
static struct entry *cache_renew(struct cell_call *call, const struct registry *registry,
				 const struct question *question, const char *key)
{
	struct entry fresh = { .asked_at_ms = clock_ms(CLOCK_MONOTONIC) };
	const int err = entry_fetch(call, registry, question, &fresh);
	struct entry *entry = cache_find(key);

	if (err == CELL_UNAVAILABLE && entry) {
		entry->asked_at_ms = fresh.asked_at_ms;
		return entry;
	}
	if (err)
		return NULL;
	fresh.key = strdup(key);
	if (!fresh.key) {
		codec_free(fresh.codec);
		(void)no_memory(cell_error_slot(call), "a schema");
		return NULL;
	}
	if (!entry)
		entry = &cache[n_cached++ % CACHE_SIZE];
	free(entry->key);
	codec_free(entry->codec);
	*entry = fresh;
	return entry;
}

static int ask(struct cell_call *call, const struct registry *registry,
	       const struct question *question, struct registered *ret)
{
	const struct entry *entry;
	const char *key = NULL;

	if (question->path)
		key = cell_arena_printf(cell_arena(call), "%s%s %s", registry->url,
					question->path, question->schema ?: "");
	if (!key)
		return no_memory(cell_error_slot(call), "a request");
	entry = cache_find(key);
	if (!entry || (question->is_latest &&
		       clock_ms(CLOCK_MONOTONIC) - entry->asked_at_ms > LATEST_MS))
		entry = cache_renew(call, registry, question, key);
	if (!entry)
		return cell_wrap(cell_error_slot(call), cell_error(call)->code,
				 "the schema registry");
	*ret = (struct registered){ .id = entry->id, .codec = entry->codec };
	return 0;
}

int registry_find(struct cell_call *call, const struct registry *registry, uint32_t id,
		  struct registered *ret)
{
	const struct question question = {
		.path = cell_arena_printf(cell_arena(call), "/schemas/ids/%u", id), .id = id
	};

	/* The registry has no route for these, so its answer would look like an outage. */
	if (id > INT32_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "no registry has such an id");
	return ask(call, registry, &question, ret);
}

int registry_choose(struct cell_call *call, const struct registry *registry,
		    const char *topic, const json_t *schema, struct registered *ret)
{
	const struct question question = {
		.path = cell_arena_printf(cell_arena(call), "/subjects/%s-value/versions%s",
					  topic, schema ? "" : "/latest"),
		.schema = json_line(schema, cell_arena(call)),
		.is_latest = !schema,
	};

	if (schema && !question.schema)
		return no_memory(cell_error_slot(call), "a schema");
	return ask(call, registry, &question, ret);
}
