#include "journal.h"

#include <cell/internal/encode.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>

#define JOURNAL_FILE "unfinished"
/* Each change writes the whole file. */
#define JOBS_MAX          10000
#define JOURNAL_MAX_BYTES (JOBS_MAX * sizeof(struct job))

struct job *job_new(struct cell_call *call, struct subjects *subjects,
		    const struct security_entry *entry)
{
	struct job *job;
	size_t n = 0;

	list_walk(job, &subjects->jobs, struct job, node)
		n++;
	job = n < JOBS_MAX ? calloc(1, sizeof *job) : NULL;
	if (!job) {
		(void)cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				  "%zu forgets have not finished; `cell security` says why",
				  n);
		return NULL;
	}
	(void)snprintf(job->subject, sizeof job->subject, "%s", entry->subject);
	job->entry = *entry;
	job->entry.subject = job->subject;
	job->entry.reason = job->setback.text;
	list_append(&subjects->jobs, &job->node);
	return job;
}

void job_free(struct job *job)
{
	list_unlink(&job->node);
	free(job);
}

int journal_list(struct cell_call *call, const struct subjects *subjects,
		 struct security_journal *journal)
{
	const struct job *job;
	int err = 0;

	list_walk(job, &subjects->jobs, struct job, node)
		if (!err)
			err = cell_append(call, journal->n_entries, journal->entries,
					  job->entry);
	return err;
}

static int file_put(struct cell_call *call, const char *name, const void *bytes, size_t len)
{
	char path[PATH_MAX];
	int r;

	(void)snprintf(path, sizeof path, "%s/%s", cell_state_folder(), name);
	r = path_put(path, bytes, len, 0600, PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	return r < 0 ? path_fail(cell_error_slot(call), r, "write", path) : 0;
}

int journal_save(struct cell_call *call, const struct subjects *subjects)
{
	struct security_journal journal = { 0 };
	struct cell_bytes bytes;
	int err = journal_list(call, subjects, &journal);

	if (err)
		return err;
	bytes = message_encode(cell_arena(call), &security_journal_type, &journal);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "the unfinished forgets");
	/* The cell must start with the node, to go on with them. */
	return file_put(call, CELL_DEPLOYED_FILE, "", 0)
		       ?: file_put(call, JOURNAL_FILE, bytes.at, bytes.len);
}

int journal_load(struct cell_call *call, struct subjects *subjects)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct security_journal journal;
	char path[PATH_MAX], *bytes;
	size_t len;
	int err;

	(void)snprintf(path, sizeof path, "%s/" JOURNAL_FILE, cell_state_folder());
	err = path_read(path, JOURNAL_MAX_BYTES, &arena, &bytes, &len, cell_error_slot(call));
	if (err)
		return err == -ENOENT ? 0 : err;
	if (message_decode(&arena, &security_journal_type,
			   (struct cell_bytes){ .at = (uint8_t *)bytes, .len = len },
			   &journal, NULL) < 0)
		return cell_refuse(
			call, CELL_DATA_LOSS,
			"'%s' is damaged; remove it, and repeat the forgets that `cell audit list` shows only as started",
			path);
	for (size_t i = 0; i < journal.n_entries; i++) {
		struct job *job = job_new(call, subjects, &journal.entries[i]);

		if (!job)
			return cell_error(call)->code;
		(void)cell_fail(&job->setback, CELL_UNAVAILABLE,
				"it goes on after a restart");
	}
	return 0;
}
