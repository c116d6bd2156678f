#include "store.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/stat.h>

#define NAME      "federation"
#define TEMPORARY NAME ".new"

struct job {
	const char *folder;
	int done; /* an eventfd */
	int result;
	size_t len;
	char text[POLICY_TEXT_MAX];
};

static int open_folder(const char *folder)
{
	return open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static int file_failed(const char *folder, int r, struct cell_error *err)
{
	return cell_fail(err, r, "%s/" NAME ": %s", folder, strerror(-r));
}

static int read_policy(struct policy *ret_policy, int fd, const char *folder,
		       const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err)
{
	char text[POLICY_TEXT_MAX + 1];
	struct cell_error line = { 0 };
	ssize_t n = read(fd, text, POLICY_TEXT_MAX);
	int r;

	if (n < 0)
		return file_failed(folder, -errno, err);
	text[n] = '\0';
	if (n == POLICY_TEXT_MAX || strlen(text) != (size_t)n)
		r = cell_fail(&line, CELL_DATA_LOSS, " no text, or longer than %d bytes",
			      POLICY_TEXT_MAX - 1);
	else
		r = policy_parse(ret_policy, text, node, &line);
	sodium_memzero(text, sizeof text);
	return r < 0 ? cell_fail(err, r, "%s/" NAME ":%s", folder, line.text) : 0;
}

int policy_load(struct policy *ret_policy, const char *folder,
		const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err)
{
	cell_cleanup(fd_close) int dir = open_folder(folder);
	cell_cleanup(fd_close) int fd =
		dir < 0 ? -1
			: openat(dir, NAME, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	struct stat status;
	int r;

	policy_wipe(ret_policy);
	if (fd < 0 || fstat(fd, &status) < 0)
		return errno == ENOENT ? 0 : file_failed(folder, -errno, err);
	r = read_policy(ret_policy, fd, folder, node, err);
	if (r == 0 && ret_policy->role == POLICY_HOLDER && status.st_mode & 077)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "%s/" NAME
				 ": others may read the mesh's key (mode %03o): chmod 600 it",
				 folder, (unsigned)status.st_mode & 0777);
	return r;
}

static int replace(const struct job *job)
{
	cell_cleanup(fd_close) int dir = open_folder(job->folder);
	cell_cleanup(fd_close) int fd = -1;
	int r;

	if (dir < 0)
		return -errno;
	/* A file that was left may have another mode. */
	(void)unlinkat(dir, TEMPORARY, 0);
	fd = openat(dir, TEMPORARY, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	r = fd_write_all(fd, job->text, job->len);
	if (r == 0 &&
	    (fsync(fd) < 0 || renameat(dir, TEMPORARY, dir, NAME) < 0 || fsync(dir) < 0))
		r = -errno;
	if (r < 0)
		(void)unlinkat(dir, TEMPORARY, 0);
	return r;
}

static void *run(void *userdata)
{
	struct job *job = userdata;

	job->result = replace(job);
	(void)eventfd_write(job->done, 1);
	return NULL;
}

int policy_store(const struct policy *policy, const char *folder, struct cell_call *call,
		 struct cell_error *err)
{
	struct job *job = malloc(sizeof *job);
	pthread_t thread;
	int r;

	if (!job)
		return no_memory(err, "the file " NAME);
	job->folder = folder;
	job->len = policy_print(policy, job->text);
	job->done = eventfd(0, EFD_CLOEXEC);
	r = job->done < 0 ? -errno : -pthread_create(&thread, NULL, run, job);
	if (r == 0) {
		/* If the program ends meanwhile, the write is finished all the same. */
		(void)cell_wait_readable(call, job->done);
		(void)pthread_join(thread, NULL);
		r = job->result;
	}
	fd_close(&job->done);
	sodium_memzero(job, sizeof *job);
	free(job);
	return r < 0 ? file_failed(folder, r, err) : 0;
}
