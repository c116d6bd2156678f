/*
 * An entry is one byte of kind, 8 bytes of the leader's clock, then the client's request in
 * protobuf. KV_EXPIRE has two numbers instead: the lease, and the index of its grant.
 */
#include <cell/bytes.h>
#include <cell/internal/memory.h>

#include <cell/cell.h>

#include "inside.h"

#define HEAD_BYTES 9

/* ---- Limits ---- */

static int check_comparison(const struct kv_comparison *comparison, struct cell_error *err)
{
	struct kv_span span;

	if ((unsigned)comparison->field > KV_FIELD_LEASE)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "there is no field %d",
				 (int)comparison->field);
	if ((unsigned)comparison->relation > KV_RELATION_GREATER)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "there is no relation %d",
				 (int)comparison->relation);
	if (comparison->n_value > KV_VALUE_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a value of %zu bytes; it has at most %zu",
				 comparison->n_value, KV_VALUE_MAX);
	return kv_span_check(comparison->key, comparison->n_key, NULL, 0, false, &span, err);
}

static int check_operation(const struct kv_operation *operation, struct cell_error *err)
{
	struct kv_span span;

	if ((unsigned)operation->action > KV_ACTION_DELETE)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "there is no action %d",
				 (int)operation->action);
	if (operation->action == KV_ACTION_PUT && (operation->n_end || operation->prefix))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a put has one key, no range");
	if (operation->n_value > KV_VALUE_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a value of %zu bytes; it has at most %zu",
				 operation->n_value, KV_VALUE_MAX);
	return kv_span_check(operation->key, operation->n_key, operation->end,
			     operation->n_end, operation->prefix, &span, err);
}

static int check_operations(const struct kv_operation *operations, size_t n,
			    const char *where, size_t *bytes, struct cell_error *err)
{
	for (size_t i = 0; i < n; i++) {
		int r = check_operation(&operations[i], err);

		if (r < 0)
			return cell_wrap(err, r, "%s[%zu]", where, i);
		*bytes += operations[i].n_key + operations[i].n_end + operations[i].n_value;
	}
	return 0;
}

int kv_transaction_check(const struct kv_transaction *in, size_t *ret_bytes,
			 struct cell_error *err)
{
	size_t bytes = 0;
	int r = 0;

	if (in->n_request && in->n_request != KV_REQUEST_BYTES)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a request id of %zu bytes; it has %d, or none",
				 in->n_request, KV_REQUEST_BYTES);
	/* Each count by itself first: their sum could overflow. */
	if (in->n_comparisons > KV_STEPS_MAX || in->n_then > KV_STEPS_MAX ||
	    in->n_otherwise > KV_STEPS_MAX ||
	    in->n_comparisons + in->n_then + in->n_otherwise > KV_STEPS_MAX)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"%zu comparisons and operations; a transaction has at most %d",
			in->n_comparisons + in->n_then + in->n_otherwise, KV_STEPS_MAX);
	for (size_t i = 0; r == 0 && i < in->n_comparisons; i++) {
		r = check_comparison(&in->comparisons[i], err);
		if (r < 0)
			return cell_wrap(err, r, "comparisons[%zu]", i);
		bytes += in->comparisons[i].n_key + in->comparisons[i].n_value;
	}
	r = check_operations(in->then, in->n_then, "then", &bytes, err);
	if (r == 0)
		r = check_operations(in->otherwise, in->n_otherwise, "otherwise", &bytes,
				     err);
	if (r == 0 && bytes > KV_TRANSACTION_MAX)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"keys and values of %zu bytes; a transaction has at most %zu", bytes,
			KV_TRANSACTION_MAX);
	*ret_bytes = bytes;
	return r;
}

int kv_grant_check(const struct kv_grant_request *in, struct cell_error *err)
{
	if (!in->lease)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the id of a lease cannot be 0");
	if (in->ttl_ms < KV_TTL_MIN_MS || in->ttl_ms > KV_TTL_MAX_MS)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a lease of %" PRIu64 " ms; it has %d to %" PRIu64,
				 in->ttl_ms, KV_TTL_MIN_MS, KV_TTL_MAX_MS);
	return 0;
}

/* ---- Writing ---- */

static int write_message(const struct kv_command *command,
			 const struct cell_message_type *type, const void *message,
			 struct cell_arena *arena, struct cell_bytes *ret_data,
			 struct cell_error *err)
{
	size_t bound = type->bound(message);
	uint8_t *data = bound < SIZE_MAX - HEAD_BYTES
				? cell_arena_alloc(arena, HEAD_BYTES + bound)
				: NULL;

	if (!data)
		return no_memory(err, "an entry");
	data[0] = (uint8_t)command->kind;
	cell_store_u64(data + 1, command->clock_ms);
	ret_data->at = data;
	ret_data->len = (size_t)(type->encode(message, data + HEAD_BYTES) - data);
	return 0;
}

static int write_expire(struct kv *kv, const struct kv_command *command,
			struct cell_arena *arena, struct cell_bytes *ret_data,
			struct cell_error *err)
{
	uint8_t *data = cell_arena_alloc(arena, HEAD_BYTES + 16);
	struct lease_timer *timer = lease_find(&kv->leases, command->revoke->lease);

