#include "schedules.h"

#include "kv.cell.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/replayed.h>

static const char *text_of(struct command *command, const uint8_t *bytes, size_t len)
{
	return command_text(command, "%.*s", (int)len, len ? (const char *)bytes : "");
}

/* A value ends with the text of an error, which need not be UTF-8. */
static json_t *value_new(struct command *command, const struct kv_pair *pair)
{
	const char *text = text_of(command, pair->value, pair->n_value);
	char plain[2 * CELL_ERROR_TEXT_MAX];

	return json_string(text) ?: json_string(out_plain(plain, sizeof plain, text));
}

static int keys_read(struct command *command, json_t *keys)
{
	char end[] = REPLAYED_KEYS;
	struct kv_range_request request = { .key = (const uint8_t *)REPLAYED_KEYS,
					    .n_key = sizeof end - 1,
					    .end = (const uint8_t *)end,
					    .n_end = sizeof end - 1 };
	struct kv_range_reply reply;

	end[sizeof end - 2]++;
	do {
		const int r = kv_key_value_range(command_call(command), &request, &reply);

		if (r < 0)
			return r;
		for (size_t i = 0; i < reply.n_pairs; i++) {
			const struct kv_pair *pair = &reply.pairs[i];
			const char *key = text_of(command, pair->key, pair->n_key);

			if (json_object_set_new(keys, key, value_new(command, pair)) < 0)
				return command_fail(
					command, CELL_DATA_LOSS,
					"the key %s of consensus is damaged; delete it", key);
			/* With a zero byte after it, a key is the next one. */
			request.key = (const uint8_t *)key;
			request.n_key = strlen(key) + 1;
		}
	} while (reply.more);
	return 0;
}

/* ---- saving ---- */

int schedules_begin(struct saving *saving, json_t **ret_keys)
{
	struct core_servers servers;
	int r;

	*ret_keys = NULL;
	if (!saving->part->is_main)
		return 0;
	r = core_get_servers(command_call(saving->command), &servers);
	/* A lone server notes no times. */
	if (r < 0 || servers.n_nodes < 2)
		return r;
	*ret_keys = json_object();
	return keys_read(saving->command, *ret_keys);
}

/* Notes and holds have longer names. */
static bool is_position(const char *name)
{
	return strchr(name, '/') == strrchr(name, '/');
}

/* No position may be older than the tables. A run that has ended meanwhile keeps its note. */
int schedules_save(struct saving *saving, json_t *keys)
{
	struct command *command = saving->command;
	json_auto_t *after = json_object(), *unsure = json_array();
	cell_cleanup(fd_close) int fd = -1;
	const char *key;
	json_t *value;
	int r;

	if (!keys)
		return 0;
	r = keys_read(command, after);
	if (r < 0)
		return r;
	json_object_foreach(after, key, value) {
		const char *name = key + strlen(REPLAYED_KEYS);

		if (is_position(name) && !json_equal(value, json_object_get(keys, key)))
			(void)json_array_append_new(unsure, json_string(name));
	}
	cursor_set(saving, "schedules", json_incref(unsure));
	fd = spool_open(command, saving->folder);
	if (fd < 0)
		return fd;
	if (json_object_update(keys, after) < 0 || json_dumpfd(keys, fd, JSON_COMPACT) < 0 ||
	    lseek(fd, 0, SEEK_SET) < 0)
		return path_fail(&command->error, -errno ?: -EIO, "write in", saving->folder);
	return save_fd(saving, SCHEDULES_MEMBER, fd, &(uint64_t){ 0 });
}

/* ---- restoring ---- */

/* With VALUE NULL, it deletes KEY. */
static int key_write(struct command *command, const char *key, const char *value)
{
	const struct kv_operation change = { .action =
						     value ? KV_ACTION_PUT : KV_ACTION_DELETE,
					     .key = (const uint8_t *)key,
					     .n_key = strlen(key),
					     .value = (const uint8_t *)value,
					     .n_value = value ? strlen(value) : 0 };

	return kv_key_value_commit(command_call(command),
				   &(struct kv_transaction){ .then = &change, .n_then = 1 },
				   &(struct kv_outcome){ 0 });
}

int schedules_restore_keys(struct command *command, const char *path)
{
	json_auto_t *saved = json_load_file(path, 0, NULL), *present = json_object();
	const char *key;
	json_t *value;
	int r;

	if (!json_is_object(saved))
		return command_fail(command, CELL_DATA_LOSS, "'%s' is damaged", path);
	r = keys_read(command, present);
	json_object_foreach(present, key, value)
		if (r == 0 && !json_object_get(saved, key))
			r = key_write(command, key, NULL);
	json_object_foreach(saved, key, value)
		if (r == 0 && !json_equal(value, json_object_get(present, key)))
			r = key_write(command, key, json_string_value(value));
	return r;
}
