/* Where a backup goes: a file, a folder that keeps the last few, S3, or a command. */
#include "chain.h"
#include "copy_shelf.h"
#include "keep.h"
#include "made.h"
#include "record.h"
#include "remote.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <time.h>

/* No message has so many characters of base64 in a row. */
#define ENCODED_MIN_BYTES 512
/* A dump of even the smallest compressed backup has so many bytes. */
#define PRINTED_WARN_BYTES 1024
#define BASE64_LINES       "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/\r\n"

/* ---- files without a name, which vanish if we are killed ---- */

/* Where the file system has none, *RET_NAME is a name that the caller must remove. */
static int unnamed_open(struct command *command, const char *folder, const char **ret_name)
{
	int fd = open(folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	char name[PATH_MAX];

	if (fd < 0 && (errno == EOPNOTSUPP || errno == EISDIR)) {
		(void)snprintf(name, sizeof name, "%s/.cell-backup-XXXXXX", folder);
		fd = mkostemp(name, O_CLOEXEC);
		if (fd >= 0)
			*ret_name = command_text(command, "%s", name);
	}
	return fd < 0 ? path_fail(&command->error, -errno, "write in", folder) : fd;
}

int spool_open(struct command *command, const char *folder)
{
	cell_cleanup(path_removep) const char *name = NULL;

	return unnamed_open(command, folder, &name);
}

const char *spool_folder(void)
{
	return getenv("TMPDIR") ?: "/var/tmp";
}

/* ---- opening ---- */

/* There a cell could read the node's keys, and each backup would hold the one before. */
int target_check_place(struct command *command, const char *folder, const char *statedir)
{
	char path[PATH_MAX], state[PATH_MAX];

	if (realpath(folder, path) && realpath(statedir, state) &&
	    cell_path_is_below(path, state))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"'%s' is in the node's state directory: choose another folder", path);
	return 0;
}

int target_check_file(struct command *command, const struct backup_options *options,
		      const char *path)
{
	struct stat old;

	if (strcmp(path, "-") == 0 || (lstat(path, &old) == 0 && !S_ISREG(old.st_mode)))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not a regular file: name one", path);
	if (!options->force && path_exists(path))
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "'%s' exists already: give another name, or --force",
				    path);
	return 0;
}

/* path_fail() for the folder of a backup, with advice. */
static int folder_fail(struct command *command, int code, const char *verb, const char *path)
{
	if (code != -EROFS && code != -EACCES)
		return path_fail(&command->error, code, verb, path);
	return command_fail(
		command, code,
		"cannot %s '%s': %s; name a folder that you can write; in a container, mount a volume at /backups (see: man cell-container)",
		verb, path, strerror(-code));
}

int target_make_folder(struct command *command, const char *path)
{
	struct stat status;
	int r = folder_create_above(command_text(command, "%s", path), 0755);

	if (r == 0 && mkdir(path, 0700) < 0 && errno != EEXIST)
		r = -errno;
	if (r < 0)
		return folder_fail(command, r, "make", path);
	if (stat(path, &status) < 0 || !S_ISDIR(status.st_mode))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is not a folder: name one for the backups", path);
	/* Other errors show when the file is opened. */
	if (access(path, W_OK) < 0 && errno == EROFS)
		return folder_fail(command, -EROFS, "write in", path);
	return 0;
}

