#include "remote.h"

#include "chain.h"
#include "keep.h"

#include <cell/internal/fd.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

bool remote_is_url(const char *path)
{
	return path && starts_with(path + token_len(path), "://");
}

static int key_find(struct s3_key *ret, struct command *command, const char *secret)
{
	const char *token = getenv("AWS_SESSION_TOKEN");

	if (secret)
		return s3_key_fetch(command_call(command), secret, ret);
	*ret = (struct s3_key){ .id = getenv("AWS_ACCESS_KEY_ID"),
				.secret = getenv("AWS_SECRET_ACCESS_KEY"),
				.token = token && *token ? token : NULL,
				.origin = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY" };
	if (!ret->id || !ret->secret)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"S3 needs a key: set %s, or give --secret NAME on a running node",
			ret->origin);
	return 0;
}

int remote_init(struct remote *ret, struct command *command, const char *secret,
		const char *url)
{
	int r = s3_location_parse(&ret->s3.location, url, cell_arena(command_call(command)),
				  &command->error);

	if (r < 0)
		return r;
	return key_find(&ret->s3.key, command, secret);
}

/* Take the last part of FOLDER's path as the name of a file. */
static struct remote file_of(struct command *command, struct remote folder)
{
	const char *path = folder.s3.location.path, *name = base_name(path);

	folder.name = name;
	folder.s3.location.path =
		command_text(command, "%.*s", name == path ? 0 : (int)(name - path - 1),
			     path);
	return folder;
}

/* ---- saving ---- */

int remote_open(struct remote *ret, struct command *command,
		const struct backup_options *options, const char *url)
{
	struct cell_call *call = command_call(command);
	const char *plain;
	uint64_t size;
	int r = remote_init(ret, command, options->secret, url);

	if (r < 0)
		return r;
	plain = text_after(ret->s3.location.server, "http://");
	if (plain && !server_is_local(plain))
		backup_warn(command,
			    "with http://, the backup crosses the network in the clear");
	if (options->keep)
		return s3_check(call, &ret->s3);
	*ret = file_of(command, *ret);
	if (!*ret->name || strchrnul(url, '?')[-1] == '/')
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"the URL names a folder: add a file's name, or give --keep");
	r = s3_size(call, &ret->s3, ret->name, &size);
	if (r == 0 && !options->force)
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "'%s' exists already: give another name, or --force",
				    url);
	return r == CELL_NOT_FOUND ? 0 : r;
}

static int file_send(const struct target *target, struct s3_writer *writer, struct bar *bar)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	struct command *command = target->command;

	for (;;) {
		const ssize_t n =
			pread(target->fd, chunk, sizeof chunk, (off_t)writer->size_bytes);
		int r;

		if (n < 0)
			return path_fail(&command->error, -errno, "read in", target->folder);
		if (n == 0)
			return s3_writer_finish(writer, command_call(command));
		r = s3_writer_add(writer, command_call(command),
				  (struct cell_bytes){ .len = (size_t)n, .at = chunk });
		if (r == 0)
			r = bar->watcher.on_bytes(&bar->watcher, (size_t)n, &command->error);
		if (r < 0)
			return r;
	}
}

static int upload(const struct target *target)
{
	cell_cleanup(fd_close) int spool = spool_open(target->command, target->folder);
	const struct remote *remote = target->remote;
	struct s3_writer writer;
	struct bar bar;
	int r;

	if (spool < 0)
		return spool;
	bar_init(&bar, target->command);
	bar_step(&bar, "uploading", remote->name, (uint64_t)lseek(target->fd, 0, SEEK_END));
	s3_writer_open(&writer, &remote->s3, remote->name, spool);
	r = file_send(target, &writer, &bar);
	(void)s3_writer_close(&writer, command_call(target->command));
	out_progress_end(&bar.line);
	return r;
}

