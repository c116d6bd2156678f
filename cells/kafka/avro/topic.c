#include "topic.h"

#include "../driver.h"
#include "registry.h"

#include <arpa/inet.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/setting.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <strings.h>

/* A zero, and the id of the schema. Neither protobuf nor JSON begins with a zero. */
#define FRAME_BYTES 5
#define FORMAT      "content-type"
#define FORMAT_JSON "application/json"
#define FORMAT_AVRO "application/avro"
/* Of one value as JSON. A batch ends when it has grown by as much. */
#define JSON_BYTES_MAX     ((size_t)4 << 20)
#define SETTINGS_BYTES_MAX 65536

/* ---- avro.conf ---- */

struct settings {
	struct registry registry;
	const char **topics, **adopted;
	size_t n_topics, n_adopted;
};

static int url_take(struct setting_reader *reader, char *value)
{
	if ((!starts_with(value, "https://") && !starts_with(value, "http://")) ||
	    strpbrk(value, "@?, "))
		return setting_refuse(reader);
	if (len_before(value, "/"))
		value[len_before(value, "/")] = '\0';
	return 0;
}

#define AT(member) SETTING_AT(struct settings, registry.member)
#define LIST(member)                                                                         \
	SETTING_LIST_AT(struct settings, member, n_##member), .list = SETTING_COMMAS
static const struct setting rows[] = {
	{ NULL, "registry", SETTING_STRING, AT(url), .take = url_take,
	  .rule = "one URL without a user, such as https://HOST:8081" },
	{ NULL, "user", SETTING_STRING, AT(user) },
	{ NULL, "password-secret", SETTING_STRING, AT(password_secret) },
	{ NULL, "topics", SETTING_STRING, LIST(topics) },
	{ NULL, "adopted-topics", SETTING_STRING, LIST(adopted) },
	{ 0 },
};

/* A mistake is UNAVAILABLE, so that outboxes keep their messages. */
static int avro_conf_read(struct cell_call *call, struct settings *settings)
{
	const char *path =
		cell_arena_printf(cell_arena(call), "%s/avro.conf", cell_state_folder());
	struct cell_error why;
	struct setting_reader reader = { .file = { .path = path, .err = &why },
					 .rows = rows,
					 .page = "cell-avro(7)",
					 .target = settings,
					 .arena = cell_arena(call) };
	char *text;
	size_t len;
	int r;

	if (!path)
		return no_memory(cell_error_slot(call), "a path");
	r = path_read(path, SETTINGS_BYTES_MAX, reader.arena, &text, &len, &why);
	if (r == -ENOENT)
		return 0;
	if (r < 0 || setting_parse(&reader, text, len) != 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", why.text);
	if (!settings->registry.url)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s: add a line `registry = URL`",
				   path);
	if (!settings->registry.user != !settings->registry.password_secret)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "%s: set both user and password-secret", path);
	return 0;
}

/* ---- headers ---- */

/* It also removes the reason why an earlier read could not decode RECORD. */
static int header_set(struct cell_call *call, struct stream_record *record, const char *name,
		      const char *text)
{
	const struct stream_record old = *record;
	int err = 0;

	record->n_headers = 0;
	record->headers = NULL;
	for (size_t i = 0; !err && i < old.n_headers; i++)
		if (strcasecmp(old.headers[i].name, name) != 0 &&
		    strcmp(old.headers[i].name, BROKER_UNDECODED) != 0)
			err = cell_append(call, record->n_headers, record->headers,
					  old.headers[i]);
	return err ?: broker_header_add(call, record, name, text, strlen(text));
}

static bool is_json(const struct stream_record *record)
{
	for (size_t i = 0; i < record->n_headers; i++)
		if (strcmp(record->headers[i].name, FORMAT) == 0 &&
		    record->headers[i].n_value)
			return memmem(record->headers[i].value, record->headers[i].n_value,
				      "json", 4);
	return false;
}

/* ---- writing ---- */

struct format {
	const struct schema_message *type; /* NULL if no publisher has declared it */
	struct registered schema;
};

/* A struct that a topic has had. During a rollout, some publishers still send it. */
struct version {
	const struct version *older;
	struct broker_batch of; /* without records */
};

/* Of all topics. None is freed, so a walk may wait. */
static const struct version *versions;
static struct cell_arena versions_arena;

static bool is_same_struct(const struct broker_batch *a, const struct broker_batch *b)
{
	return strcmp(a->topic, b->topic) == 0 && strcmp(a->type, b->type) == 0 &&
	       a->n_schema == b->n_schema && memcmp(a->schema, b->schema, a->n_schema) == 0;
}

