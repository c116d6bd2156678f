/* A key-value store in a folder of its own, which entries are given to as a group does it. */
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cell/cell.h>

#include "consensus/kv/kv.h"

struct keys {
	char dir[64];
	struct kv_options options;
	struct kv *kv;
	uint64_t index, wall_ms;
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
	*keys = (struct keys){ .wall_ms = 1000000 };
	strcpy(keys->dir, "/tmp/kv.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(keys->dir));
	cell_arena_init(&keys->arena, 0);
	keys_open(keys);
}

static inline void keys_deinit(struct keys *keys)
{
	char command[128];

	kv_close(keys->kv);
	cell_arena_deinit(&keys->arena);
	snprintf(command, sizeof command, "rm -r '%s'", keys->dir);
	ck_assert_int_eq(system(command), 0);
}

static inline void keys_reopen(struct keys *keys)
{
	kv_close(keys->kv);
	keys->kv = NULL;
	keys_open(keys);
}

/* An entry of DATA, right behind the last. */
static inline int keys_apply(struct keys *keys, const void *data, size_t len)
{
	return kv_apply(keys->kv, ++keys->index, 1, data, len, &keys->arena, &keys->answer,
			&keys->err);
}

/* COMMAND, encoded and applied; what was refused on the way, or the answer's code. */
static inline int keys_run(struct keys *keys, struct kv_command command)
{
	struct cell_bytes data;
	int r;

	cell_arena_reset(&keys->arena);
	command.wall_ms = ++keys->wall_ms;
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
	struct kv_operation put = { .action = KV_ACTION_PUT, TEXT(key, key),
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
