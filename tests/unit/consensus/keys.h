/* A key-value store in a temporary folder, and ways to give it entries. */
#pragma once

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cell/cell.h>

#include "consensus/kv/kv.h"

#include "scratch.h"

struct keys {
	char dir[64];
	struct kv_options options;
	struct kv *kv;
	uint64_t index, term, clock_ms;
	struct cell_arena arena; /* of the last answer */
	struct kv_answer answer;
	struct cell_error err;
};

#define ck_ok(expression, keys)                                                              \
	ck_assert_msg((expression) == 0, "%s: %s", #expression, (keys)->err.text)

static inline void keys_open(struct keys *keys)
{
	ck_ok(kv_open(&keys->kv, keys->dir, &keys->options, &keys->err), keys);
	keys->index = kv_applied(keys->kv);
}

static inline void keys_init(struct keys *keys)
{
	*keys = (struct keys){ .term = 1, .clock_ms = 1000000 };
	strcpy(keys->dir, "/tmp/kv.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(keys->dir));
	cell_arena_init(&keys->arena, 0);
	keys_open(keys);
}

static inline void keys_deinit(struct keys *keys)
{
	kv_close(keys->kv);
	cell_arena_deinit(&keys->arena);
	scratch_remove(keys->dir);
}

static inline void keys_reopen(struct keys *keys)
{
	kv_close(keys->kv);
	keys->kv = NULL;
	keys_open(keys);
}

/* Apply DATA as the next entry. */
static inline int keys_apply(struct keys *keys, const void *data, size_t len)
{
	return kv_apply(keys->kv, ++keys->index, keys->term, data, len, &keys->arena,
			&keys->answer, &keys->err);
}

/* Encode and apply COMMAND. Returns the error of kv_encode(), or the answer's code. */
static inline int keys_run(struct keys *keys, struct kv_command command)
{
	struct cell_bytes data;
	int r;

	cell_arena_reset(&keys->arena);
	command.clock_ms = ++keys->clock_ms;
	r = kv_encode(keys->kv, &command, &keys->arena, &data, &keys->err);
	if (r < 0)
		return r;
	ck_ok(keys_apply(keys, data.at, data.len), keys);
	if (keys->answer.code)
		keys->err = keys->answer.err;
	return keys->answer.code;
}

#define TEXT(field, text) .n_##field = strlen(text), .field = (const uint8_t *)(text)

static inline int keys_operate(struct keys *keys, const struct kv_operation *operation)
{
	struct kv_transaction in = { .n_then = 1, .then = operation };

	return keys_run(keys, (struct kv_command){ .kind = KV_COMMIT, .commit = &in });
}

static inline void keys_put(struct keys *keys, const char *key, const char *value)
{
	struct kv_operation put = { .action = KV_ACTION_PUT,
				    TEXT(key, key),
				    TEXT(value, value) };

	ck_ok(keys_operate(keys, &put), keys);
}

/* The pair of KEY, or NULL. */
static inline const struct kv_pair *keys_get(struct keys *keys, const char *key)
{
	struct kv_range_request in = { TEXT(key, key) };
	struct kv_range_reply reply;

	ck_ok(kv_range(keys->kv, &in, &keys->arena, &reply, &keys->err), keys);
	ck_assert_uint_le(reply.n_pairs, 1);
	return reply.n_pairs ? &reply.pairs[0] : NULL;
}

static inline bool keys_has(struct keys *keys, const char *key, const char *value)
{
	const struct kv_pair *pair = keys_get(keys, key);

	return pair && pair->n_value == strlen(value) &&
	       memcmp(pair->value, value, pair->n_value) == 0;
}

/* Put LEN bytes under the key "kN". */
static inline int keys_fill(struct keys *keys, unsigned n, size_t len, uint64_t lease)
{
	static uint8_t value[1 << 20];
	char key[16];

	snprintf(key, sizeof key, "k%u", n);
	return keys_operate(keys, &(struct kv_operation){ .action = KV_ACTION_PUT,
							  TEXT(key, key),
							  .n_value = len,
							  .value = value,
							  .lease = lease });
}

static inline void keys_delete(struct keys *keys, const char *prefix)
{
	struct kv_operation operation = { .action = KV_ACTION_DELETE,
					  TEXT(key, prefix),
					  .prefix = true };

	ck_ok(keys_operate(keys, &operation), keys);
}

static inline struct kv_stat keys_stat(struct keys *keys)
{
	struct kv_stat stat;

	kv_get_stat(keys->kv, &stat);
	return stat;
}

static inline struct kv_snapshot *keys_snapshot(struct keys *keys)
{
	struct kv_snapshot *snapshot;
	uint64_t index, term;

	ck_ok(kv_snapshot_begin(keys->kv, &snapshot, &index, &term, &keys->err), keys);
	return snapshot;
}

/* Replace the store by SNAPSHOT, which ends. */
static inline int keys_install(struct keys *keys, struct kv_snapshot *snapshot)
{
	struct kv_install *install = NULL;
	const void *data;
	size_t len = 1;
	int r = kv_install_begin(keys->kv, &install, &keys->err);

	while (r == 0 && len) {
		ck_ok(kv_snapshot_read(snapshot, 50000, &data, &len, &keys->err), keys);
		r = kv_install_write(install, data, len, &keys->err);
	}
	if (r == 0)
		r = kv_install_finish(install, &keys->err);
	else
		kv_install_abort(install);
	kv_snapshot_end(snapshot);
	keys->index = kv_applied(keys->kv);
	return r;
}