	if (!data)
		return no_memory(err, "an entry");
	data[0] = KV_EXPIRE;
	cell_store_u64(data + 1, command->clock_ms);
	cell_store_u64(data + HEAD_BYTES, command->revoke->lease);
	cell_store_u64(data + HEAD_BYTES + 8, timer ? timer->granted : 0);
	*ret_data = (struct cell_bytes){ HEAD_BYTES + 16, data };
	return 0;
}

bool kv_transaction_has(const struct kv_transaction *in, enum kv_action action)
{
	for (size_t i = 0; i < in->n_then; i++)
		if (in->then[i].action == action)
			return true;
	for (size_t i = 0; i < in->n_otherwise; i++)
		if (in->otherwise[i].action == action)
			return true;
	return false;
}

static int encode_commit(struct kv *kv, const struct kv_command *command,
			 struct cell_arena *arena, struct cell_bytes *ret_data,
			 struct cell_error *err)
{
	const struct kv_transaction *in = command->commit;
	size_t bytes;
	int r = kv_transaction_check(in, &bytes, err);

	if (r == 0 && kv_transaction_has(in, KV_ACTION_PUT))
		r = kv_room_check(kv, kv->state.present.sum.bytes, err);
	return r < 0 ? r
		     : write_message(command, &kv_transaction_type, in, arena, ret_data, err);
}

static int encode_grant(struct kv *kv, const struct kv_command *command,
			struct cell_arena *arena, struct cell_bytes *ret_data,
			struct cell_error *err)
{
	int r = kv_grant_check(command->grant, err);

	if (r == 0)
		r = kv_room_check(kv, kv->state.present.sum.bytes, err);
	return r < 0 ? r
		     : write_message(command, &kv_grant_request_type, command->grant, arena,
				     ret_data, err);
}

int kv_encode(struct kv *kv, const struct kv_command *command, struct cell_arena *arena,
	      struct cell_bytes *ret_data, struct cell_error *err)
{
	int r;

	switch (command->kind) {
	case KV_COMMIT: return encode_commit(kv, command, arena, ret_data, err);
	case KV_GRANT: return encode_grant(kv, command, arena, ret_data, err);
	case KV_REVOKE:
		return write_message(command, &kv_lease_request_type, command->revoke, arena,
				     ret_data, err);
	case KV_EXPIRE: return write_expire(kv, command, arena, ret_data, err);
	case KV_COMPACT:
		return write_message(command, &kv_compact_request_type, command->compact,
				     arena, ret_data, err);
	case KV_REPLACE:
		r = kv_restore_check(kv, command->replace, err);
		return r < 0 ? r
			     : write_message(command, &kv_piece_type, command->replace, arena,
					     ret_data, err);
	}
	return cell_fail(err, CELL_INVALID_ARGUMENT, "there is no command %d",
			 (int)command->kind);
}

/* ---- Reading ---- */

static int parse_message(const struct cell_message_type *type, void *message,
			 const struct cell_reader *reader, struct cell_arena *arena,
			 struct cell_error *err)
{
	return type->decode(message, reader->at, (size_t)(reader->end - reader->at),
			    CELL_DECODE_BYTES_STAY, arena, err);
}

static int parse_body(struct cell_reader *reader, struct cell_arena *arena,
		      struct kv_entry *entry, struct cell_error *err)
{
	struct kv_lease_request revoke;
	size_t bytes;
	int r;

	switch (entry->kind) {
	case KV_COMMIT:
		r = parse_message(&kv_transaction_type, &entry->commit, reader, arena, err);
		return r < 0 ? r : kv_transaction_check(&entry->commit, &bytes, err);
	case KV_GRANT:
		r = parse_message(&kv_grant_request_type, &entry->grant, reader, arena, err);
		return r < 0 ? r : kv_grant_check(&entry->grant, err);
	case KV_REVOKE:
		r = parse_message(&kv_lease_request_type, &revoke, reader, arena, err);
		entry->end.lease = r < 0 ? 0 : revoke.lease;
		return r;
	case KV_EXPIRE:
		entry->end.lease = cell_read_u64(reader);
		entry->end.granted = cell_read_u64(reader);
		return cell_reader_is_done(reader)
			       ? 0
			       : cell_fail(err, CELL_DATA_LOSS, "it has the wrong size");
	case KV_COMPACT:
		return parse_message(&kv_compact_request_type, &entry->compact, reader, arena,
				     err);
	case KV_REPLACE:
		return parse_message(&kv_piece_type, &entry->replace, reader, arena, err);
	}
	return cell_fail(err, CELL_DATA_LOSS, "there is no command %d", (int)entry->kind);
}

int kv_entry_parse(const void *data, size_t len, struct cell_arena *arena,
		   struct kv_entry *ret_entry, struct cell_error *err)
{
	struct cell_reader reader = cell_reader(data, len);
	struct cell_error why;
	int r;

	ret_entry->kind = cell_read_u8(&reader);
	ret_entry->clock_ms = cell_read_u64(&reader);
	if (reader.failed)
		return cell_fail(err, CELL_DATA_LOSS, "an entry of %zu bytes", len);
	r = parse_body(&reader, arena, ret_entry, &why);
	if (r == -ENOMEM && err)
		*err = why;
	return r == 0 || r == -ENOMEM
		       ? r
		       : cell_fail(err, CELL_DATA_LOSS, "the entry is damaged: %s", why.text);
}
