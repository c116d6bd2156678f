/*
 * A process keeps each value that it has read, and a task watches for the next. So a read is
 * a copy, and it still works while the cell `secret` or Vault is away. While the task is
 * behind, a read asks that cell itself.
 */
#include "secret.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <stdlib.h>
#include <string.h>

#define PAUSE_FIRST_MS 50
#define PAUSE_MAX_MS   2000
/* A read that has a value to fall back on waits so long for a newer answer. */
#define ASK_MS 1000

struct held {
	struct held *next;
	uint8_t *value; /* NULL: ask again */
	size_t len;
	bool is_watched;
	struct cell_stream *news; /* of the watch, from its first value on */
	bool is_cut_off;          /* the last try to get a value failed */
	char name[];
};

static void held_forget(struct held *held)
{
	if (held->value)
		explicit_bzero(held->value, held->len);
	free(cell_steal(&held->value));
}

/* Tasks have ended by now. */
static void on_end(void *state)
{
	for (struct held *held = *(struct held **)state, *next; held; held = next) {
		next = held->next;
		held_forget(held);
		free(held);
	}
}

static const struct cell_slot slot = { sizeof(struct held *), .is_shared = true,
				       .on_end = on_end };

static void held_set(struct held *held, const struct secret_value *value)
{
	held_forget(held);
	held->len = value->n_value;
	held->value = malloc(held->len + 1);
	if (held->value)
		memcpy(held->value, value->value, held->len);
}

static struct held *held_get(struct cell_call *call, const char *name)
{
	struct held **at = cell_slot_get(call, &slot);
	size_t size = strlen(name) + 1;

	if (!at)
		return NULL;
	while (*at && strcmp((*at)->name, name) != 0)
		at = &(*at)->next;
	if (!*at && (*at = calloc(1, sizeof **at + size)))
		memcpy((*at)->name, name, size);
	return *at;
}

static bool is_refusal(int err)
{
	return err == CELL_NOT_FOUND || err == CELL_PERMISSION_DENIED;
}

static void watch(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct held *held = userdata;
	uint64_t pause_ms = PAUSE_FIRST_MS;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct secret_watch_cursor cursor =
			secret_watch(call, &(struct secret_name){ held->name });
		int err;

		for (const struct secret_value *value;
		     (value = secret_watch_next(&cursor));) {
			held_set(held, value);
			held->news = cursor.stream;
			pause_ms = PAUSE_FIRST_MS;
		}
		held->is_cut_off = !held->news;
		held->news = NULL;
		err = secret_watch_end(&cursor);
		if (is_refusal(err)) {
			held_forget(held);
			break;
		}
		cell_rewind(call, mark);
		(void)cell_sleep_ms(call, pause_ms);
		pause_ms = 2 * pause_ms < PAUSE_MAX_MS ? 2 * pause_ms : PAUSE_MAX_MS;
	}
	cell_idle_end(call);
	held->is_watched = false;
}

/* Without a watcher nothing is kept: the value could go stale. */
static int fetch(struct cell_call *call, struct held *held, struct secret_value *ret_value)
{
	int err = secret_get(cell_to_default(call), &(struct secret_name){ held->name },
			     ret_value);

	if (!err && !held->is_watched && cell_spawn_task(call, watch, held) == 0) {
		held->is_watched = true;
		held->is_cut_off = false;
		held_set(held, ret_value);
	}
	return err;
}

static bool is_behind(const struct held *held)
{
	return held->news ? cell_stream_is_readable(held->news) : !held->is_cut_off;
}

/* *RET_VALUE is good until the next wait. */
static int held_read(struct cell_call *call, struct held *held,
		     struct secret_value *ret_value)
{
	if (!held->value)
		return fetch(call, held, ret_value);
	if (is_behind(held)) {
		int err = fetch(cell_within_ms(call, ASK_MS), held, ret_value);

		if (is_refusal(err) && !held->news)
			held_forget(held);
		if (!err || is_refusal(err) || !held->value)
			return err;
		held->is_cut_off = true;
	}
	*ret_value = (struct secret_value){ .n_value = held->len, .value = held->value };
	return 0;
}

int cell_secret_bytes(struct cell_call *call, const char *name, struct cell_bytes *ret_bytes)
{
	struct held *held = held_get(call, name);
	struct secret_value value;
	uint8_t *copy;
	int err;

	if (!held)
		return cell_refuse(call, -ENOMEM, "no memory for a secret");
	err = held_read(call, held, &value);
	if (err)
		return err;
	copy = cell_arena_alloc(cell_arena(call), value.n_value + 1);
	if (!copy)
		return cell_refuse(call, -ENOMEM, "no memory for a secret");
	memcpy(copy, value.value, value.n_value);
	copy[value.n_value] = '\0';
	*ret_bytes = (struct cell_bytes){ .at = copy, .len = value.n_value };
	return 0;
}

int cell_secret_text(struct cell_call *call, const char *name, const char **ret_text)
{
	struct cell_bytes bytes = { 0 };
	int err = cell_secret_bytes(call, name, &bytes);

	if (err)
		return err;
	if (memchr(bytes.at, '\0', bytes.len))
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "secret %s is not text; read it as bytes", name);
	*ret_text = (const char *)bytes.at;
	return 0;
}
