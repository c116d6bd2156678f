/*
 * The schemas of this program's own messages. A message of a .proto file points to that
 * file's FileDescriptorSet. A message of attributes describes only itself, so its set is made
 * here.
 */
#include <cell/codec.h>
#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/json/json.h>
#include <cell/internal/memory.h>
#include <cell/linked.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* Messages and enums that one message may lead to. */
#define PARTS_MAX 1024
/* Bytes of a tag and a length. */
#define HEAD_MAX 11

/* A cell_time is a Timestamp, but has no description. This is the file of one. */
#define TIME_FILE_NAME "google/protobuf/timestamp.proto"
static const char time_file[] = "\012\037" TIME_FILE_NAME "\022\017google.protobuf"
				"\042\053\012\011Timestamp"
				"\022\017\012\007seconds\030\001\040\001\050\003"
				"\022\015\012\005nanos\030\002\040\001\050\005"
				"\142\006proto3";

/* ---- a set for a message of attributes ---- */

struct parts {
	struct part {
		uint32_t field; /* of the file; 0: a whole set, of another cell's message */
		const char *name;
		const uint8_t *bytes;
		size_t len;
		const struct cell_message_schema *schema; /* of a message */
	} items[PARTS_MAX];
	size_t n;
	size_t size_bytes; /* of all, as fields */
};

static int undescribed(const struct cell_message_type *type, struct cell_error *err)
{
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "%s: its generated code has no description; generate it again",
			 type->name);
}

static int part_add(struct parts *parts, struct part part, struct cell_error *err)
{
	for (size_t i = 0; i < parts->n; i++)
		if (strcmp(parts->items[i].name, part.name) == 0)
			return 0;
	if (parts->n == PARTS_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "%s: uses more than %d types",
				 parts->items[0].name, PARTS_MAX);
	parts->items[parts->n++] = part;
	parts->size_bytes += HEAD_MAX + part.len;
	return 0;
}

static int message_add(struct parts *parts, const struct cell_message_type *type,
		       struct cell_error *err)
{
	const struct cell_message_schema *own = type->schema;

	if (strcmp(type->name, "google.protobuf.Timestamp") == 0)
		return 0;
	if (!own)
		return undescribed(type, err);
	if (!own->n_docs)
		return part_add(parts,
				(struct part){ .name = type->name,
					       .bytes = own->descriptor,
					       .len = own->descriptor_len },
				err);
	return part_add(parts,
			(struct part){ DESCRIPTOR_FILE_MESSAGE, type->name, own->descriptor,
				       own->descriptor_len, own },
			err);
}

/* Each message adds what it uses when its turn comes, so one that contains itself ends. */
static int parts_collect(struct parts *parts, const struct cell_message_type *type,
			 struct cell_error *err)
{
	int r = message_add(parts, type, err);

	for (size_t i = 0; r == 0 && i < parts->n; i++) {
		const struct cell_message_schema *own = parts->items[i].schema;

		for (size_t k = 0; r == 0 && own && k < own->n_messages; k++)
			r = message_add(parts, own->messages[k], err);
		for (size_t k = 0; r == 0 && own && k < own->n_enums; k++) {
			const struct cell_enum_schema *used = own->enums[k];

			r = part_add(parts,
				     (struct part){ DESCRIPTOR_FILE_ENUM, used->name,
						    used->descriptor, used->descriptor_len,
						    NULL },
				     err);
		}
	}
	return r;
}

static uint8_t *field_put(uint8_t *out, uint32_t field, const void *bytes, size_t len)
{
	return cell_encode_bytes(cell_encode_varint(out, field << 3 | 2), bytes, len);
}

/* One file without a package, so that the names of the descriptions are full ones. */
static int parts_parse(const struct parts *parts, struct schema **ret_schema,
		       struct cell_error *err)
{
	static const char name[] = "attributes.proto", syntax[] = "proto3";
	size_t room = parts->size_bytes + sizeof name + sizeof syntax + 2 * sizeof time_file +
		      5 * (size_t)HEAD_MAX;
	uint8_t *file = malloc(2 * room), *set, *end, *set_end;
	int r;

