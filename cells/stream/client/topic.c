/* What the code of stream::topic and stream::publish calls. See stream-macros(7). */
#include "topic.h"

#include "marks.h"
#include "stream.cell.h"
#include "table.cell.h"

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/context.h>
#include <cell/extend.h>
#include <cell/facts.h>
#include <cell/linked.h>
#include <cell/origin.h>
#include <cell/outbox.h>
#include <cell/personal_message.h>
#include <cell/test_node.h>
#include <google/protobuf/timestamp.cell.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

/* As the cell has them. A transaction must hear of them before its commit. */
#define VALUE_MAX ((size_t)1 << 20)
#define KEY_MAX   1024
#define USER_MAX  256

static int encode(struct cell_call *call, const struct cell_message_type *type,
		  const void *message, size_t *ret_len, const uint8_t **ret_bytes)
{
	const size_t bound = type->bound(message);
	struct cell_bytes value;
	uint8_t *bytes;
	int r;

	if (bound == SIZE_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "this %s cannot be encoded",
				   type->name);
	bytes = cell_arena_alloc(cell_arena(call), bound + 1);
	if (!bytes)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
				      "no memory for a %s", type->name);
	value.at = bytes;
	value.len = (size_t)(type->encode(message, bytes) - bytes);
	r = cell_personal_seal_typed(call, type, CELL_PERSONAL_SEAL, &value);
	if (r < 0)
		return r;
	*ret_len = value.len;
	*ret_bytes = value.at;
	return 0;
}

/* ---- declaring ---- */

/* Returns 1 if PARTS have it already. Each message has its own copy of an enum. */
static int part_add(struct cell_call *call, size_t *n, const struct cell_bytes **parts,
		    const uint8_t *at, size_t len)
{
	for (size_t i = 0; i < *n; i++)
		if ((*parts)[i].len == len && memcmp((*parts)[i].at, at, len) == 0)
			return 1;
	return cell_append(call, *n, *parts, (struct cell_bytes){ .len = len, .at = at });
}

/* The FileDescriptorSets that a message needs beside its own file. */
struct imports {
	const struct cell_bytes *sets;
	size_t n;
};

/*
 * A message of attributes describes only itself. One of another cell brings a whole set, and
 * a cell_time needs that of Timestamp.
 */
static int parts_collect(struct cell_call *call, struct stream_schema_file *file,
			 const struct cell_message_schema *own, struct imports *imports)
{
	int r;

	if (!own)
		own = protobuf_timestamp_type.schema;
	if (!own->n_docs) {
		r = part_add(call, &imports->n, &imports->sets, own->descriptor,
			     own->descriptor_len);
		return r < 0 ? r : 0;
	}
	r = part_add(call, &file->n_messages, &file->messages, own->descriptor,
		     own->descriptor_len);
	for (size_t i = 0; r == 0 && i < own->n_messages; i++)
		r = parts_collect(call, file, own->messages[i]->schema, imports);
	for (size_t i = 0; r >= 0 && i < own->n_enums; i++)
		r = part_add(call, &file->n_enums, &file->enums, own->enums[i]->descriptor,
			     own->enums[i]->descriptor_len);
	return r < 0 ? r : 0;
}

static int file_describe(struct cell_call *call, struct stream_schema_file *file,
			 const struct cell_message_schema *own, struct imports *imports)
{
	int r = parts_collect(call, file, own, imports);
	struct cell_bytes *messages = (struct cell_bytes *)(uintptr_t)file->messages;

	for (size_t i = 0; r == 0 && i < file->n_messages; i++)
		r = cell_topic_mark_secrets(&messages[i], cell_arena(call));
	return r;
}

/* Two encoded sets, one behind the other, are one set. */
int cell_topic_schema(struct cell_call *call, const struct cell_message_type *type,
		      size_t *ret_len, const uint8_t **ret_set)
{
	struct stream_schema_file file = { .name = "attributes.proto", .syntax = "proto3" };
	const struct stream_schema schema = { .n_files = 1, .files = &file };
	struct imports imports = { 0 };
	int r = file_describe(call, &file, type->schema, &imports);
	size_t room = stream_schema_type.bound(&schema);
	uint8_t *bytes = NULL, *end;

	for (size_t i = 0; i < imports.n; i++)
		room += imports.sets[i].len;
	if (r >= 0)
		bytes = cell_arena_alloc(cell_arena(call), room);
	if (!bytes)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
				      "no memory for a schema");
	end = bytes;
	for (size_t i = 0; i < imports.n; i++)
		end = mempcpy(end, imports.sets[i].at, imports.sets[i].len);
	*ret_set = bytes;
	*ret_len = (size_t)(stream_schema_type.encode(&schema, end) - bytes);
	return 0;
}

