/* The verbs that take a bucket and a name. */
#include "cmd.h"
#include "content.h"

#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <string.h>

#define OBJECT_KEYS "name size_bytes type sha256 stored_us"
#define OBJECT_COLUMNS                                                                       \
	{ .key = "name" }, { "size_bytes", .title = "SIZE" }, { .key = "type" },             \
	{                                                                                    \
		"stored_us", .as = SHOW_DAY                                                  \
	}

static const struct show one = { .keys = OBJECT_KEYS,
				 .columns = { OBJECT_COLUMNS, { .key = "sha256" } } };

static int key_read(struct command *command, struct blob_key *key)
{
	const char *path = command_arg(command, 0), *slash = strchr(path, '/');

	if (!slash || slash == path || strchr(slash + 1, '/'))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"'%s' is not PROGRAM/BUCKET; `cell blob buckets` lists them", path);
	key->program = cell_arena_strndup(cell_arena(command_call(command)), path,
					  (size_t)(slash - path));
	key->bucket = slash + 1;
	key->name = command_arg(command, 1) ?: "";
	if (!key->program)
		return no_memory(&command->error, "a name");
	return 0;
}

int verb_list(struct command *command, const struct options *options)
{
	static const struct show how = { .rows = "objects",
					 .keys = "objects(" OBJECT_KEYS ") next",
					 .columns = { OBJECT_COLUMNS },
					 .none = "there is no such object" };
	struct blob_key key;
	const struct blob_query query = { .prefix = &key,
					  .after = options->after,
					  .limit = (uint32_t)options->limit };
	struct blob_object_list list;
	int err = key_read(command, &key) ?: blob_list(command_call(command), &query, &list);

	if (err)
		return err;
	err = show_reply(command, &blob_object_list_type, &list, &how);
	if (*list.next && !command->is_json)
		command_note(command, "there are more; add --after with the last name");
	return err;
}

int verb_show(struct command *command, const struct options *)
{
	struct blob_key key;
	int err = key_read(command, &key);

	if (err)
		return err;
	return show_method(command, &blob_ref, &blob_service, "Stat", &key, &one);
}

/* It returns only an error of FD. The stream's end tells of the others. */
static int parts_send(struct blob_put_stream *put, int fd, struct blob_part part)
{
	static uint8_t buffer[BLOCK_BYTES];

	while (blob_put_send(put, &part) == 0 && !part.is_last) {
		const ssize_t len = fd_read_all(fd, buffer, sizeof buffer);

		if (len < 0)
			return (int)len;
		part.upload = NULL;
		part.data = buffer;
		part.n_data = (size_t)len;
		part.is_last = part.n_data < sizeof buffer;
	}
	return 0;
}

int verb_put(struct command *command, const struct options *options)
{
	const char *path = command_arg(command, 2) ?: "-";
	cell_cleanup(fd_close) int fd = STDIN_FILENO;
	struct blob_key key;
	const struct blob_upload upload = { .key = &key, .type = options->type };
	struct blob_put_stream put;
	struct blob_object object;
	int r, err = key_read(command, &key);

	if (err)
		return err;
	if (strcmp(path, "-") != 0)
		fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return path_fail(&command->error, -errno, "read", path);
	put = blob_put_open(command_call(command));
	r = parts_send(&put, fd,
		       (struct blob_part){ .upload = &upload, .sha256 = options->sha256 });
	err = blob_put_close(&put, &object);
	if (r < 0)
		return path_fail(&command->error, r, "read", path);
	if (err || !command->is_json)
		return err;
	return show_reply(command, &blob_object_type, &object, &one);
}

int verb_get(struct command *command, const struct options *options)
{
	struct blob_key key;
	const struct blob_range range = { .key = &key,
					  .offset = options->offset,
					  .length = options->length };
	const struct blob_chunk *chunk;
	struct blob_get_cursor get;
	int r = 0, err = key_read(command, &key);

	if (err)
		return err;
	if (isatty(STDOUT_FILENO))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"an object's bytes could steer the terminal; add `>FILE` or `| less`");
	get = blob_get(command_call(command), &range);
	while (r == 0 && (chunk = blob_get_next(&get)))
		r = fd_write_all(STDOUT_FILENO, chunk->data, chunk->n_data);
	err = blob_get_end(&get);
	if (r < 0)
		return path_fail(&command->error, r, "write", "standard output");
	return err;
}

static int prefix_delete(struct command *command, const struct blob_key *prefix)
{
	struct cell_call *call = command_call(command);
	const struct cell_arena_mark mark = cell_mark(call);
	struct blob_object_list list;
	size_t n = 0;

	do {
		struct blob_key key = *prefix;
		int err;

		cell_rewind(call, mark);
		err = blob_list(call, &(struct blob_query){ .prefix = prefix }, &list);
		for (size_t i = 0; !err && i < list.n_objects; i++, n++) {
			key.name = list.objects[i].name;
			err = blob_delete(call, &key);
		}
		if (err)
			return err;
	} while (*list.next);
	command_note(command, "objects deleted: %zu", n);
	return 0;
}

int verb_delete(struct command *command, const struct options *options)
{
	struct cell_call *call = command_call(command);
	struct blob_object object;
	struct blob_key key;
	int err = key_read(command, &key);

	if (err)
		return err;
	if (options->is_prefix)
		return prefix_delete(command, &key);
	/* A mistyped name must not look like a success. */
	return blob_stat(call, &key, &object) ?: blob_delete(call, &key);
}
