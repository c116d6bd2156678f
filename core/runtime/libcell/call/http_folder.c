/* The service of proto/http_files.proto, in every cell that marks a folder. */
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/fd.h>
#include <cell/internal/http_folder.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <http_files.cell.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <sys/syscall.h>

#define PIECE_BYTES (32 << 10)

struct folder {
	struct folder *next;
	const char *dir;
	char real[PATH_MAX]; /* the program may change its directory */
};

/* The real path of FD. Unlike realpath(), it needs no right to the folders above. */
static bool fd_path(int fd, char ret[static PATH_MAX])
{
	char link[32];
	ssize_t n;

	(void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	n = readlink(link, ret, PATH_MAX - 1);
	ret[n > 0 ? n : 0] = '\0';
	return n > 0;
}

static bool fd_is_below(int fd, int folder_fd)
{
	char path[PATH_MAX], folder[PATH_MAX];

	return fd_path(fd, path) && fd_path(folder_fd, folder) &&
	       cell_path_is_below(path, folder);
}

/* Open PATH, unless it leads out of ROOT. Returns -1 and sets errno on failure. */
static int open_beneath(int root, const char *path)
{
	/* O_NONBLOCK, because opening a FIFO would wait. */
	const struct open_how how = { .flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY,
				      .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS };
	int fd = (int)syscall(SYS_openat2, root, path, &how, sizeof how);

	if (fd >= 0 || errno != ENOSYS)
		return fd;
	/* The mode landlock refuses openat2 before Linux 6.2. */
	fd = openat(root, path, (int)how.flags);
	if (fd >= 0 && fd_is_below(fd, root))
		return fd;
	if (fd >= 0 || errno == EACCES)
		errno = EXDEV;
	fd_close(&fd);
	return -1;
}

int http_folder_open(const char *dir, const char *path, struct stat *ret_stat)
{
	cell_cleanup(fd_close) int root = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int fd;

	for (const char *at = path; (at = strchr(at, '.')); at++)
		if ((at == path || at[-1] == '/') && !starts_with(at, ".well-known/"))
			return -ENOENT;
	fd = root < 0 ? -1 : open_beneath(root, path);
	if (fd < 0)
		return errno == EXDEV || errno == ELOOP || errno == ENOTDIR ||
				       errno == ENAMETOOLONG || errno == ENXIO
			       ? -ENOENT
			       : -errno;
	if (fstat(fd, ret_stat) == 0 &&
	    (S_ISREG(ret_stat->st_mode) || S_ISDIR(ret_stat->st_mode)))
		return fd;
	(void)close(fd);
	return -ENOENT;
}

static int folders_read(struct cell_call *call, void *self, const struct http_file_range *in,
			struct http_file_piece_sink *out)
{
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), in->size_bytes ? PIECE_BYTES : 0);
	const struct folder *folder = self;
	cell_cleanup(fd_close) int fd = -1;
	struct stat st = { 0 };
	int r;

	while (folder && strcmp(folder->dir, in->dir) != 0)
		folder = folder->next;
	fd = !bytes   ? -ENOMEM
	     : folder ? http_folder_open(folder->real, in->path, &st)
		      : -ENOENT;
	if (fd < 0)
		return cell_fail(cell_error_slot(call), fd, "a file of '%s': %s", in->dir,
				 strerror(-fd));
	r = http_file_piece_send(out, &(struct http_file_piece){
					      .is_folder = S_ISDIR(st.st_mode),
					      .size_bytes = (uint64_t)st.st_size,
					      .modified_ns = (int64_t)time_ns(st.st_mtim),
					      .stamp = time_ns(st.st_ctim) + st.st_ino });
	for (uint64_t done = 0; r == 0 && done < in->size_bytes;) {
		uint64_t left = in->size_bytes - done;
		ssize_t n = pread(fd, bytes, left < PIECE_BYTES ? left : PIECE_BYTES,
				  (off_t)(in->offset + done));

		if (n <= 0)
			return cell_fail(cell_error_slot(call), CELL_DATA_LOSS,
					 "a file of '%s' ends early", in->dir);
		r = http_file_piece_send(out,
					 &(struct http_file_piece){ .n_content = (size_t)n,
								    .content = bytes });
		done += (uint64_t)n;
	}
	return r;
}

struct folders {
	struct cell_call *call;
	struct folder *first;
	int r;
};

/* A cell without files starts in its state folder, which "." must not show. */
static bool is_in_state(int fd)
{
	const char *path = getenv("CELL_STATEDIR");
	cell_cleanup(fd_close) int state = path ? open(path, O_PATH | O_CLOEXEC) : -1;

	return state >= 0 && fd_is_below(fd, state);
}

/* Without bwrap the folders above may be closed to us. Then a descriptor stands in. */
static bool folder_find(struct folder *folder)
{
	cell_cleanup(fd_close) int fd = open(folder->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || (*folder->dir != '/' && is_in_state(fd)) || !fd_path(fd, folder->real))
		return false;
	if (access(folder->real, X_OK) == 0)
		return true;
	(void)snprintf(folder->real, sizeof folder->real, "/proc/self/fd/%d", fd);
	fd = -1;
	return true;
}

static void on_folder(void *userdata, const char *text, size_t len)
{
	struct folders *all = userdata;
	struct folder *folder = cell_arena_alloc(cell_arena(all->call), sizeof *folder);
	const char *dir = cell_arena_strndup(cell_arena(all->call), text, len);

	if (!folder || !dir) {
		all->r = no_memory(cell_error_slot(all->call), "a folder");
		return;
	}
	*folder = (struct folder){ .next = all->first, .dir = dir };
	all->first = folder;
	if (!folder_find(folder))
		all->r = cell_fail(
			cell_error_slot(all->call), CELL_FAILED_PRECONDITION,
			"it does not see the folder '%s'; check the name, or add `%s = %s` under "
			"[sandbox]",
			dir, *dir == '/' ? "read-only" : "files", dir);
}

int server_expose_folders(struct runtime *rt, struct cell_call *call,
			  const struct ops_schema_report *report, bool *ret_has_any)
{
	static const struct http_folders_handlers handlers = { folders_read };
	struct folders all = { .call = call };
	struct method_entry *entry;
	int r;

	http_marks_folders(report, on_folder, &all);
	*ret_has_any = all.first;
	if (all.r < 0 || !all.first)
		return all.r;
	/* As a service of the control connection it stays out of the cell's schema. */
	r = server_register(rt, &http_folders_service, &handlers, all.first, true,
			    cell_error_slot(call));
	if (r < 0)
		return r;
	entry = server_find(rt, CELL_CHANNEL_APP, http_folders_service.methods->hash);
	entry->is_control = false;
	entry->is_exposed = true;
	return 0;
}
