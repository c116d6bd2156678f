/* Committed entries become changes of a copy's store: all of one batch in one transaction. */
#include "inside.h"

#include <cell/cell.h>

struct applying {
	struct writer *writer;
	struct engine *engine;
	struct position position;
	bool alters;
	bool is_audit; /* the last transaction; the store commits behind it */
};

static int transaction_apply(struct applying *applying, const struct entry *entry,
			     uint64_t index, struct cell_error *err)
{
	struct writer *writer = applying->writer;
	struct cell_store_txn *txn = &applying->engine->txn;
	const struct position *at = &applying->position;
	struct cell_bytes changes = entry->part;
	int r = 0;

	if (entry->after.index != at->index ||
	    (at->index && entry->after.origin != at->origin))
		return FOLLOWER_FOREIGN;
	if (entry->has_pieces)
		r = changes_apply_pieces(txn, writer->spool.dir, err);
	if (r == 0 && writer->has_parts)
		r = spool_read(&writer->spool, &changes, err);
	if (r == 0 && changes.len > SPOOL_MEMORY_BYTES)
		r = cell_store_make_direct(txn, err);
	if (r == 0)
		r = changes_apply(txn, changes, &applying->alters, err);
	applying->position = (struct position){ entry->after.origin, index };
	applying->is_audit = r == 0 && changes_are_audit(changes);
	return r;
}

static int entry_apply(struct applying *applying, const struct logs_entry *logged,
		       struct cell_error *err)
{
	struct writer *writer = applying->writer;
	struct entry entry;
	int r = entry_decode(&entry, logged->data, logged->n_data, err);

	if (r < 0)
		return r;
	if (entry.flags & ENTRY_FIRST) {
		spool_reset(&writer->spool);
		writer->has_parts = !(entry.flags & ENTRY_LAST);
	} else if (!writer->has_parts) {
		return FOLLOWER_AGAIN;
	}
	if (writer->has_parts)
		spool_add(&writer->spool, entry.part.at, entry.part.len);
	if (!(entry.flags & ENTRY_LAST))
		return 0;
	r = transaction_apply(applying, &entry, logged->index, err);
	spool_reset(&writer->spool);
	writer->has_parts = false;
	return r;
}

/* As engine_end() tells readers. They cannot know which tables have changed. */
static int commit(struct applying *applying, struct cell_error *err)
{
	struct engine *engine = applying->engine;
	struct pulse *pulse = engine->pulse;
	int r = position_write(&engine->txn, applying->position, err);

	if (r < 0)
		return r;
	cell_store_make_room(&engine->txn);
	for (size_t i = 0; applying->alters && i < PULSE_ALTERED; i++)
		atomic_store(&pulse->altered[i], 0);
	atomic_fetch_add(&pulse->catalog, applying->alters);
	r = cell_store_commit(&engine->txn, err);
	atomic_fetch_add(&pulse->commits, r == 0);
	atomic_fetch_add(&pulse->catalog, applying->alters);
	return r;
}

/* The entries of BATCH from *NEXT on, up to an audit. */
static int some_apply(struct replica *replica, struct engine *engine,
		      const struct logs_batch *batch, size_t *next, struct cell_error *err)
{
	struct writer *writer = &replica->writer;
	struct applying applying = { writer, engine, writer->position, false, false };
	int r = cell_store_write(engine->store, &engine->txn, err);

	for (; r == 0 && *next < batch->n_entries && !applying.is_audit; ++*next)
		if (batch->entries[*next].index > applying.position.index)
			r = entry_apply(&applying, &batch->entries[*next], err);
	if (r == 0 && applying.position.index != writer->position.index)
		r = commit(&applying, err);
	cell_store_abort(&engine->txn);
	if (r)
		return r;
	if (applying.is_audit)
		audit_pin(replica, engine);
	writer->position = applying.position;
	atomic_store(&replica->stored, writer->position.index);
	return 0;
}

/* A positive result goes to JOB->out. */
static int run_apply(struct engine *engine, struct job *job)
{
	struct replica *replica =
		cell_container_of(engine->options.log, struct replica, writer.log);
	const struct logs_batch *batch = job->in;
	size_t next = 0;
	int r = 0;

	/* The engine does not learn of these changes, so it must not write any more. */
	replica->writer.lead = 0;
	while (r == 0 && next < batch->n_entries)
		r = some_apply(replica, engine, batch, &next, &job->err);
	*(int *)job->out = r;
	return r < 0 ? r : 0;
}

struct contents {
	bool has_parts, has_pieces;
};

static struct contents contents_of(const struct logs_batch *batch)
{
	struct contents contents = { 0 };
	struct entry entry;

	for (size_t i = 0; i < batch->n_entries; i++) {
		if (entry_decode(&entry, batch->entries[i].data, batch->entries[i].n_data,
				 NULL) < 0)
			continue;
		contents.has_parts |= entry.flags != (ENTRY_FIRST | ENTRY_LAST);
		contents.has_pieces |= entry.has_pieces;
	}
	return contents;
}

int apply_batch(struct replica *replica, struct cell_call *call,
		const struct logs_batch *batch)
{
	const struct contents contents = contents_of(batch);
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = job_new(&job, call, run_apply, &logs_batch_type, batch, sizeof(int));

	if (r < 0)
		return r;
	job->is_raw = true;
	/* A small last part may bring much work. */
	job->is_solo = contents.has_parts || contents.has_pieces;
	replica->is_applying_pieces = contents.has_pieces;
	if (contents.has_pieces)
		condition_wake(&replica->news);
	r = job_wait(&job, replica->copy->group, call);
	replica->is_applying_pieces = false;
	return r < 0 ? r : *(const int *)job->out;
}
