#include "policy_file.h"

#include <cell/cell.h>
#include <cell/internal/file.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define NAME "federation"

struct job {
	const char *folder;
	char text[POLICY_TEXT_MAX];
};

static int file_failed(const char *folder, int r, struct cell_error *err)
{
	return cell_fail(err, r, "%s/" NAME ": %s", folder, strerror(-r));
}

static int read_policy(struct policy *ret_policy, const char *path,
		       const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err)
{
	char text[POLICY_TEXT_MAX + 1];
	struct cell_error line = { 0 };
	ssize_t n = file_read_text(path, text, sizeof text);
	int r;

	if (n < 0)
		return cell_fail(err, (int)n, "%s: %s", path, strerror((int)-n));
	if (n == POLICY_TEXT_MAX || strlen(text) != (size_t)n)
		r = cell_fail(&line, CELL_DATA_LOSS, " no text, or longer than %d bytes",
			      POLICY_TEXT_MAX - 1);
	else
		r = policy_parse(ret_policy, text, node, &line);
	sodium_memzero(text, sizeof text);
	return r < 0 ? cell_fail(err, r, "%s:%s", path, line.text) : 0;
}

int policy_load(struct policy *ret_policy, const char *folder,
		const uint8_t node[IDENTITY_KEY_SIZE], struct cell_error *err)
{
	char path[PATH_MAX];
	struct stat status;
	int r;

	policy_wipe(ret_policy);
	if (snprintf(path, sizeof path, "%s/" NAME, folder) >= (int)sizeof path)
		return file_failed(folder, -ENAMETOOLONG, err);
	if (stat(path, &status) < 0)
		return errno == ENOENT ? 0 : file_failed(folder, -errno, err);
	r = read_policy(ret_policy, path, node, err);
	if (r == 0 && ret_policy->role == POLICY_HOLDER && status.st_mode & 077)
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"%s: others may read the mesh's key (mode %03o): chmod 600 it", path,
			(unsigned)status.st_mode & 0777);
	return r;
}

static int job_write(void *userdata)
{
	struct job *job = userdata;

	return file_replace(job->folder, NAME, job->text, NULL);
}

int policy_store(const struct policy *policy, const char *folder, struct cell_call *call,
		 struct cell_error *err)
{
	struct job *job = malloc(sizeof *job);
	int r;

	if (!job)
		return no_memory(err, "the file " NAME);
	job->folder = folder;
	(void)policy_print(policy, job->text);
	r = thread_run(call, job_write, job);
	sodium_memzero(job, sizeof *job);
	free(job);
	return r < 0 ? file_failed(folder, r, err) : 0;
}
