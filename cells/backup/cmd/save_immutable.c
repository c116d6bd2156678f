/*
 * Folders with the rule `immutable`, such as the contents of objects. Rows name their files.
 * A file is whole before a row names it, and the cell removes none while we lock the folder.
 * So we lock before the tables are saved, and copy afterwards: no file goes in between.
 *
 * Several servers have the same file. Each part asks the leader which of its files are new,
 * by a hash of name and bytes. So a damaged copy does not keep the good one out.
 */
#include "mesh.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>

/* The leader's reply has a character for each, and must fit into a step. */
#define OFFER_MAX 1000
#define DEPTH_MAX 4

struct folder {
	struct saving *saving;
	const struct facts *facts;
	const char *member;
	int fd;
	unsigned depth;
	uint64_t *saved_bytes;
	int64_t since_ms; /* older files are saved already */
};

const char *immutable_folder(struct saving *saving, const struct facts *facts)
{
	const char *name = facts_get(facts, "backup-files", "immutable");

	if (!name || save_is_without(saving, facts->name))
		return NULL;
	return command_text(saving->command, "%s%s/%s", facts->name,
			    facts_state_suffix(facts, saving->node.statedir), name);
}

/* The cell may have made a link, so none is followed. *RET_FD is -1 if NAME is missing. */
static int entry_open(struct saving *saving, int parent, const char *name, int *ret_fd)
{
	*ret_fd = openat(parent, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (*ret_fd < 0 && errno != ENOENT)
		return path_fail(&saving->command->error, -errno, "read", name);
	return 0;
}

int immutable_lock(struct saving *saving, const struct facts *facts, int *fd)
{
	const char *name = immutable_folder(saving, facts), *path;
	int r;

	if (!name)
		return 0;
	path = command_text(saving->command, "%s/%s", saving->node.statedir, name);
	r = entry_open(saving, AT_FDCWD, path, fd);
	if (*fd >= 0 && TEMP_FAILURE_RETRY(flock(*fd, LOCK_SH)) < 0)
		return path_fail(&saving->command->error, -errno, "lock", path);
	return r;
}

/* Null for a folder, and for what cannot be read: the leader wants all of those. */
static json_t *entry_hash(const struct folder *folder, const char *name)
{
	static uint8_t chunk[TAR_CHUNK_BYTES];
	cell_cleanup(fd_close) int fd =
		openat(folder->fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	crypto_generichash_state state;
	uint8_t hash[crypto_generichash_BYTES_MIN];
	char digits[2 * sizeof hash + 1];
	ssize_t n;

	if (fd < 0)
		return json_null();
	(void)crypto_generichash_init(&state, NULL, 0, sizeof hash);
	(void)crypto_generichash_update(&state, (const uint8_t *)folder->member,
					strlen(folder->member) + 1);
	(void)crypto_generichash_update(&state, (const uint8_t *)name, strlen(name) + 1);
	while ((n = read(fd, chunk, sizeof chunk)) > 0)
		(void)crypto_generichash_update(&state, chunk, (size_t)n);
	if (n < 0)
		return json_null();
	(void)crypto_generichash_final(&state, hash, sizeof hash);
	return json_string(sodium_bin2hex(digits, sizeof digits, hash, sizeof hash));
}

/* WANTED gets an 'n' for each of the N NAMES that another part saves. */
static int entries_offer(const struct folder *folder, const char **names, size_t n,
			 char wanted[static OFFER_MAX + 1])
{
	struct part *part = folder->saving->part;
	json_t *hashes;
	int r;

	if (!part || !part->may_offer)
		return 0;
	hashes = json_array();
	for (size_t i = 0; i < n; i++)
		if (json_array_append_new(hashes, entry_hash(folder, names[i])) < 0)
			break;
	r = part_answer(part, json_pack("{s:o}", "offer", hashes));
	if (r == 0)
		(void)snprintf(wanted, OFFER_MAX + 1, "%s", show_text(part->step, "wanted"));
	return r;
}

static int folder_save(const struct folder *folder);

static int entry_save(const struct folder *folder, const char *name)
{
	struct saving *saving = folder->saving;
	cell_cleanup(fd_close) int fd = -1;
	struct folder below = *folder;
	char member[PATH_MAX];
	struct stat status;
	int r = entry_open(saving, folder->fd, name, &fd);

	if (fd < 0)
		return r;
	(void)snprintf(member, sizeof member, "%s/%s", folder->member, name);
	if (treatment_of_file(folder->facts, member + strlen("state/")).flags & TREAT_NEVER)
		return 0;
	if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) {
		*folder->saved_bytes += (uint64_t)status.st_size;
		return tar_add(&saving->tar, member, &status, fd, NULL,
			       &saving->command->error);
	}
	below.member = member;
	below.fd = fd;
	if (++below.depth > DEPTH_MAX)
		return path_fail(&saving->command->error, -ENAMETOOLONG, "read", member);
	return folder_save(&below);
}

static int entries_save(const struct folder *folder, const char **names, size_t n)
{
	char wanted[OFFER_MAX + 1] = "";
	int r = entries_offer(folder, names, n, wanted);

	for (size_t i = 0; r == 0 && i < n; i++)
		if (wanted[i] != 'n')
			r = entry_save(folder, names[i]);
	return r;
}

/* Drop from the N NAMES the files that have not changed lately. Returns how many stay. */
static size_t entries_choose(const struct folder *folder, const char **names, size_t n)
{
	size_t n_chosen = 0;

	for (size_t i = 0; i < n; i++) {
		struct stat status;

		if (!folder->since_ms ||
		    fstatat(folder->fd, names[i], &status, AT_SYMLINK_NOFOLLOW) < 0 ||
		    S_ISDIR(status.st_mode) ||
		    (status.st_ctim.tv_sec + 1) * 1000 > folder->since_ms)
			names[n_chosen++] = names[i];
	}
	return n_chosen;
}

static int folder_save(const struct folder *folder)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct command *command = folder->saving->command;
	const struct stat status = { .st_mode = S_IFDIR | 0700 };
	const char **names;
	size_t n;
	int r = folder_list(command_text(command, "/proc/self/fd/%d/", folder->fd), "*",
			    &arena, &names, &n, NULL);

	if (r < 0)
		return path_fail(&command->error, r, "read", folder->member);
	n = entries_choose(folder, names, n);
	if (n || !folder->since_ms)
		r = tar_add(&folder->saving->tar, folder->member, &status, -1, NULL,
			    &command->error);
	for (size_t i = 0; r == 0 && i < n; i += OFFER_MAX)
		r = entries_save(folder, names + i, n - i < OFFER_MAX ? n - i : OFFER_MAX);
	return r;
}

int immutable_save(struct saving *saving, const struct facts *facts, int *fd)
{
	uint64_t bytes = 0;
	struct folder folder = { .saving = saving, .facts = facts, .saved_bytes = &bytes };
	/* The cell may have made its folder since the backup began. */
	int r = *fd < 0 ? immutable_lock(saving, facts, fd) : 0;

	if (r < 0 || *fd < 0)
		return r;
	folder.fd = *fd;
	folder.since_ms = cursor_since_ms(saving);
	folder.member =
		command_text(saving->command, "state/%s", immutable_folder(saving, facts));
	bar_step(&saving->bar, "saving", folder.member, 0);
	r = folder_save(&folder);
	if (r < 0)
		return save_blame(saving, r, facts->name);
	if (bytes)
		save_note(saving, facts->name, "objects", bytes);
	return 0;
}
