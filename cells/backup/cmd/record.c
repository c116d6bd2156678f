#include "record.h"
#include "remote.h"

#include "../last.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <time.h>

const char *record_folder(struct command *command, const char *statedir)
{
	return command_text(command, "%s/backup" SHIPPED_STATE_SUFFIX, statedir);
}

/* Set the size and the digest of *OUT to those of FD. It stops after more than MAX_BYTES. */
static int digest_take(int fd, uint64_t max_bytes, struct last_backup *out)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	uint8_t sum[LAST_DIGEST_DIGITS / 2];
	crypto_generichash_state state;
	ssize_t n = 1;

	(void)crypto_generichash_init(&state, NULL, 0, sizeof sum);
	for (out->bytes = 0; n && out->bytes <= max_bytes; out->bytes += (uint64_t)n) {
		n = TEMP_FAILURE_RETRY(read(fd, chunk, sizeof chunk));
		if (n < 0)
			return -errno;
		(void)crypto_generichash_update(&state, chunk, (size_t)n);
	}
	(void)crypto_generichash_final(&state, sum, sizeof sum);
	(void)sodium_bin2hex(out->digest, sizeof out->digest, sum, sizeof sum);
	return 0;
}

/* digest_take() for what the shell's LINE prints. */
static int output_take(struct command *command, const char *line, uint64_t max_bytes,
		       struct last_backup *out)
{
	int ends[2], status = 0, r;
	pid_t pid = 0;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return path_fail(&command->error, -errno, "run", line);
	r = target_shell_start(line, -1, ends[1], &pid);
	(void)close(ends[1]);
	if (r == 0)
		r = digest_take(ends[0], max_bytes, out);
	(void)close(ends[0]);
	if (pid)
		r = subprocess_wait(pid, &status) ?: r;
	if (r < 0)
		return path_fail(&command->error, r, "run", line);
	if (status && out->bytes <= max_bytes)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "the command of --read-back has ended with status %d",
				    subprocess_code(status));
	return 0;
}

static int difference_fail(struct command *command, const struct last_backup *copy)
{
	return command_fail(command, CELL_DATA_LOSS,
			    "the command of --read-back has printed %" PRIu64
			    " bytes that are not the backup: it must print the last one, "
			    "decrypted and decompressed",
			    copy->bytes);
}

/* Root may back up a user's node, whose cell must own its folder. */
int record_folder_open(struct command *command, const char *statedir)
{
	const char *folder = record_folder(command, statedir);
	const bool is_new = mkdir(folder, 0700) == 0;
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), r;
	struct stat state;

	if (fd >= 0 && stat(statedir, &state) == 0 &&
	    (!is_new || geteuid() != 0 || fchown(fd, state.st_uid, (gid_t)-1) == 0))
		return fd;
	r = path_fail(&command->error, -errno, "write in", folder);
	fd_close(&fd);
	return r;
}

static int record_put(struct command *command, const char *statedir, const char *name,
		      const struct last_backup *last)
{
	cell_cleanup(fd_close) int fd = record_folder_open(command, statedir);
	int r;

	if (fd < 0)
		return fd;
	r = last_write(last, command_text(command, "/proc/self/fd/%d", fd), name);
	if (r < 0)
		return path_fail(&command->error, r, "write in",
				 record_folder(command, statedir));
	return 0;
}

static int pipe_check(const struct target *target, struct last_backup *last)
{
	struct command *command = target->command;
	struct last_backup copy = { 0 };
	int r;

	if (!target->options->read_back) {
		backup_warn(command, NOT_VERIFIED);
		return 0;
	}
	r = output_take(command, target->options->read_back, last->bytes, &copy);
	if (r < 0)
		return r;
	if (strcmp(copy.digest, last->digest) != 0)
		return difference_fail(command, &copy);
	last->is_stored = true;
	return 0;
}