static bool is_replicated_table(struct cell_call *call, const struct cell_linked *record)
{
	const struct cell_provision *provision = (const void *)record;
	struct table_table table;

	if (record->kind != CELL_LINKED_PROVISION || strcmp(provision->cell, "celldb") != 0)
		return false;
	if (table_table_type.decode(&table, provision->body, provision->body_len, 0,
				    cell_arena(call), &(struct cell_error){ 0 }) < 0)
		return false;
	return strncmp(table.schema, "replicate=", strlen("replicate=")) == 0;
}

static bool has_replicated_table(struct cell_call *call)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++)
		if (is_replicated_table(call, *at))
			return true;
	return false;
}

/* Only the program knows the numbers of its fields. */
static int declare(struct cell_call *call, const char *declared, size_t len,
		   const struct cell_message_type *type)
{
	struct stream_topic topic;
	int r = stream_topic_type.decode(&topic, (const uint8_t *)declared, len, 0,
					 cell_arena(call), cell_error_slot(call));

	if (r < 0)
		return r;
	topic.type = type->name;
	r = cell_topic_schema(call, type, &topic.n_schema, &topic.schema);
	if (r < 0)
		return r;
	topic.prefers_raft = has_replicated_table(call);
	return stream_declare(cell_to_default(call), &topic);
}

int cell_topic_prefer_raft(struct cell_call *call, const char *topic)
{
	return stream_declare(cell_to_default(call),
			      &(struct stream_topic){ .name = topic, .prefers_raft = true });
}

/* ---- publishing ---- */

/* A test runs the subscribers of its service itself, and may be any user on its node. */
static bool is_delivery(struct cell_call *call)
{
	if (strcmp(cell_call_peer(call)->cell, "stream") == 0)
		return !cell_caller_is_namesake(call);
	return cell_node_need_test(call) == 0;
}

/* A subscriber passes on the user of its message. Other callers could claim any. */
static const char *user_of(struct cell_call *call)
{
	const char *user = auth_user(call);

	if (!user && cell_call_value(call, "cell-user") && is_delivery(call))
		user = cell_call_value(call, "cell-user");
	return user && strlen(user) <= USER_MAX ? user : "";
}

/* The time comes first, so that the ids of a log lie close together. */
static int id_make(struct cell_call *call, char out[static 32])
{
	uint64_t random;

	if (getrandom(&random, sizeof random, 0) != sizeof random)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_INTERNAL,
				      "no random numbers");
	(void)snprintf(out, 32, "%014" PRIx64 "%016" PRIx64,
		       (uint64_t)cell_time_now() & 0xffffffffffffff, random);
	return 0;
}

int cell_topic_send(struct cell_call *call, const char *topic, const char *key,
		    const struct cell_message_type *type, const void *message)
{
	const uint8_t *trace = cell_call_trace(call);
	struct stream_message one = { .topic = topic,
				      .n_key = key ? strlen(key) : 0,
				      .key = (const uint8_t *)key,
				      .type = type->name,
				      .user = user_of(call),
				      .n_trace = trace ? 25 : 0,
				      .trace = trace };
	const struct stream_batch batch = { .n_messages = 1, .messages = &one };
	char id[32];
	int r = encode(call, type, message, &one.n_value, &one.value);

	if (r == 0 && (one.n_value > VALUE_MAX || one.n_key > KEY_MAX))
		r = cell_refuse(call, CELL_INVALID_ARGUMENT,
				"topic %s: a message has at most 1 MiB, and its key %d bytes",
				topic, KEY_MAX);
	if (r < 0)
		return r;
	call = cell_to_default(call);
	if (!cell_txn_depth(call))
		return stream_publish(call, &batch, &(struct stream_receipt){ 0 });
	one.id = id;
	r = id_make(call, id);
	if (r < 0)
		return r;
	return cell_after_commit_joined(call, &stream_ref, &stream_methods[0], &batch);
}

int cell_topic_publish(struct cell_call *call, const char *name, const char *declared,
		       size_t len, bool *is_declared, const struct cell_message_type *type,
		       const void *message, const char *key_format, ...)
{
	char key[KEY_MAX + 2];
	va_list arguments;
	int r = 0;

	if (!__atomic_load_n(is_declared, __ATOMIC_RELAXED))
		r = declare(call, declared, len, type);
	if (r < 0)
		return r;
	__atomic_store_n(is_declared, true, __ATOMIC_RELAXED);
	va_start(arguments, key_format);
	(void)vsnprintf(key, sizeof key, key_format, arguments);
	va_end(arguments);
	return cell_topic_send(call, name, key, type, message);
}
