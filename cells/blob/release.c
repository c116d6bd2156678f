#include "release.h"

#include "names.h"
#include "rename.h"

#include <cell/internal/encode.h>
#include <cell/extend.h>
#include <cell/internal/release.h>
#include <stdio.h>

#define RETRY_MS 2000

/* All buckets of a program, those of the newest version first. */
struct wanted {
	struct blob *blob;
	const char *program;
	struct blob_bucket *buckets;
	size_t n;
	const struct ops_declarations *newest; /* NULL without a release */
	bool is_released;
	bool may_go_back;
	bool is_unmanaged; /* the buckets stay as they are, and follow starts again */
};

/* In a rollout, a bucket has the rights of both versions. */
static int bucket_widen(struct cell_call *call, struct blob_bucket *bucket,
			const struct blob_bucket *other)
{
	int err = 0;

	if (bucket->max_bytes && (!other->max_bytes || other->max_bytes > bucket->max_bytes))
		bucket->max_bytes = other->max_bytes;
	if (!*bucket->subject)
		bucket->subject = other->subject;
	for (size_t i = 0; !err && i < other->n_readers; i++)
		if (!strings_have(bucket->readers, bucket->n_readers, other->readers[i]))
			err = cell_append(call, bucket->n_readers, bucket->readers,
					  other->readers[i]);
	for (size_t i = 0; !err && i < other->n_writers; i++)
		if (!strings_have(bucket->writers, bucket->n_writers, other->writers[i]))
			err = cell_append(call, bucket->n_writers, bucket->writers,
					  other->writers[i]);
	return err;
}

static int wanted_add(struct cell_call *call, struct wanted *wanted, const uint8_t *body,
		      size_t len)
{
	struct blob_bucket bucket;
	int err = message_decode(cell_arena(call), &blob_bucket_type,
				 (struct cell_bytes){ .at = body, .len = len }, &bucket,
				 cell_error_slot(call));

	if (err)
		return err;
	return cell_append(call, wanted->n, wanted->buckets, bucket);
}

static bool is_unused(const struct wanted *wanted, const struct blob_bucket *old)
{
	if (!wanted->newest)
		return old->is_unused;
	for (size_t i = 0; i < wanted->newest->n_unused; i++) {
		const char *name = item_bucket_name(wanted->newest->unused[i]);

		if (name && bucket_has_name(old, name))
			return true;
	}
	return false;
}

/* The versions may give OLD different names. That of the newest one counts. */
static int wanted_for(struct cell_call *call, const struct wanted *wanted,
		      const struct blob_bucket *old, struct blob_bucket *bucket)
{
	int err = 0;

	*bucket = (struct blob_bucket){ .name = bucket_declared_name(old),
					.max_bytes = old->max_bytes,
					.subject = old->subject,
					.seals_names = old->seals_names,
					.is_undeclared = true,
					.is_unused = is_unused(wanted, old) };
	for (size_t i = 0; !err && i < wanted->n; i++) {
		if (!bucket_has_name(old, wanted->buckets[i].name))
			continue;
		if (bucket->is_undeclared)
			*bucket = wanted->buckets[i];
		else
			err = bucket_widen(call, bucket, &wanted->buckets[i]);
	}
	return err;
}

static int page_match(struct cell_call *call, const struct page *page, void *userdata)
{
	const struct wanted *wanted = userdata;

	program_note_table(wanted->blob, page->program.name, true);
	for (size_t i = 0; i < page->n; i++) {
		struct blob_bucket old, bucket;
		int err = bucket_decode(cell_arena(call), &page->at[i], &old,
					cell_error_slot(call));

		if (!err)
			err = wanted_for(call, wanted, &old, &bucket);
		if (err)
			return err;
		/* Another cell is about to take it, with its grants. */
		if (bucket.is_undeclared && !bucket.is_unused && wanted->may_go_back)
			continue;
		bucket.program = page->program.name;
		bucket.database = page->program.database;
		bucket.is_released = wanted->is_released;
		if (wanted->is_unmanaged)
			err = bucket_leave_release(call, &page->rows, old.name);
		else
			err = bucket_store(wanted->blob, call, &bucket, wanted->is_released);
		if (err)
			return err;
	}
	return 0;
}

/* Only a start makes a bucket. Programs in other languages do not list theirs. */
static int buckets_match(struct cell_call *call, struct wanted *wanted)
{
	int err = 0;

	for (size_t i = 0; !err && i < wanted->blob->n_programs; i++) {
		const struct blob_program program = wanted->blob->programs[i];

		if (strcmp(program.name, wanted->program) != 0 || !*program.database)
			continue;
		err = renames_apply(wanted->blob, call, program);
		if (!err)
			err = names_walk(call, program, ROW_BUCKET, page_match, wanted);
	}
	return err;
}

/* ---- releases ---- */

static int match(struct cell_call *call, void *blob, const struct ops_release *in)
{
	struct wanted wanted = { .blob = blob,
				 .program = in->program,
				 .newest = in->n_versions ? in->versions : NULL,
				 .is_released = in->n_versions > 0,
				 .may_go_back = in->may_go_back,
				 .is_unmanaged = in->state == OPS_RELEASE_STATE_UNMANAGED };
	int err = release_check(call, wanted.blob->node, in) ?: renames_note(blob, call, in);

	if (!err)
		err = aliases_add(blob, call, in->program);
	if (err || (!wanted.is_released && !wanted.is_unmanaged))
		return err;
	for (size_t i = 0; i < in->n_versions; i++) {
		const struct ops_declaration *items = in->versions[i].items;

		for (size_t k = 0; !err && k < in->versions[i].n_items; k++)
			if (declares_bucket(&items[k]))
				err = wanted_add(call, &wanted, items[k].body,
						 items[k].n_body);
	}
	return err ?: buckets_match(call, &wanted);
}

