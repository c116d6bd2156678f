#include "secrets.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <string.h>

#include <secret.cell.h>

#define WATCH_AGAIN_MS 5000

struct watch {
	const char *word, *value;
};

int secret_entry_get(struct cell_call *call, const char *word, char **ret_entry)
{
	const struct secret_name name = { .name = secret_of_word(word) };
	struct secret_value got;
	int err = secret_get(cell_to(call, "secret", 0), &name, &got);

	if (err)
		return err;
	if (memchr(got.value, '\0', got.n_value))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "secret-env: the secret %s has a zero byte, which no "
				   "variable can hold; store it as base64",
				   name.name);
	*ret_entry = cell_arena_printf(cell_arena(call), "%.*s%.*s", (int)(name.name - word),
				       word, (int)got.n_value, (const char *)got.value);
	return *ret_entry ? 0 : no_memory(cell_error_slot(call), "a secret");
}

/* Returns 0 once the value is another, or why the watch has ended. */
static int change_await(struct cell_call *call, const struct watch *watch)
{
	const struct secret_name name = { .name = secret_of_word(watch->word) };
	struct secret_watch_cursor cursor = secret_watch(cell_to(call, "secret", 0), &name);
	const struct secret_value *now;

	while ((now = secret_watch_next(&cursor))) {
		if (now->n_value == strlen(watch->value) &&
		    memcmp(now->value, watch->value, now->n_value) == 0)
			continue;
		(void)secret_watch_end(&cursor);
		return 0;
	}
	return secret_watch_end(&cursor) ?: CELL_UNAVAILABLE;
}

/* `cell health` names this instance while the call lasts. */
static void value_hold(struct cell_call *call, const struct watch *watch)
{
	const struct secret_kept held = { .name = secret_of_word(watch->word),
					  .n_value = strlen(watch->value),
					  .value = (const uint8_t *)watch->value };
	struct secret_hold_cursor cursor = secret_hold(cell_to(call, "secret", 0), &held);

	while (secret_hold_next(&cursor))
		continue;
	(void)secret_hold_end(&cursor);
}

static void watch_run(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct watch *watch = userdata;
	int err;

	for (;;) {
		err = change_await(call, watch);
		if (err == 0 || err == CELL_NOT_FOUND || err == CELL_PERMISSION_DENIED)
			break;
		cell_rewind(call, mark);
		if (cell_sleep_ms(call, WATCH_AGAIN_MS) < 0)
			return;
	}
	cell_log(CELL_LOG_WARN, "launcher", err ? "secret_withdrawn" : "secret_changed",
		 "name=%s reason=\"the program keeps the old value until it starts again\"",
		 secret_of_word(watch->word));
	do {
		value_hold(call, watch);
		cell_rewind(call, mark);
	} while (cell_sleep_ms(call, WATCH_AGAIN_MS) == 0);
}

int secret_entry_watch(struct cell_call *call, const char *word, const char *entry)
{
	struct watch *watch = cell_arena_alloc(cell_arena(call), sizeof *watch);

	if (!watch)
		return no_memory(cell_error_slot(call), "a secret");
	*watch = (struct watch){ .word = word, .value = strchr(entry, '=') + 1 };
	return cell_spawn_task(call, watch_run, watch);
}