static int version_note(struct broker_batch batch, struct cell_error *err)
{
	struct version *version;

	for (const struct version *it = versions; it; it = it->older)
		if (is_same_struct(&it->of, &batch))
			return 0;
	batch.n_records = 0;
	version = cell_arena_calloc(&versions_arena, 1, sizeof *version);
	if (!version ||
	    message_copy(&versions_arena, &broker_batch_type, &batch, &version->of, NULL) < 0)
		return no_memory(err, "a schema");
	version->older = versions;
	versions = version;
	return 0;
}

static int value_parse(struct cell_call *call, const struct schema_message *type,
		       const struct stream_record *record, json_t **ret_json)
{
	struct cell_bytes bytes = { .at = record->value ?: (const uint8_t *)"",
				    .len = record->n_value };
	struct cell_error *err = cell_error_slot(call);
	json_auto_t *json = NULL;
	int r = 0;

	(void)cell_personal_members_take(&bytes); /* see sealed_keep() */
	if (!type && !is_json(record))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "no program in C has declared its type; publish JSON");
	if (!type)
		return json_parse(ret_json, (const char *)bytes.at, bytes.len, "JSON", err);
	if (is_json(record))
		r = json_parse(&json, (const char *)bytes.at, bytes.len, "JSON", err);
	if (json)
		r = json_to_bytes(type, json, CELL_JSON_COMMON_TIMES, type->short_name,
				  cell_arena(call), &bytes.at, &bytes.len, err);
	return r ?: codec_read_message(type, bytes, cell_arena(call), ret_json, err);
}

/* Avro would lose the sealed members of VALUE, so they go into a header. */
static int sealed_keep(struct cell_call *call, struct stream_record *record,
		       struct cell_bytes value)
{
	const struct cell_bytes members = cell_personal_members_take(&value);

	if (!members.len)
		return 0;
	return broker_header_add(call, record, PERSONAL_HEADER, members.at, members.len);
}

static int record_encode(struct cell_call *call, const struct format *format,
			 struct stream_record *record)
{
	const struct cell_bytes value = { .at = record->value, .len = record->n_value };
	const uint32_t id = htonl(format->schema.id);
	json_auto_t *json = NULL;
	struct cell_bytes bytes;
	uint8_t *framed;
	int r = value_parse(call, format->type, record, &json);

	if (r == 0)
		r = codec_encode(format->schema.codec, json, cell_arena(call), &bytes,
				 cell_error_slot(call));
	if (r != 0)
		return r;
	framed = cell_arena_calloc(cell_arena(call), 1, FRAME_BYTES + bytes.len);
	if (!framed)
		return no_memory(cell_error_slot(call), "a record");
	memcpy(framed + 1, &id, sizeof id);
	memcpy(framed + FRAME_BYTES, bytes.at, bytes.len);
	record->value = framed;
	record->n_value = FRAME_BYTES + bytes.len;
	return header_set(call, record, FORMAT, FORMAT_AVRO)
		       ?: sealed_keep(call, record, value);
}

struct encoding {
	const struct registry *registry;
	bool is_adopted;
	struct stream_record *records;
	const char *
		*refusals; /* NULL once the record is encoded, and "" before the first try */
	size_t n, n_left;
};

static int records_encode(struct cell_call *call, struct encoding *it,
			  const struct format *format)
{
	for (size_t i = 0; i < it->n; i++) {
		int err;

		if (!it->refusals[i])
			continue;
		err = record_encode(call, format, &it->records[i]);
		if (!err) {
			it->refusals[i] = NULL;
			it->n_left--;
			continue;
		}
		if (!*it->refusals[i])
			it->refusals[i] =
				cell_arena_strdup(cell_arena(call), cell_error(call)->text);
		if (err == -ENOMEM || !it->refusals[i])
			return no_memory(cell_error_slot(call), "a record");
	}
	return 0;
}

/* Encode the records that are left, and fit the struct of VERSION. */
static int version_try(struct cell_call *call, struct encoding *it,
		       const struct broker_batch *version)
{
	struct cell_error *why = cell_error_slot(call);
	struct format format = { 0 };
	struct schema *types = NULL;
	json_auto_t *own = NULL;
	int err = 0;

	if (version->n_schema)
		err = schema_parse(&types, version->schema, version->n_schema, NULL, 0, why);
	if (types)
		format.type = schema_message(types, version->type);
	if (format.type && !it->is_adopted)
		err = codec_derive_schema(format.type, &own, why);
	if (!err)
		err = registry_choose(call, it->registry, version->topic, own,
				      &format.schema);
	if (!err && format.type)
		err = version_note(*version, why);
	if (err)
		err = cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "subject %s-value",
				version->topic);
	else
		err = records_encode(call, it, &format);
	schema_release(types);
	return err;
}