int remote_finish(const struct target *target)
{
	struct cell_call *call = command_call(target->command);
	const struct remote *remote = target->remote;
	const char **names;
	size_t n;
	int r = upload(target);

	if (r < 0 || !target->options->keep)
		return r;
	if (s3_uploads_abort(call, &remote->s3, target->stem, S3_ABANDONED_S) < 0)
		backup_warn(target->command, "the parts of killed uploads may stay: %s",
			    cell_error(call)->text);
	r = s3_list(call, &remote->s3, target->options->mesh ? "" : target->node, &names, &n);
	if (r < 0)
		return r;
	keep_find_expired(target, names, &n);
	r = chains_expire(target, names, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = s3_remove(call, &remote->s3, names[i]);
	return r;
}

/* ---- fetching ---- */

struct fetching {
	struct command *command;
	struct remote remote;
	const struct beside *beside; /* NULL: fetch the backup itself */
	struct bar *bar;
	int fd;
};

static int on_bytes(void *userdata, struct cell_bytes bytes)
{
	struct fetching *it = userdata;
	int r = fd_write_all(it->fd, bytes.at, bytes.len);

	if (r < 0)
		return command_fail(it->command, r,
				    "cannot write in '%s': %s; TMPDIR chooses another folder",
				    spool_folder(), strerror(-r));
	return it->bar->watcher.on_bytes(&it->bar->watcher, bytes.len, &it->command->error);
}

static int backup_find(struct fetching *it, struct cell_call *call, uint64_t *ret_size)
{
	const struct remote file = file_of(it->command, it->remote);
	const struct place place = { .command = it->command,
				     .s3 = &it->remote.s3,
				     .call = call };
	const char **names;
	size_t n;
	int r = *file.name ? s3_size(call, &file.s3, file.name, ret_size) : CELL_NOT_FOUND;

	if (r < 0 && r != CELL_NOT_FOUND)
		return r;
	/* Some servers show a folder as an empty object. */
	if (r == 0 && *ret_size) {
		it->remote = file;
		return 0;
	}
	if (it->beside)
		return 0;
	r = s3_list(call, &it->remote.s3, "", &names, &n);
	if (r < 0)
		return r;
	r = keep_find_newest(&place, names, n, &it->remote.name);
	if (r < 0)
		return r;
	command_note(it->command, "the newest backup there is %s", it->remote.name);
	return s3_size(call, &it->remote.s3, it->remote.name, ret_size);
}

static int beside_find(struct fetching *it, struct cell_call *call, uint64_t *ret_size)
{
	const char **names;
	size_t n = 0;
	const int r = s3_list(call, &it->remote.s3, it->beside->prefix, &names, &n);

	/* A key that may only read still restores. */
	if (r < 0)
		backup_warn(it->command, "cannot look for later keys: %s",
			    cell_error(call)->text);
	for (size_t i = 0; r == 0 && i < n; i++)
		(void)json_array_append_new(it->beside->listed, json_string(names[i]));
	if (!it->beside->name)
		return cell_refuse(call, CELL_NOT_FOUND, "no file is named");
	it->remote.name = it->beside->name;
	return s3_size(call, &it->remote.s3, it->remote.name, ret_size);
}

static int fetch(struct cell_call *call, void *userdata)
{
	struct fetching *it = userdata;
	uint64_t size = 0;
	int r = backup_find(it, call, &size);

	if (r == 0 && it->beside)
		r = beside_find(it, call, &size);
	if (r < 0)
		return r;
	bar_step(it->bar, "downloading", "the backup", size);
	r = s3_read(call, &it->remote.s3, it->remote.name, 0, size, on_bytes, it);
	out_progress_end(&it->bar->line);
	return r;
}

int remote_download(struct command *command, const struct backup_options *options,
		    const char *url, struct bar *bar)
{
	return remote_download_beside(command, options, url, NULL, bar);
}

int remote_download_beside(struct command *command, const struct backup_options *options,
			   const char *url, const struct beside *beside, struct bar *bar)
{
	const bool has_node =
		core_status(command_call(command), &(struct core_node_status){ 0 }) == 0;
	struct fetching it = { .command = command, .beside = beside, .bar = bar };
	int r = remote_init(&it.remote, command, has_node ? options->secret : NULL, url);

	if (r < 0)
		return r;
	it.fd = spool_open(command, spool_folder());
	if (it.fd < 0)
		return it.fd;
	if (has_node)
		r = fetch(command_call(command), &it);
	else
		r = scratch_node_run(command, fetch, &it);
	if (r < 0) {
		fd_close(&it.fd);
		return r;
	}
	return it.fd;
}

int remote_download_sibling(const struct target *target, const char *name)
{
	struct cell_call *call = command_call(target->command);
	const struct remote *remote = target->remote;
	struct bar bar;
	struct fetching it = { .command = target->command, .bar = &bar };
	uint64_t size;
	int r = s3_size(call, &remote->s3, name, &size);

	if (r < 0)
		return r;
	it.fd = spool_open(it.command, spool_folder());
	if (it.fd < 0)
		return it.fd;
	bar_init(&bar, it.command);
	bar_step(&bar, "downloading", name, size);
	r = s3_read(call, &remote->s3, name, 0, size, on_bytes, &it);
	out_progress_end(&bar.line);
	if (r == 0)
		return it.fd;
	fd_close(&it.fd);
	return r;
}