int target_mark_copy(struct command *command, const char *statedir)
{
	const char *path = command_text(command, "%s/" COPY_FILE, statedir);
	uint32_t id;
	int r = folder_create_above(command_text(command, "%s", path), 0700);

	if (r == 0 && getrandom(&id, sizeof id, 0) < 0)
		r = -errno;
	if (r == 0)
		r = path_put(path, command_text(command, "%0*" PRIx32 "\n", COPY_DIGITS, id),
			     COPY_DIGITS + 1, 0600, PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? path_fail(&command->error, r, "write", path) : 0;
}

/* A copy may have the original's name, and --keep must not remove the original's backups. */
static int stem_choose(struct target *target, const struct core_node_status *node)
{
	struct command *command = target->command;
	const char *path = command_text(command, "%s/" COPY_FILE, node->statedir);
	const char *kind = target->options->mesh ? MESH_MARK : "";
	size_t len;
	char *id;
	int r;

	if (!path_exists(path)) {
		target->stem = command_text(command, "%s%s", node->node, kind);
		return 0;
	}
	r = path_read(path, COPY_DIGITS + 1, cell_arena(command_call(command)), &id, &len,
		      &command->error);
	if (r < 0)
		return r;
	if (strspn(id, "0123456789abcdef") != COPY_DIGITS)
		return command_fail(command, CELL_DATA_LOSS,
				    "'%s' is damaged: write any %d digits into it", path,
				    COPY_DIGITS);
	target->stem = command_text(command, "%s.%.*s%s", node->node, COPY_DIGITS, id, kind);
	return 0;
}

static void name_choose(struct target *target, const char *folder)
{
	char text[sizeof "20261230-223500"];
	struct timespec now;
	struct tm utc;

	(void)clock_gettime(CLOCK_REALTIME, &now);
	(void)strftime(text, sizeof text, "%Y%m%d-%H%M%S", gmtime_r(&now.tv_sec, &utc));
	target->path = command_text(target->command, "%s/%s-%s.%03ld.tar", folder,
				    target->stem, text, now.tv_nsec / 1000000);
}

static int url_open(struct target *target, const char *url)
{
	struct command *command = target->command;
	int len = (int)strcspn(url, "?");

	target->folder = spool_folder();
	target->path = url;
	target->remote = command_alloc(command, sizeof *target->remote);
	if (target->options->keep) {
		name_choose(target,
			    command_text(command, "%.*s", len - (url[len - 1] == '/'), url));
		target->remote->name = base_name(target->path);
		target->path = command_text(command, "%s%s", target->path, url + len);
	}
	return remote_open(target->remote, command, target->options, url);
}

static int shelf_claim(const struct target *target)
{
	const struct shelf shelf = shelf_of_target(target);

	return copy_shelf_claim(&shelf, target->options->keep);
}

int target_open(struct target *ret, struct command *command,
		const struct backup_options *options, const struct core_node_status *node,
		const char *path)
{
	*ret = (struct target){ .command = command,
				.options = options,
				.node = node->node,
				.statedir = node->statedir,
				.fd = -1 };
	if (options->keep && stem_choose(ret, node) < 0)
		return command->error.code;
	if (options->pipe) {
		ret->folder = spool_folder();
	} else if (remote_is_url(path)) {
		int r = url_open(ret, path);

		if (r < 0)
			return r;
	} else if (options->keep) {
		int r = target_make_folder(command, path);

		if (r < 0)
			return r;
		ret->folder = path;
		name_choose(ret, path);
	} else {
		ret->path = path;
		ret->folder = ".";
		if (strchr(path, '/'))
			ret->folder = command_text(command, "%.*s",
						   (int)(base_name(path) - path), path);
	}
	if (ret->path && target_check_place(command, ret->folder, node->statedir) < 0)
		return command->error.code;
	if (ret->path && shelf_claim(ret) < 0)
		return backup_error(command)->code;
	if (options->keep && ret->path) {
		made_add(ret);
		maker_prepare(ret);
	}
	ret->fd = unnamed_open(command, ret->folder, &ret->temporary);
	if (ret->fd < 0 && ret->path && !ret->remote)
		return folder_fail(command, ret->fd, "write in", ret->folder);
	return ret->fd < 0 ? ret->fd : 0;
}

int target_open_beside(struct target *ret, const struct target *backup, const char *name)
{
	static const struct backup_options replacing = { .force = true };
	struct command *command = backup->command;
	const char *path = backup->path;

	*ret = (struct target){ .command = command,
				.options = &replacing,
				.folder = backup->folder };
	if (backup->remote) {
		ret->remote = command_alloc(command, sizeof *ret->remote);
		*ret->remote = (struct remote){ .s3 = backup->remote->s3, .name = name };
		path = command_text(command, "%.*s", (int)strcspn(path, "?"), path);
	}
	ret->path =
		command_text(command, "%.*s%s", (int)(base_name(path) - path), path, name);
	ret->fd = unnamed_open(command, ret->folder, &ret->temporary);
	return ret->fd < 0 ? ret->fd : 0;
}

void target_close(struct target *target)
{
	fd_close(&target->fd);
	path_removep(&target->temporary);
}

/* ---- finishing ---- */

static int publish(struct target *target)
{
	struct command *command = target->command;
	const char *own = command_text(command, "/proc/self/fd/%d", target->fd);
	const char *path = target->path, *first = path;
	int r = fsync(target->fd);

	/* A link cannot replace a file. */
	if (target->options->force)
		first = command_text(command, "%s.%d", path, (int)getpid());
	if (r == 0 && !target->temporary) {
		r = linkat(AT_FDCWD, own, AT_FDCWD, first, AT_SYMLINK_FOLLOW);
		target->temporary = r == 0 && first != path ? first : NULL;
	}
	if (r < 0 || (target->temporary && rename(target->temporary, path) < 0))
		return path_fail(&command->error, -errno, "write", path);
	target->temporary = NULL;
	return folder_sync(target->folder, &command->error);
}

static int expired_remove(const struct target *target)
{
	struct command *command = target->command;
	const char **names;
	size_t n;
	int r = backup_list(command, target->folder, "*", &names, &n);

	if (r < 0)
		return r;
	keep_find_expired(target, names, &n);
	r = chains_expire(target, names, &n);
	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++) {
		const char *path = command_text(command, "%s/%s", target->folder, names[i]);

		if (unlink(path) < 0 && errno != ENOENT)
			return path_fail(&command->error, -errno, "remove", path);
	}
	return 0;
}

