/* cell consensus watch: every change once and in order, also across restarts of the cell. */
#include "cmd.h"

#include <inttypes.h>
#include <string.h>

#define RESUME_PAUSE_MS 200

struct watch {
	struct command *command;
	struct kv_watch_request request; /* AFTER: all changes up to there are printed */
	uint64_t left;                   /* events until --limit is reached */
	bool is_broken;                  /* the user knows that it waits for the cell */
};

static void event_print(struct command *command, const struct kv_event *event)
{
	const char *action = event->deleted ? "delete" : "put";
	json_t *json;

	if (!command->is_json) {
		printf("%" PRIu64 "\t%s\t", event->pair->modified, action);
		pair_print(command, event->pair, !event->deleted);
		return;
	}
	json = json_pack("{s:I, s:s}", "revision", (json_int_t)event->pair->modified,
			 "action", action);
	(void)json_object_update_new(json, pair_json(event->pair, !event->deleted));
	(void)out_json(stdout, json, false);
	json_decref(json);
}

static void changes_print(struct watch *watch, const struct kv_changes *changes)
{
	for (size_t i = 0; i < changes->n_events && watch->left; i++)
		if (changes->events[i].pair) {
			event_print(watch->command, &changes->events[i]);
			watch->left--;
		}
	/* A member that lags behind must not take the watch back. */
	if (changes->revision > watch->request.after)
		watch->request.after = changes->revision;
	watch->request.resumes = true;
	watch->is_broken = false;
	if (fflush(stdout) != 0)
		watch->left = 0; /* command_end() reports it */
}

static int stream_follow(struct watch *watch)
{
	struct cell_call *call = command_call(watch->command);
	struct cell_arena_mark mark = cell_mark(call);
	struct kv_key_value_watch_cursor cursor = kv_key_value_watch(call, &watch->request);
	const struct kv_changes *changes;
	int err;

	while (watch->left && (changes = kv_key_value_watch_next(&cursor)))
		changes_print(watch, changes);
	err = kv_key_value_watch_end(&cursor);
	cell_rewind(call, mark);
	return err;
}

/* Check that the cell answers. Without --after, begin at the cluster's present revision. */
static int watch_begin(struct watch *watch, const struct options *options)
{
	const struct kv_range_request request = {
		.key = watch->request.key,
		.n_key = watch->request.n_key,
		.prefix = watch->request.prefix,
		.limit = 1,
		.keys_only = true,
		.stale = options->after != 0,
	};
	struct tries tries = tries_of_read(watch->command, options);
	struct kv_range_reply reply = { 0 };

	while (tries_next(&tries))
		tries.err = kv_key_value_range(tries.call, &request, &reply);
	if (!tries.err && !options->after) {
		watch->request.after = reply.revision;
		watch->request.resumes = true;
		command_note(watch->command, "changes after revision %" PRIu64,
			     reply.revision);
	}
	return tries_end(&tries);
}

int cmd_watch(struct command *command, const struct options *options)
{
	const char *key = command_arg(command, 0);
	struct watch watch = {
		.command = command,
		.request = { .key = (const uint8_t *)key,
			     .n_key = key ? strlen(key) : 0,
			     .prefix = options->prefix || !key,
			     .after = options->after },
		.left = options->limit ? options->limit : UINT64_MAX,
	};
	int err = watch_begin(&watch, options);

	while (!err) {
		err = stream_follow(&watch);
		if (!watch.left)
			return 0;
		if (err && !error_is_transient(err))
			break;
		if (err && !watch.is_broken)
			command_note(command, "%s; will go on after revision %" PRIu64,
				     cell_error(command->call)->text, watch.request.after);
		watch.is_broken = true;
		err = cell_sleep_ms(command->call, RESUME_PAUSE_MS);
	}
	return err;
}