	if (!file)
		return no_memory(err, "a schema");
	set = file + room;
	end = field_put(file, DESCRIPTOR_NAME, name, strlen(name));
	end = field_put(end, DESCRIPTOR_FILE_SYNTAX, syntax, strlen(syntax));
	end = field_put(end, DESCRIPTOR_FILE_DEPENDENCY, TIME_FILE_NAME,
			strlen(TIME_FILE_NAME));
	set_end = field_put(set, DESCRIPTOR_SET_FILE, time_file, sizeof time_file - 1);
	for (const struct part *it = parts->items; it < parts->items + parts->n; it++) {
		if (it->field)
			end = field_put(end, it->field, it->bytes, it->len);
		else
			set_end = mempcpy(set_end, it->bytes, it->len);
	}
	set_end = field_put(set_end, DESCRIPTOR_SET_FILE, file, (size_t)(end - file));
	r = schema_parse(ret_schema, set, (size_t)(set_end - set), NULL, 0, err);
	free(file);
	return r;
}

/* A message of attributes has its marks apart from its description. */
static void secrets_mark(const struct schema *schema)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++) {
		const struct cell_linked_mark *mark = (const void *)*at;
		const struct schema_message *message;
		const uint8_t *option;

		if ((*at)->kind != CELL_LINKED_MARK)
			continue;
		option = (const uint8_t *)mark->option;
		if (cell_decode_varint(option, option + mark->option_len).value >> 3 !=
		    MARK_SECRET)
			continue;
		message = schema_message(schema, mark->name);
		for (size_t i = 0; message && i < message->n_fields; i++)
			if (strcmp(message->fields[i].name, mark->field) == 0)
				message->fields[i].is_secret = true;
	}
}

static int attributes_parse(const struct cell_message_type *type, struct schema **ret_schema,
			    struct cell_error *err)
{
	struct parts *parts = calloc(1, sizeof *parts);
	int r;

	if (!parts)
		return no_memory(err, "a schema");
	r = parts_collect(parts, type, err);
	if (r == 0)
		r = parts_parse(parts, ret_schema, err);
	if (r == 0)
		secrets_mark(*ret_schema);
	free(parts);
	return r;
}

/* ---- each is parsed once ---- */

struct kept {
	struct kept *next;
	const uint8_t *descriptor;
	struct schema *schema;
};

/* The schema of a set, or of the message of ATTRIBUTES whose DESCRIPTOR it is. */
static int schema_keep(const uint8_t *descriptor, size_t len,
		       const struct cell_message_type *attributes,
		       const struct schema **ret_schema, struct cell_error *err)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static struct kept *all;
	struct kept *it;
	int r = 0;

	(void)pthread_mutex_lock(&lock);
	for (it = all; it && it->descriptor != descriptor;)
		it = it->next;
	if (!it && (it = calloc(1, sizeof *it))) {
		r = attributes ? attributes_parse(attributes, &it->schema, err)
			       : schema_parse(&it->schema, descriptor, len, NULL, 0, err);
		it->descriptor = descriptor;
		it->next = all;
		if (r == 0)
			all = it;
		else
			free(it);
	}
	(void)pthread_mutex_unlock(&lock);
	if (r != 0)
		return r;
	if (!it)
		return no_memory(err, "a schema");
	*ret_schema = it->schema;
	return 0;
}

int json_schema_of(const uint8_t *set, size_t len, const struct schema **ret_schema,
		   struct cell_error *err)
{
	return schema_keep(set, len, NULL, ret_schema, err);
}

int json_type_of(const struct cell_message_type *type, const struct schema_message **ret_type,
		 struct cell_error *err)
{
	const struct cell_message_schema *own = type->schema;
	const struct schema *schema = NULL;
	int r;

	if (!own)
		return undescribed(type, err);
	r = schema_keep(own->descriptor, own->descriptor_len, own->n_docs ? type : NULL,
			&schema, err);
	if (r != 0)
		return r;
	*ret_type = schema_message(schema, type->name);
	return *ret_type ? 0 : undescribed(type, err);
}

int json_from_struct(const struct cell_message_type *type, const void *message,
		     unsigned flags, json_t **ret_value, struct cell_error *err)
{
	const struct schema_message *described = NULL;
	size_t bound = type->bound(message);
	uint8_t *bytes;
	int r = json_type_of(type, &described, err);

	if (r != 0)
		return r;
	if (bound == SIZE_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: it is too large, or nests too deep", type->name);
	bytes = malloc(bound + 1);
	if (!bytes)
		return no_memory(err, "a message of %zu bytes", bound);
	r = json_from_bytes(described, bytes, (size_t)(type->encode(message, bytes) - bytes),
			    flags, "writing JSON", ret_value, err);
	free(bytes);
	return r;
}
