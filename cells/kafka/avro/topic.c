#include "topic.h"

#include "../driver.h"
#include "registry.h"

#include <arpa/inet.h>
#include <cell/internal/array.h>
#include <cell/internal/path.h>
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

/* With a TYPE, each member is there, and has one spelling. */
static int value_parse(struct cell_call *call, const struct schema_message *type,
		       const struct stream_record *record, json_t **ret_json)
{
	struct cell_bytes bytes = { .at = record->value ?: (const uint8_t *)"",
				    .len = record->n_value };
	struct cell_error *err = cell_error_slot(call);
	json_auto_t *json = NULL;
	int r = 0;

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
	if (r < 0)
		return r;
	return json_from_bytes(type, bytes.at, bytes.len,
			       CELL_JSON_DEFAULTS | CELL_JSON_PROTO_NAMES, type->short_name,
			       ret_json, err);
}

static int record_encode(struct cell_call *call, const struct format *format,
			 struct stream_record *record)
{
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
	return header_set(call, record, FORMAT, FORMAT_AVRO);
}

/* A record that does not fit is refused alone. */
static int encoded_append(struct cell_call *call, struct broker_link *link,
			  const struct format *format, const struct broker_batch *batch,
			  struct broker_receipt *receipts)
{
	struct broker_receipt *sent =
		cell_arena_calloc(cell_arena(call), batch->n_records, sizeof *sent);
	struct broker_batch encoded = { .topic = batch->topic };
	int err;

	if (!sent)
		return no_memory(cell_error_slot(call), "receipts");
	for (size_t i = 0; i < batch->n_records; i++) {
		struct stream_record record = batch->records[i];

		err = record_encode(call, format, &record)
			      ?: cell_append(call, encoded.n_records, encoded.records,
					     record);
		if (!err)
			continue;
		receipts[i].refusal =
			cell_arena_strdup(cell_arena(call), cell_error(call)->text);
		if (err == -ENOMEM || !receipts[i].refusal)
			return no_memory(cell_error_slot(call), "a record");
	}
	err = broker_check(call, link->broker) ?: kafka_append(call, link, &encoded, sent);
	for (size_t i = 0; i < batch->n_records; i++)
		if (!receipts[i].refusal)
			receipts[i] = *sent++;
	return err;
}

int avro_topic_append(struct cell_call *call, struct broker_link *link,
		      const struct broker_batch *batch, struct broker_receipt *receipts)
{
	struct settings settings = { 0 };
	struct format format = { 0 };
	struct schema *types = NULL;
	json_auto_t *own = NULL;
	int err = avro_conf_read(call, &settings);
	const bool is_adopted =
		strings_have(settings.adopted, settings.n_adopted, batch->topic);

	if (err)
		return err;
	if (!is_adopted && !strings_have(settings.topics, settings.n_topics, batch->topic))
		return kafka_append(call, link, batch, receipts);
	if (batch->n_schema)
		err = schema_parse(&types, batch->schema, batch->n_schema, NULL, 0,
				   cell_error_slot(call));
	if (types)
		format.type = schema_message(types, batch->type);
	if (format.type && !is_adopted)
		err = codec_derive_schema(format.type, &own, cell_error_slot(call));
	if (!err)
		err = registry_choose(call, &settings.registry, batch->topic, own,
				      &format.schema);
	if (err)
		err = cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "subject %s-value",
				batch->topic);
	else
		err = encoded_append(call, link, &format, batch, receipts);
	schema_release(types);
	return err;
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
