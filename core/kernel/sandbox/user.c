#include "user.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/log.h>

#define DEFAULT_USER "_cell"
/* A machine may have a system user of this name for its cells, with files and rights. */
#define PLAIN_USER    "cell"
#define FALLBACK_USER "nobody"
/* The uids of people begin here. */
#define FIRST_HUMAN_UID 1000
/* The overflow uid, where even "nobody" has no name. */
#define FALLBACK_ID 65534
/* Folders in folders of a state directory that change their owner. */
#define DEPTH_MAX 32
/* Entries in those folders that a later start looks at: it must stay quick. */
#define LOOK_AGAIN_MAX 10000

static void user_set(struct user *user, const char *name, uid_t uid, gid_t gid)
{
	(void)snprintf(user->name, sizeof user->name, "%s", name);
	user->uid = uid;
	user->gid = gid;
}

static bool user_look_up(struct user *user, const char *name)
{
	const struct passwd *entry = getpwnam(name);

	if (!entry)
		return false;
	user_set(user, name, entry->pw_uid, entry->pw_gid);
	return true;
}

static int find_named(struct user *user, const char *name, struct cell_error *err)
{
	const struct passwd *entry;
	unsigned long id;
	char *end;

	if (user_look_up(user, name))
		return 0;
	id = strtoul(name, &end, 10);
	if (*end || id >= (uid_t)-1)
		return cell_fail(err, -ENOENT, "there is no user '%s' to run the cell as",
				 name);
	entry = getpwuid((uid_t)id);
	user_set(user, name, (uid_t)id, entry ? entry->pw_gid : (gid_t)id);
	return 0;
}

static void default_search(struct user *user)
{
	bool has_plain = user_look_up(user, PLAIN_USER);

	if (has_plain && user->uid < FIRST_HUMAN_UID)
		return;
	if (user_look_up(user, DEFAULT_USER) || has_plain)
		return;
	if (!user_look_up(user, FALLBACK_USER))
		user_set(user, FALLBACK_USER, FALLBACK_ID, FALLBACK_ID);
}

/* The search is slow: for a name that /etc/passwd lacks, libc loads and asks other services.
 */
static void find_default(struct user *user, const char *known)
{
	if (!known || !user_look_up(user, known))
		default_search(user);
	user->is_fallback = strcmp(user->name, FALLBACK_USER) == 0;
}

void user_warn(const struct user *user)
{
	if (user->is_fallback)
		cell_log(CELL_LOG_WARN, "sandbox", "no_user",
			 "user=%s reason=\"there is no user '" DEFAULT_USER "'\"",
			 user->name);
}

void user_own(struct user *ret)
{
	const struct passwd *entry = getpwuid(getuid());

	*ret = (struct user){ 0 };
	user_set(ret, entry ? entry->pw_name : DEFAULT_USER, getuid(), getgid());
}

int user_find(struct user *ret, const char *name, const char *known, struct cell_error *err)
{
	struct user user = { .is_change = geteuid() == 0 };
	int r = 0;

	if (!user.is_change) {
		user_own(&user);
	} else if (name) {
		r = find_named(&user, name, err);
	} else {
		find_default(&user, known);
	}
	if (r < 0)
		return r;
	if (user.uid == 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "user '%s' is root; a cell may not run as root", user.name);
	*ret = user;
	return 0;
}

/*
 * The kernel checks files against the fsuid, and a change of it from 0 takes the
 * capabilities that would override, so this is exactly what USER will meet.
 */
bool user_reaches(const struct user *user, const char *path, int mode)
{
	bool does;

	if (!user->is_change)
		return access(path, mode) == 0;
	(void)setfsgid(user->gid);
	(void)setfsuid(user->uid);
	does = faccessat(AT_FDCWD, path, mode, AT_EACCESS) == 0;
	(void)setfsuid(0);
	(void)setfsgid(0);
	return does;
}