/* A command may have a password in it, so only its hash is kept. */
static void place_write(const struct target *target, char out[static PATH_MAX])
{
	const struct remote *remote = target->remote;
	const char *text = target->options->pipe;
	uint8_t sum[LAST_DIGEST_DIGITS / 2];

	if (remote)
		text = command_text(target->command, "%s/%s/%s/%s",
				    remote->s3.location.server, remote->s3.location.bucket,
				    remote->s3.location.path, remote->name);
	if (!text) {
		if (!realpath(target->path, out))
			out[0] = '\0';
		return;
	}
	(void)crypto_generichash(sum, sizeof sum, (const uint8_t *)text, strlen(text), NULL,
				 0);
	(void)sodium_bin2hex(out, PATH_MAX, sum, sizeof sum);
}

/* A full disk must not fail the backup that rescues its data. */
static void record_try(struct command *command, const char *statedir, const char *name,
		       const struct last_backup *last)
{
	const struct cell_error before = command->error;

	if (record_put(command, statedir, name, last) < 0)
		backup_warn(command, "`cell health` will not check this backup: %s",
			    command->error.text);
	command->error = before;
}

bool record_loses_keys(const struct target *target)
{
	struct last_backup last;
	char place[PATH_MAX];

	place_write(target, place);
	return last_read(&last, record_folder(target->command, target->statedir),
			 LAST_WITH_KEYS, NULL) == 0 &&
	       (last.is_replaced || strcmp(last.path, place) == 0);
}

/* The names of the records that match PATTERN. */
static size_t names_list(struct command *command, const char *statedir, const char *pattern,
			 const char ***ret_names)
{
	size_t n = 0;

	*ret_names = NULL;
	(void)folder_list(record_folder(command, statedir), pattern,
			  cell_arena(command_call(command)), ret_names, &n, NULL);
	return n;
}

/* The names of all records that health checks, and OTHER. A NULL ends them. */
static const char **records_list(struct command *command, const char *statedir,
				 const char *other)
{
	const char **servers;
	const size_t n = names_list(command, statedir, LAST_OF_SERVERS, &servers);
	const char **names = command_alloc(command, (n + 4) * sizeof *names);

	names[0] = LAST_OF_NODE;
	names[1] = LAST_OF_MESH;
	names[2] = other;
	for (size_t i = 0; i < n; i++)
		names[3 + i] = servers[i];
	return names;
}

/* A new backup of the mesh answers for all servers but those in WITHOUT. */
static void servers_drop(struct command *command, const char *statedir,
			 const struct opts_list *without)
{
	const char **names;
	const size_t n = names_list(command, statedir, LAST_OF_SERVERS, &names);

	for (size_t i = 0; i < n; i++)
		if (!without_has_node(without, names[i] + sizeof LAST_OF_MESH))
			(void)unlink(command_text(command, "%s/%s",
						  record_folder(command, statedir),
						  names[i]));
}

/* LAST has the "nodes" of CONTENTS. */
static void servers_record(struct command *command, const char *statedir,
			   const json_t *contents, const struct last_backup *last)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(contents, "nodes"), i, row)
		record_try(command, statedir,
			   command_text(command, LAST_OF_MESH "@%s", show_text(row, "node")),
			   last);
}

void record_replace_at(struct command *command, const char *statedir, const char *place,
		       const char *spared)
{
	const char **names = records_list(command, statedir, LAST_WITH_KEYS);
	const char *folder = record_folder(command, statedir);
	struct last_backup last;

	for (size_t i = 0; names[i] && *place; i++) {
		if (strcmp(names[i], spared) == 0 ||
		    last_read(&last, folder, names[i], NULL) < 0 ||
		    strcmp(last.path, place) != 0)
			continue;
		last.is_replaced = true;
		record_try(command, statedir, names[i], &last);
	}
}

void record_sent(struct command *command, const char *statedir, const char *kind,
		 const char *place)
{
	struct last_backup sent = { .made_s = (uint64_t)time(NULL), .digest = "0" }, old;
	const char *folder = record_folder(command, statedir), **names;
	const size_t n = names_list(command, statedir, LAST_SENT_ALL, &names);
	const char *name = command_text(command, "%s" LAST_SENT "%s", kind, place);

	(void)snprintf(sent.path, sizeof sent.path, "%s", place);
	record_try(command, statedir, name, &sent);
	for (size_t i = 0; i < n; i++) {
		if (strcmp(names[i], name) == 0)
			continue;
		if (last_read(&old, folder, names[i], NULL) < 0 || !last_is_recent(&old))
			(void)unlink(command_text(command, "%s/%s", folder, names[i]));
	}
}

