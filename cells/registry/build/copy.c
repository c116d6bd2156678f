#include "copy.h"

#include "../base/disk.h"

#include <cell/internal/manifest.h>
#include <cell/internal/packages.h>
#include <cell/internal/trust.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct entry {
	const char *name; /* for messages */
	const char *from;
	const char *to;
	unsigned depth; /* the names from copy->to down to it */
};

static int refuse(const struct copy *copy, const struct entry *entry, int code,
		  const char *why)
{
	return cell_fail(copy->err, code, "%s '%.100s' %s", copy->noun, entry->name, why);
}

static int fail(const struct copy *copy, const struct entry *entry)
{
	int code = errno;

	return refuse(copy, entry, -code,
		      string_format("cannot be copied: %s", strerror(code)));
}

/* A ".." behind a name is refused, because that name may be a link. */
static bool link_stays_inside(const struct entry *entry)
{
	char target[PATH_MAX] = "", *rest = target;
	unsigned room = entry->depth - 1;

	if (readlink(entry->from, target, sizeof target - 1) < 0 || *target == '/')
		return false;
	for (const char *name; (name = strsep(&rest, "/"));) {
		if (strcmp(name, "..") == 0 && room-- == 0)
			return false;
		if (strcmp(name, "..") != 0 && strcmp(name, ".") != 0)
			room = 0;
	}
	return true;
}

/* Count ENTRY. Returns why it must not be copied, or NULL. */
static const char *entry_admit(struct copy *copy, const struct entry *entry,
			       const struct stat *status)
{
	mode_t mode = status->st_mode;

	copy->n_bytes += (uint64_t)status->st_size;
	if (copy->n_bytes > COPY_BYTES_MAX || ++copy->n_files > COPY_FILES_MAX)
		return string_format("is beyond the limit of %u MiB in %d files",
				     (unsigned)(COPY_BYTES_MAX >> 20), COPY_FILES_MAX);
	if (entry->depth > COPY_DEPTH_MAX)
		return string_format("is more than %d folders deep", COPY_DEPTH_MAX);
	if (!copy->is_input && fnmatch("*.cell" TRUST_SIGNER_SUFFIX, entry->to, 0) == 0)
		return "claims a signer; only the registry writes such files";
	if (S_ISLNK(mode))
		return copy->is_input || link_stays_inside(entry)
			       ? NULL
			       : "is a link that leads outside";
	if (S_ISREG(mode))
		return mode & (S_ISUID | S_ISGID) ? "is setuid or setgid" : NULL;
	return S_ISDIR(mode) ? NULL : "is not a file, link or folder";
}

static int folder_make(const struct copy *copy, const struct entry *entry)
{
	struct stat status;

	if ((mkdir(entry->to, 0755) < 0 && errno != EEXIST) || lstat(entry->to, &status) < 0)
		return fail(copy, entry);
	if (!S_ISDIR(status.st_mode))
		return refuse(copy, entry, CELL_ALREADY_EXISTS, "collides with another");
	return chmod(entry->to, 0755) < 0 ? fail(copy, entry) : 0;
}

static int copy_entry(struct copy *copy, const struct entry *entry);

static int copy_folder(struct copy *copy, const struct entry *entry)
{
	struct strings names = { 0 };
	int r = folder_make(copy, entry);

	if (r == 0)
		r = folder_names(entry->from, &names, copy->err);
	for (size_t i = 0; r == 0 && i < names.n; i++) {
		const struct entry child = {
			.name = string_format("%s/%s", entry->name, names.items[i]),
			.from = string_format("%s/%s", entry->from, names.items[i]),
			.to = string_format("%s/%s", entry->to, names.items[i]),
			.depth = entry->depth + 1,
		};

		r = copy_entry(copy, &child);
	}
	return r;
}

static int copy_leaf(const struct copy *copy, const struct entry *entry, mode_t mode)
{
	int r;

	if (path_exists(entry->to))
		return copy->may_overlap ? 0
					 : refuse(copy, entry, CELL_ALREADY_EXISTS,
						  "collides with another");
	r = path_copy(entry->from, entry->to, copy->err);
	if (r == 0 && S_ISREG(mode) && chmod(entry->to, mode & S_IXUSR ? 0755 : 0644) < 0)
		return fail(copy, entry);
	return r;
}

static int copy_entry(struct copy *copy, const struct entry *entry)
{
	const struct timespec date = { .tv_sec = strtol(PACKAGES_EPOCH, NULL, 10) };
	const struct timespec dates[] = { date, date };
	struct stat status;
	const char *why;
	int r;

	if (lstat(entry->from, &status) < 0)
		return fail(copy, entry);
	why = entry_admit(copy, entry, &status);
	if (why)
		return refuse(copy, entry, CELL_PERMISSION_DENIED, why);
	r = S_ISDIR(status.st_mode) ? copy_folder(copy, entry)
				    : copy_leaf(copy, entry, status.st_mode);
	if (r == 0 && copy->is_input &&
	    utimensat(AT_FDCWD, entry->to, dates, AT_SYMLINK_NOFOLLOW) < 0)
		return fail(copy, entry);
	return r;
}

int copy_path(struct copy *copy, const char *path, const char *as)
{
	char top[PATH_MAX], real[PATH_MAX], *rest = string_copy(as);
	struct entry entry = { .name = path, .from = real, .to = copy->to };
	int r = 0;

	if (!realpath(copy->from, top) || !realpath(string_format("%s/%s", top, path), real))
		return errno == ENOENT
			       ? refuse(copy, &entry, CELL_NOT_FOUND, "does not exist")
			       : fail(copy, &entry);
	if (!cell_path_is_below(real, top))
		return refuse(copy, &entry, CELL_PERMISSION_DENIED,
			      "is a link that leads outside");
	for (const char *name; r == 0 && (name = strsep(&rest, "/"));) {
		if (!*name || strcmp(name, ".") == 0)
			continue;
		r = folder_make(copy, &entry);
		entry.to = string_format("%s/%s", entry.to, name);
		entry.depth++;
	}
	return r < 0 ? r : copy_entry(copy, &entry);
}