static int pipe_fill(int from, int to)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	ssize_t n = 1;
	int r = 0;

	for (off_t at = 0; r == 0 && n; at += n) {
		n = TEMP_FAILURE_RETRY(pread(from, chunk, sizeof chunk, at));
		r = n < 0 ? -errno : fd_write_all(to, chunk, (size_t)n);
	}
	return r;
}

int target_shell_start(const char *line, int in, int out, pid_t *ret_pid)
{
	const char *const argv[] = { "sh", "-c", line, NULL };
	struct subprocess shell = SUBPROCESS("/bin/sh", argv);

	shell.in = in;
	shell.out = out;
	shell.closes_others = true;
	return subprocess_start(&shell, ret_pid);
}

/* -EPIPE: LINE has ended, and has not read all. */
static int shell_feed(const char *line, int from, int out, int *ret_status)
{
	cell_cleanup(fd_close) int rest = -1;
	int ends[2], n_unread = 0, waited, r;
	char path[64];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	r = target_shell_start(line, ends[0], out, &pid);
	(void)close(ends[0]);
	if (r < 0) {
		(void)close(ends[1]);
		return r;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	r = pipe_fill(from, ends[1]);
	/* The pipe holds the last bytes, also if nobody takes them. */
	(void)snprintf(path, sizeof path, "/proc/self/fd/%d", ends[1]);
	rest = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	(void)close(ends[1]);
	waited = subprocess_wait(pid, ret_status);
	if (r == 0 && ioctl(rest, FIONREAD, &n_unread) == 0 && n_unread)
		r = -EPIPE;
	return r ?: waited;
}

/* Whether the file FD has binary data or base64, and not messages. */
static bool has_data(int fd)
{
	static char text[TAR_CHUNK_BYTES + 1];
	const ssize_t n = pread(fd, text, TAR_CHUNK_BYTES, 0);

	if (n <= 0)
		return false;
	text[n] = '\0';
	if (strlen(text) < (size_t)n)
		return true;
	for (const char *at = text; *at; at += strcspn(at, BASE64_LINES)) {
		const size_t len = strspn(at, BASE64_LINES);

		if (len >= ENCODED_MIN_BYTES)
			return true;
		at += len;
	}
	return false;
}

static uint64_t size_of(int fd)
{
	struct stat status;

	return fstat(fd, &status) == 0 ? (uint64_t)status.st_size : 0;
}

/* The command's messages go to stderr, since stdout has the list of contents. */
static int pipe_run(const struct target *target)
{
	cell_cleanup(fd_close) int printed = spool_open(target->command, target->folder);
	int status = 0, r;

	if (printed < 0)
		return printed;
	r = shell_feed(target->options->pipe, target->fd, printed, &status);
	if (has_data(printed) || size_of(printed) >= size_of(target->fd))
		return command_fail(
			target->command, CELL_INVALID_ARGUMENT,
			"the command of --pipe has printed data, which is not kept: redirect it inside the quotes, as in --pipe 'gzip >FILE'; for messages, add >&2");
	(void)pipe_fill(printed, STDERR_FILENO);
	if (status)
		return command_fail(target->command, CELL_FAILED_PRECONDITION,
				    "the command of --pipe has ended with status %d",
				    subprocess_code(status));
	if (r == -EPIPE)
		return command_fail(target->command, CELL_FAILED_PRECONDITION,
				    "the command of --pipe has not read the whole backup");
	if (r < 0)
		return command_fail(target->command, r,
				    "cannot run the command of --pipe: %s", strerror(-r));
	if (size_of(printed) >= PRINTED_WARN_BYTES)
		backup_warn(target->command,
			    "the command of --pipe has printed %" PRIu64
			    " bytes, which are not kept: check that it has stored the backup",
			    size_of(printed));
	return 0;
}

/* NAME with INCOMPLETE_END in place of ".tar", in its first LEN bytes. */
static const char *name_mark(struct command *command, const char *name, size_t len)
{
	const char *path = command_text(command, "%.*s", (int)len, name);

	return command_text(command, "%.*s" INCOMPLETE_END "%s",
			    (int)(len_before(path, ".tar") ?: len), path, name + len);
}

/* Under this name, an incomplete backup takes the place of no whole one. */
static void target_mark(struct target *target)
{
	struct remote *remote = target->remote;

	target->path = name_mark(target->command, target->path,
				 strcspn(target->path, remote ? "?" : ""));
	if (remote)
		remote->name = name_mark(target->command, remote->name, strlen(remote->name));
}

static int store(struct target *target, const json_t *contents)
{
	int r;

	if (target->options->pipe)
		return pipe_run(target);
	if (plan_gap(contents) && (target->options->keep || target->options->force))
		target_mark(target);
	if (target->remote)
		return remote_finish(target);
	r = publish(target);
	if (r < 0 || !target->options->keep)
		return r;
	return expired_remove(target);
}

int target_finish(struct target *target, const json_t *contents)
{
	int r;

	/* The command may empty its file, and then fail or be killed with us. */
	if (target->options->pipe)
		record_replace(target, "");
	r = store(target, contents);
	if (r == 0 && contents)
		record_schedule(target, contents);
	return r;
}

void target_note(const struct target *target, const char *what, uint64_t bytes)
{
	const char *keys = target->options->no_keys ? "without its keys"
						    : "with its keys: keep the file secret";
	struct command *command = target->command;
	char size[OUT_NUMBER_SIZE];

	/* Only the command knows whether it has stored the backup. */
	if (target->path)
		command_note(command, "saved %s in '%s', %s, %s", what, target->path,
			     out_bytes(size, bytes), keys);
	else if (target->options->read_back)
		command_note(command, "saved %s and read it back, %s, %s", what,
			     out_bytes(size, bytes), keys);
	else
		command_note(command, "the command has read the backup of %s, %s, %s", what,
			     out_bytes(size, bytes), keys);
}