int release_serve(struct blob *blob, struct cell_call *call)
{
	static const struct ops_releases_handlers handlers = { .match = match };

	blob->started_ns = cell_now_ns();
	return cell_serve(call, &ops_releases_service, &handlers, blob);
}

/* ---- starts ---- */

/* The newest instance of a program whose buckets are known. */
struct start {
	struct start *next;
	struct blob *blob;
	char program[CELL_NAME_MAX + 1];
	uint64_t instance;
	struct cell_error trouble; /* its buckets should have lost their grants */
};

/* NULL without memory. */
static struct start *start_get(struct blob *blob, const char *program)
{
	struct start *start;

	for (start = blob->starts; start; start = start->next)
		if (strcmp(start->program, program) == 0)
			return start;
	start = cell_arena_alloc(&blob->arena, sizeof *start);
	if (!start)
		return NULL;
	*start = (struct start){ .next = blob->starts, .blob = blob };
	(void)snprintf(start->program, sizeof start->program, "%s", program);
	blob->starts = start;
	return start;
}

int release_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		      bool only_check)
{
	struct cell_call *call = cell_macro_call(work);
	const struct cell_peer *peer = cell_call_peer(call);
	struct wanted wanted = { .blob = cell_macro_self(work), .program = peer->cell };
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(work, &n);
	struct start *start;
	int err = 0;

	/* A build changes nothing: its caller is the cell macro, which has no bucket. */
	if (only_check || declared != all[0] || !*peer->cell ||
	    strcmp(peer->node, wanted.blob->node) != 0)
		return 0;
	start = start_get(wanted.blob, peer->cell);
	if (!start)
		return -ENOMEM;
	if (peer->instance > start->instance)
		start->instance = peer->instance;
	for (size_t i = 0; !err && i < n; i++)
		err = wanted_add(call, &wanted, all[i]->body, all[i]->n_body);
	if (!err)
		err = buckets_match(call, &wanted);
	if (err)
		return cell_provision_refuse(work, declared, err, "%s",
					     cell_error(call)->text);
	return 0;
}

/* Nobody waits for this, so it tries again until a newer instance starts. */
static void buckets_withdraw(struct cell_call *call, void *userdata)
{
	struct start *start = userdata;
	struct wanted none = { .blob = start->blob, .program = start->program };
	const uint64_t instance = start->instance;
	char why[CELL_ERROR_TEXT_MAX + 8];

	for (unsigned n = 0; start->instance == instance && buckets_match(call, &none) < 0;
	     n++) {
		if (n == 0)
			cell_log(CELL_LOG_WARN, "bucket", "withdraw_failed",
				 "of=%s reason=\"%s\"", start->program,
				 cell_log_quote(why, sizeof why, cell_error(call)->text));
		else
			(void)cell_fail(
				&start->trouble, CELL_UNAVAILABLE,
				"the former buckets of %s still have their grants: %s",
				start->program, cell_error(call)->text);
		if (cell_sleep_ms(call, RETRY_MS) < 0)
			return;
	}
	start->trouble = (struct cell_error){ 0 };
}

void release_note_ready(struct blob *blob, const struct core_instance_info *info)
{
	struct start *start;

	/* An older instance may have told an earlier process of this cell. */
	if (info->started_ms_ago >= (cell_now_ns() - blob->started_ns) / 1000000 ||
	    !programs_have(blob, info->cell))
		return;
	start = start_get(blob, info->cell);
	if (!start || info->instance <= start->instance)
		return;
	start->instance = info->instance;
	(void)cell_spawn_task(blob->root, buckets_withdraw, start);
}

/* ---- health ---- */

struct cell_error release_trouble(const struct blob *blob)
{
	for (const struct start *start = blob->starts; start; start = start->next)
		if (start->trouble.code)
			return start->trouble;
	return blob->undeclared;
}

static int page_check(struct cell_call *call, const struct page *page, void *found)
{
	for (size_t i = 0; i < page->n; i++) {
		struct blob_bucket bucket;
		bool has_objects = false;
		int err = bucket_decode(cell_arena(call), &page->at[i], &bucket,
					cell_error_slot(call));

		if (!err && bucket.is_undeclared && !bucket.is_unused)
			err = bucket_has_objects(call, &page->rows, bucket.name,
						 &has_objects);
		if (err)
			return err;
		if (has_objects)
			(void)cell_fail(
				found, CELL_FAILED_PRECONDITION,
				"%s no longer declares the bucket %s, which has objects; declare it again, or run `cell blob delete --prefix %s/%s ''`",
				page->program.name, bucket_declared_name(&bucket),
				page->program.name, bucket_declared_name(&bucket));
	}
	return 0;
}

void undeclared_find(struct blob *blob, struct cell_call *call)
{
	struct cell_error found = { 0 };

	/* The repair reports a table that cannot be read. */
	(void)names_walk_all(blob, call, ROW_BUCKET, page_check, &found);
	if (found.code && strcmp(found.text, blob->undeclared.text) != 0)
		cell_log(CELL_LOG_WARN, "bucket", "undeclared", "reason=\"%s\"", found.text);
	blob->undeclared = found;
}