/* A walk through a state directory, which gives files to its user. */
struct gift {
	const struct user *user;
	uid_t from;    /* the earlier owner; root's files are given, too */
	bool is_again; /* the directory is the user's already */
	size_t looked; /* entries in its folders */
};

static int entry_stat(int dir_fd, const char *name, struct statx *ret_stat)
{
	return statx(dir_fd, name, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT,
		     STATX_TYPE | STATX_UID | STATX_NLINK, ret_stat);
}

/* What was mounted there later is not the cell's. */
static bool is_foreign(const struct gift *gift, const struct statx *st)
{
	return gift->is_again && (st->stx_attributes & STATX_ATTR_MOUNT_ROOT);
}

/* A file with several names is left alone: one of them may be outside. */
static bool is_due(const struct gift *gift, const struct statx *st)
{
	return (st->stx_uid == gift->from || st->stx_uid == 0) && !is_foreign(gift, st) &&
	       !S_ISBLK(st->stx_mode) && !S_ISCHR(st->stx_mode) &&
	       (S_ISDIR(st->stx_mode) || st->stx_nlink == 1);
}

static int folder_give(struct gift *gift, int folder_fd, int depth);

/* A running cell may swap the name for a link. So all is decided on the open file. */
static int entry_give(struct gift *gift, int dir_fd, const char *name, int depth)
{
	cell_cleanup(fd_close) int fd = openat(dir_fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct statx st;

	if (fd < 0 || entry_stat(fd, "", &st) < 0 || is_foreign(gift, &st))
		return 0;
	if (is_due(gift, &st)) {
		if (fchownat(fd, "", gift->user->uid, gift->user->gid, AT_EMPTY_PATH) < 0 &&
		    !gift->is_again)
			return -errno;
	} else if (st.stx_uid != gift->user->uid) {
		return 0;
	}
	return S_ISDIR(st.stx_mode) && depth < DEPTH_MAX ? folder_give(gift, fd, depth + 1)
							 : 0;
}

static int folder_give(struct gift *gift, int folder_fd, int depth)
{
	int r = 0, fd = openat(folder_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	struct dirent *entry;

	if (!dir) {
		r = gift->is_again ? 0 : -errno;
		fd_close(&fd);
		return r;
	}
	while (r == 0 && (entry = readdir(dir))) {
		if (gift->is_again && depth > 0 && ++gift->looked > LOOK_AGAIN_MAX)
			break;
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			r = entry_give(gift, fd, entry->d_name, depth);
	}
	(void)closedir(dir);
	return r;
}

int user_gets_folder(const struct user *user, int dir_fd, struct cell_error *err)
{
	struct gift gift = { .user = user };
	struct stat st;
	int r;

	if (!user->is_change || fstat(dir_fd, &st) < 0)
		return 0;
	gift.is_again = st.st_uid == user->uid;
	gift.from = gift.is_again ? 0 : st.st_uid;
	/* The top comes last, so that the next start finishes what this one could not. */
	r = folder_give(&gift, dir_fd, 0);
	if (r == 0 && !gift.is_again && fchown(dir_fd, user->uid, user->gid) < 0)
		r = -errno;
	if (r < 0)
		return cell_fail(err, r, "giving the state directory to user '%s': %s",
				 user->name, strerror(-r));
	return 0;
}

int user_become(const struct user *user, struct cell_error *err)
{
	if (!user->is_change)
		return 0;
	if (setgroups(0, NULL) < 0 || setresgid(user->gid, user->gid, user->gid) < 0 ||
	    setresuid(user->uid, user->uid, user->uid) < 0)
		return cell_fail(
			err, -errno,
			"root cannot become user '%s' here (%s): start the node as another "
			"user, or give the container the capabilities SETUID and SETGID",
			user->name, strerror(errno));
	/* Not a matter to trust to return values alone. */
	if (getuid() == 0 || geteuid() == 0 || setresuid(0, 0, 0) == 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "still root after becoming '%s'", user->name);
	return 0;
}