static int batch_encode(struct cell_call *call, struct encoding *it,
			const struct broker_batch *batch)
{
	int err;

	it->n = it->n_left = batch->n_records;
	it->records =
		array_copy(cell_arena(call), batch->records, it->n, 1, sizeof *it->records);
	it->refusals = cell_arena_calloc(cell_arena(call), it->n, sizeof *it->refusals);
	if (!it->records || !it->refusals)
		return no_memory(cell_error_slot(call), "records");
	for (size_t i = 0; i < it->n; i++)
		it->refusals[i] = "";
	err = version_try(call, it, batch);
	for (const struct version *old = versions; !err && it->n_left && old;
	     old = old->older)
		if (strcmp(old->of.topic, batch->topic) == 0 &&
		    !is_same_struct(&old->of, batch))
			err = version_try(call, it, &old->of);
	return err;
}

/* A record that does not fit is refused alone. */
static int encoded_append(struct cell_call *call, struct broker_link *link, const char *topic,
			  struct encoding *it, struct broker_receipt *receipts)
{
	struct broker_receipt *sent =
		cell_arena_calloc(cell_arena(call), it->n, sizeof *sent);
	struct broker_batch encoded = { .topic = topic, .records = it->records };
	int err;

	if (!sent)
		return no_memory(cell_error_slot(call), "receipts");
	for (size_t i = 0; i < it->n; i++)
		if (!it->refusals[i])
			it->records[encoded.n_records++] = it->records[i];
	err = broker_check(call, link->broker) ?: kafka_append(call, link, &encoded, sent);
	for (size_t i = 0; i < it->n; i++) {
		if (it->refusals[i])
			receipts[i].refusal = it->refusals[i];
		else
			receipts[i] = *sent++;
	}
	return err;
}

int avro_topic_append(struct cell_call *call, struct broker_link *link,
		      const struct broker_batch *batch, struct broker_receipt *receipts)
{
	struct settings settings = { 0 };
	struct encoding encoding = { .registry = &settings.registry };
	const int err = avro_conf_read(call, &settings);

	if (err)
		return err;
	encoding.is_adopted =
		strings_have(settings.adopted, settings.n_adopted, batch->topic);
	if (!encoding.is_adopted &&
	    !strings_have(settings.topics, settings.n_topics, batch->topic))
		return kafka_append(call, link, batch, receipts);
	return batch_encode(call, &encoding, batch)
		       ?: encoded_append(call, link, batch->topic, &encoding, receipts);
}

/* ---- reading ---- */

static int value_decode(struct cell_call *call, const struct registry *registry, uint32_t id,
			struct stream_record *record)
{
	const struct cell_bytes bytes = { .at = record->value + FRAME_BYTES,
					  .len = record->n_value - FRAME_BYTES };
	struct registered schema;
	json_auto_t *json = NULL;
	const char *text;
	int err;

	if (!registry->url)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "no registry is set; see cell-avro(7)");
	err = registry_find(call, registry, id, &schema)
		      ?: codec_decode(schema.codec, bytes, &json, cell_error_slot(call));
	if (err)
		return err;
	text = json_line(json, cell_arena(call));
	if (!text)
		return no_memory(cell_error_slot(call), "a record");
	if (strlen(text) > JSON_BYTES_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "as JSON it has more than 4 MiB");
	record->value = (const uint8_t *)text;
	record->n_value = strlen(text);
	return header_set(call, record, FORMAT, FORMAT_JSON);
}

/* A bad record stays as it is. So its dead letter is decoded anew for each redrive. */
static int record_decode(struct cell_call *call, const struct registry *registry,
			 struct stream_record *record)
{
	uint32_t id;
	int err;

	memcpy(&id, record->value + 1, sizeof id);
	err = value_decode(call, registry, ntohl(id), record);
	if (err != CELL_INVALID_ARGUMENT)
		return err;
	(void)cell_wrap(cell_error_slot(call), err, "Avro with schema %u", ntohl(id));
	return header_set(call, record, BROKER_UNDECODED, cell_error(call)->text);
}

int avro_topic_decode(struct cell_call *call, struct broker_batch *batch)
{
	struct stream_record *records = NULL;
	struct settings settings = { 0 };
	size_t size_bytes = 0;

	for (size_t i = 0; i < batch->n_records; i++) {
		int err = 0;

		if (batch->records[i].n_value < FRAME_BYTES ||
		    batch->records[i].value[0] != 0)
			continue;
		if (size_bytes > JSON_BYTES_MAX) {
			batch->next = batch->records[i].offset;
			batch->n_records = i;
			break;
		}
		if (!records) {
			batch->records = records =
				array_copy(cell_arena(call), batch->records, batch->n_records,
					   0, sizeof *records);
			if (!records)
				return no_memory(cell_error_slot(call), "records");
			err = avro_conf_read(call, &settings);
		}
		if (!err)
			err = record_decode(call, &settings.registry, &records[i]);
		if (err)
			return err;
		size_bytes += records[i].n_value;
	}
	return 0;
}