void record_replace(const struct target *target, const char *spared)
{
	const struct backup_options *options = target->options;
	char place[PATH_MAX];

	place_write(target, place);
	record_replace_at(target->command, target->statedir, place, spared);
	/* A file's seal shows a change, and --keep uses no name twice. */
	if (options->pipe || (target->remote && !options->keep))
		record_sent(target->command, target->statedir,
			    options->mesh ? LAST_OF_MESH : LAST_OF_NODE, place);
}

/* The mesh's backup at PLACE is newer than this node's own, also within the same second. */
static void sent_drop(struct command *command, const char *statedir, const char *place)
{
	(void)unlink(command_text(command, "%s/" LAST_OF_NODE LAST_SENT "%s",
				  record_folder(command, statedir), place));
}

json_t *record_tell(const struct target *target, const json_t *contents)
{
	struct last_backup last = { 0 };
	json_t *nodes = json_array();
	char place[PATH_MAX];
	const json_t *row;
	size_t i;

	place_write(target, place);
	/* Health looks at a file on this node. */
	if (*place == '/')
		place[0] = '\0';
	if (*place)
		(void)last_read(&last, record_folder(target->command, target->statedir),
				LAST_OF_MESH, NULL);
	json_array_foreach(json_object_get(contents, "nodes"), i, row)
		(void)json_array_append_new(nodes, json_pack("{s:s}", "node",
							     show_text(row, "node")));
	return json_pack("{s:s, s:s, s:I, s:o}", "place", place, "digest", last.digest,
			 "bytes", (json_int_t)last.bytes, "nodes", nodes);
}

/* Whether the backup at PLACE is to take the role of FILE, which has gone. */
static bool stands_in(const struct target *target, const char *place, const char *file)
{
	return file && *file == '/' && target->options->keep && !path_exists(file) &&
	       name_is_backup_of(base_name(file), target->stem) &&
	       base_name(place) - place == base_name(file) - file &&
	       strncmp(place, file, (size_t)(base_name(file) - file)) == 0;
}

void record_schedule(const struct target *target, const json_t *contents)
{
	struct command *command = target->command;
	const char *region = plan_other_region(contents);
	const char *left_out = contents_lacks(command, contents), *lacks = left_out ?: "";
	struct last_backup old, last = { .made_s = (uint64_t)time(NULL), .digest = "0" };
	char place[PATH_MAX];

	if (plan_gap(contents))
		return;
	place_write(target, place);
	if (region)
		lacks = command_text(command, "%s%sthe rows of the region '%s'", lacks,
				     left_out ? ", " : "", region);
	if (!getenv(SCHEDULED_VARIABLE)) {
		const char *file =
			scheduled_read(&old, record_folder(command, target->statedir), 0);

		if (!stands_in(target, place, file) ||
		    (left_out && strcmp(lacks, old.path) != 0))
			return;
		lacks = old.path;
		last.made_s = old.made_s;
	}
	(void)snprintf(last.path, sizeof last.path, "%s",
		       command_text(command, "%s\n%s", lacks, *place == '/' ? place : ""));
	record_try(target->command, target->statedir, LAST_SCHEDULED, &last);
}

int record_make(const struct target *target, const json_t *contents)
{
	struct last_backup last = { .made_s = (uint64_t)time(NULL),
				    .is_stored = target->remote != NULL };
	struct command *command = target->command;
	int r = -ESPIPE;
	const char *name = target->options->mesh ? LAST_OF_MESH : LAST_OF_NODE;

	if (lseek(target->fd, 0, SEEK_SET) == 0)
		r = digest_take(target->fd, UINT64_MAX, &last);
	if (r < 0)
		r = path_fail(&command->error, r, "read the backup in", target->folder);
	else if (target->options->pipe)
		r = pipe_check(target, &last);
	record_replace(target, r == 0 && target->counts ? name : "");
	if (r < 0 || plan_gap(contents))
		return r;
	place_write(target, last.path);
	(void)seal_read(target->fd, last.bytes, last.seal);
	if (!target->counts) {
		name = LAST_PARTIAL;
		(void)snprintf(last.path, sizeof last.path, "%s",
			       contents_lacks(command, contents) ?: "some data");
	} else if (!target->options->no_keys) {
		record_try(target->command, target->statedir, LAST_WITH_KEYS, &last);
	}
	record_try(target->command, target->statedir, name, &last);
	if (target->counts && target->options->mesh) {
		sent_drop(command, target->statedir, last.path);
		servers_drop(command, target->statedir, &target->options->without);
		servers_record(command, target->statedir, contents, &last);
	}
	return 0;
}

