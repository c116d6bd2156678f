#include "submit.h"

#include "../base/disk.h"
#include "../git/git.h"
#include "../release/sign.h"
#include "../trust/key.h"
#include "change.h"
#include "mirror.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* Each lost race has a winner, so this many publishers can start at the same moment. */
#define ATTEMPTS_MAX 32
/* Failed pushes while the index stood still. The winner may not have finished at first. */
#define STALLS_MAX            7
#define BACKOFF_MIN_MS        10u
#define BACKOFF_DOUBLINGS_MAX 7u

enum { PUSH_FAILED = 1 };

struct submission {
	struct mirror mirror;
	struct entry entry;
	const char *key;
	const char *parent;   /* the index's commit; NULL if it has none */
	const char *commit;   /* ours on top of it; NULL if there is nothing to push */
	struct ledger ledger; /* with our entry */
	unsigned n_stalls;
	bool has_switched_hash;
	struct cell_arena_mark start;
};

/* Signing may ask for a passphrase, so a signature is kept while the package is unchanged. */
static int sign_entry(struct submission *job, const char *after, struct cell_error *err)
{
	struct entry *entry = &job->entry;
	const char *expected = entry->signer;
	int r;

	if (entry->signature && !strcmp(entry->after ?: "", after ?: ""))
		return 0;
	entry->after = after;
	entry->time_s = job->ledger.now_s;
	r = sign_text(job->key, ENTRY_NAMESPACE, entry_statement(entry), &entry->signature,
		      &entry->signer, err);
	if (r == 0 && expected && strcmp(expected, entry->signer) != 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "the tag is signed by %s; publish it with that key",
				 public_key_fingerprint(expected));
	return r;
}

static int commit_entry(struct submission *job, struct cell_error *err)
{
	struct tree changes = { 0 };
	const char *identity;
	int r = ledger_append(&job->ledger, &job->entry, err);

	if (r < 0)
		return r;
	ledger_export_log(&job->ledger, &changes);
	ledger_export_package(&job->ledger, job->entry.package.name, &changes);
	/* Only the signature counts, so a user without a name in git can yank, too. */
	if (git_identity(job->mirror.repo, &identity, NULL) < 0)
		identity = string_format("cell registry <> %" PRId64 " +0000",
					 job->ledger.now_s);
	return git_write_commit(job->mirror.repo, job->parent, identity,
				entry_title(&job->entry), &changes, &job->commit, err);
}

/* Free the last attempt's ledger, which is as large as the index. Four strings outlive it. */
static void drop_ledger(struct submission *job)
{
	const char **kept[] = { &job->parent, &job->entry.after, &job->entry.signature,
				&job->entry.signer };
	enum { N_KEPT = sizeof kept / sizeof kept[0] };
	char copies[N_KEPT][FIELD_VALUE_MAX];

	for (size_t i = 0; i < N_KEPT; i++)
		(void)snprintf(copies[i], sizeof copies[i], "%s", *kept[i] ?: "");
	cell_arena_rewind(memory_arena(), job->start);
	for (size_t i = 0; i < N_KEPT; i++)
		*kept[i] = copies[i][0] ? string_copy(copies[i]) : NULL;
}

static int rebase(struct submission *job, const char *parent, struct cell_error *err)
{
	const struct listing *listing;
	int r;

	job->parent = parent;
	job->commit = NULL;
	job->n_stalls = 0;
	drop_ledger(job);
	r = mirror_load(&job->mirror, job->parent, &job->ledger, err);
	if (r < 0)
		return r;
	listing = ledger_listing(&job->ledger, job->entry.package.name);
	/* This also finds our own push whose answer was lost. */
	if (change_is_done(listing, &job->entry))
		return 0;
	r = sign_entry(job, listing->head, err);
	return r < 0 ? r : commit_entry(job, err);
}

static int attempt(struct submission *job, struct cell_error *err)
{
	const struct mirror *mirror = &job->mirror;
	const char *parent;
	int r = mirror_fetch(mirror, &parent, err);

	if (r == 0 && (!job->commit || strcmp(parent ?: "", job->parent ?: "") != 0))
		r = rebase(job, parent, err);
	if (r == 0 && job->commit) {
		r = git_push(mirror->repo, mirror->address, job->commit, MIRROR_REF, err);
		if (r == CELL_UNAVAILABLE && !job->parent && !job->has_switched_hash &&
		    git_switch_hash(mirror->repo, mirror->address, job->commit, MIRROR_REF)) {
			job->has_switched_hash = true;
			job->commit = NULL;
		}
		if (r == CELL_UNAVAILABLE && ++job->n_stalls < STALLS_MAX)
			return PUSH_FAILED;
	}
	return r < 0 ? r : mirror_save(mirror, job->commit ?: job->parent, &job->ledger, err);
}

static void back_off(unsigned n_failures)
{
	unsigned ms = BACKOFF_MIN_MS
		      << (n_failures < BACKOFF_DOUBLINGS_MAX ? n_failures
							     : BACKOFF_DOUBLINGS_MAX);

	(void)usleep((ms + randombytes_uniform(ms)) * 1000);
}

int index_submit(const struct index *index, const struct entry *entry, const char *key,
		 struct cell_error *err)
{
	struct submission job = { .mirror = mirror_of(index->address),
				  .entry = *entry,
				  .key = key };
	cell_cleanup(fd_close) int lock = -1;
	int r = path_lock(job.mirror.lock_path, &lock, err);

	job.start = cell_arena_mark(memory_arena());
	if (r == 0)
		r = attempt(&job, err);
	for (unsigned n = 1; r == PUSH_FAILED && n < ATTEMPTS_MAX; n++) {
		back_off(n);
		r = attempt(&job, err);
	}
	if (r == PUSH_FAILED)
		r = cell_fail(err, CELL_ABORTED,
			      "other publishers came first %d times; try again",
			      ATTEMPTS_MAX);
	return r < 0 ? cell_wrap(err, r, "index '%s'", index->name) : 0;
}

int indexes_submit(const char *index_name, const struct entry *entry, const char *key,
		   struct cell_error *err)
{
	const struct index *index;
	struct indexes indexes;
	struct listing listing;
	int r = indexes_open_named(&indexes, index_name, INDEX_FRESH, err);

	if (r == 0)
		r = indexes_find(&indexes, NULL, entry->package.name, &index, &listing, err);
	return r < 0 ? r : index_submit(index, entry, key ?: sign_default_key("."), err);
}