void record_drop(struct command *command, const char *statedir,
		 const struct opts_list *without, const json_t *told)
{
	/* The leader answers for whether it is stored. */
	struct last_backup elsewhere = {
		.made_s = (uint64_t)time(NULL),
		.bytes = (uint64_t)json_integer_value(json_object_get(told, "bytes")),
		.is_stored = true,
	};
	const char *digest = show_text(told, "digest");
	const char *folder = record_folder(command, statedir);

	(void)unlink(command_text(command, "%s/" LAST_OF_NODE, folder));
	if (!told)
		return;
	(void)snprintf(elsewhere.digest, sizeof elsewhere.digest, "%s",
		       *digest ? digest : "0");
	(void)snprintf(elsewhere.path, sizeof elsewhere.path, "%s", show_text(told, "place"));
	if (*elsewhere.path)
		sent_drop(command, statedir, elsewhere.path);
	servers_drop(command, statedir, without);
	(void)unlink(command_text(command, "%s/" LAST_WITH_KEYS, folder));
	(void)last_write(&elsewhere, folder, LAST_OF_MESH);
	servers_record(command, statedir, told, &elsewhere);
}

/* Mark the records LASTS, called NAMES, that have the digest of COPY. */
static int copy_note(struct command *command, const char *statedir, const char **names,
		     struct last_backup *lasts, const struct last_backup *copy)
{
	bool is_known = false;

	for (size_t i = 0; names[i]; i++) {
		int r;

		if (strcmp(copy->digest, lasts[i].digest) != 0)
			continue;
		if (strcmp(names[i], LAST_PARTIAL) == 0) {
			backup_warn(command,
				    "the copy is the last partial backup: it lacks %s",
				    lasts[i].path);
			return 0;
		}
		lasts[i].is_stored = is_known = true;
		lasts[i].is_replaced = false;
		r = record_put(command, statedir, names[i], &lasts[i]);
		if (r < 0)
			return r;
	}
	if (!is_known)
		return difference_fail(command, copy);
	command_note(command, "the copy equals the last backup");
	return 0;
}

/* A read-back has failed, and we cannot tell which of the records LASTS it has meant. */
static void copies_doubt(struct command *command, const char *statedir, const char **names,
			 struct last_backup *lasts)
{
	for (size_t i = 0; names[i]; i++)
		if (lasts[i].bytes && lasts[i].is_stored) {
			lasts[i].is_stored = false;
			record_try(command, statedir, names[i], &lasts[i]);
		}
}

int record_confirm(struct command *command, const char *line)
{
	struct last_backup *lasts, copy = { 0 };
	struct core_node_status node;
	uint64_t max_bytes = 0;
	const char **names;
	size_t n = 0;
	int r = core_status(command_call(command), &node);

	if (r < 0)
		return r;
	names = records_list(command, node.statedir, LAST_PARTIAL);
	while (names[n])
		n++;
	lasts = command_alloc(command, n * sizeof *lasts);
	for (size_t i = 0; i < n; i++) {
		struct cell_error why;

		r = last_read(&lasts[i], record_folder(command, node.statedir), names[i],
			      &why);
		if (r < 0 && r != -ENOENT)
			return command_fail(command, r, "%s", why.text);
		if (lasts[i].bytes > max_bytes)
			max_bytes = lasts[i].bytes;
	}
	if (!max_bytes)
		return command_fail(
			command, CELL_NOT_FOUND,
			"this node has stored no backup: run this where it was made");
	r = output_take(command, line, max_bytes, &copy);
	if (r == 0)
		r = copy_note(command, node.statedir, names, lasts, &copy);
	if (r < 0)
		copies_doubt(command, node.statedir, names, lasts);
	return r;
}
