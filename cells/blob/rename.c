#include "rename.h"

#include "names.h"

#include <cell/internal/encode.h>
#include <cell/internal/inventory.h>
#include <cell/internal/release.h>
#include <stdlib.h>

/* The last release of a program, if that has a renamed bucket. */
struct renames {
	struct renames *next;
	struct cell_arena arena;
	struct ops_release release;
};

const char *item_bucket_name(const char *item)
{
	const char *path = item_name(item, "bucket");
	const char *slash = path ? strchr(path, '/') : NULL;

	if (!slash || cell_blob_bucket_check(slash + 1, &(struct cell_error){ 0 }) < 0)
		return NULL;
	return slash + 1;
}

/* ---- remembering ---- */

static bool has_renamed_bucket(const struct ops_release *release)
{
	for (size_t i = 0; i < release->n_versions; i++)
		for (size_t k = 0; k < release->versions[i].n_renamed; k++)
			if (item_bucket_name(release->versions[i].renamed[k].item))
				return true;
	return false;
}

/* The link to PROGRAM's entry, or the one at the end of the list. */
static struct renames **link_find(struct blob *blob, const char *program)
{
	struct renames **link = &blob->renames;

	while (*link && strcmp((*link)->release.program, program) != 0)
		link = &(*link)->next;
	return link;
}

static void link_remove(struct renames **link)
{
	struct renames *renames = *link;

	*link = renames->next;
	cell_arena_deinit(&renames->arena);
	free(renames);
}

int renames_note(struct blob *blob, struct cell_call *call, const struct ops_release *release)
{
	struct renames **link = link_find(blob, release->program), *renames;
	int err;

	if (*link)
		link_remove(link);
	if (!has_renamed_bucket(release))
		return 0;
	renames = calloc(1, sizeof *renames);
	if (!renames)
		return no_memory(cell_error_slot(call), "a release");
	renames->next = blob->renames;
	blob->renames = renames;
	err = message_copy(&renames->arena, &ops_release_type, release, &renames->release,
			   cell_error_slot(call));
	if (err)
		link_remove(&blob->renames);
	return err;
}

void renames_free(struct blob *blob)
{
	while (blob->renames)
		link_remove(&blob->renames);
}

/* ---- applying ---- */

struct renaming {
	struct rows rows;
	const struct ops_release *release;
	const struct ops_renamed *renamed;
	bool may_refuse; /* an undo must get through */
};

static bool version_declares(const struct ops_declarations *version,
			     const struct blob_bucket *bucket)
{
	for (size_t i = 0; i < version->n_items; i++)
		if (declares_bucket(&version->items[i]) &&
		    bucket_has_name(bucket, item_name(version->items[i].name, "bucket")))
			return true;
	return false;
}

enum { NAME_TAKEN = 1 };

/* OTHER has a name that BUCKET is to get. Drop it, or return NAME_TAKEN if it is in use. */
static int other_drop(struct cell_call *call, const struct renaming *it,
		      const struct blob_bucket *bucket, const struct blob_bucket *other)
{
	bool has_objects = false;
	int err;

	for (size_t i = 0; i < it->release->n_versions; i++)
		if (version_declares(&it->release->versions[i], bucket) &&
		    version_declares(&it->release->versions[i], other))
			return NAME_TAKEN;
	err = bucket_has_objects(call, &it->rows, other->name, &has_objects);
	if (err)
		return err;
	if (has_objects)
		return NAME_TAKEN;
	return bucket_drop(call, &it->rows, other);
}

static int alias_add(struct cell_call *call, const struct renaming *it,
		     struct blob_bucket *bucket, const char *name)
{
	struct blob_bucket other;
	int r = bucket_read(call, &it->rows, name, &other);

	if (r == 0)
		r = other_drop(call, it, bucket, &other);
	else if (r == CELL_NOT_FOUND)
		r = 0;
	if (r == 0)
		return cell_append(call, bucket->n_aliases, bucket->aliases, name);
	if (r != NAME_TAKEN)
		return r;
	if (!it->may_refuse || strcmp(name, item_bucket_name(it->renamed->item)) != 0)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the bucket %s cannot become %s, which has objects or is still declared; choose another name",
		bucket_declared_name(bucket), name);
}

/* The first name that the table has. A table that is newer than a rename lacks the older
 * ones. */
static int first_read(struct cell_call *call, const struct renaming *it,
		      struct blob_bucket *ret_bucket)
{
	int err = CELL_NOT_FOUND;

	for (size_t i = 0; err == CELL_NOT_FOUND && i < it->renamed->n_names; i++) {
		const char *name = item_bucket_name(it->renamed->names[i]);

		if (name)
			err = bucket_read(call, &it->rows, name, ret_bucket);
	}
	return err;
}

static int aliases_write(struct cell_call *call, void *userdata)
{
	const struct renaming *it = userdata;
	struct blob_bucket bucket;
	size_t n_before;
	int err = first_read(call, it, &bucket);

	if (err)
		return err;
	n_before = bucket.n_aliases;
	for (size_t i = 0; !err && i < it->renamed->n_names; i++) {
		const char *name = item_bucket_name(it->renamed->names[i]);

		if (name && !bucket_has_name(&bucket, name))
			err = alias_add(call, it, &bucket, name);
	}
	if (err || bucket.n_aliases == n_before)
		return err;
	return bucket_put(call, &it->rows, &bucket);
}

static int version_apply(struct cell_call *call, struct renaming *it,
			 const struct ops_declarations *version)
{
	for (size_t i = 0; i < version->n_renamed; i++) {
		int err;

		it->renamed = &version->renamed[i];
		if (!item_bucket_name(it->renamed->item))
			continue;
		err = cell_atomically(call, aliases_write, it);
		if (err && err != CELL_NOT_FOUND)
			return err;
	}
	return 0;
}

int renames_apply(struct blob *blob, struct cell_call *call, struct blob_program program)
{
	const struct renames *renames = *link_find(blob, program.name);
	struct ops_release release;
	struct renaming it = { .release = &release };
	int err;

	if (!renames)
		return 0;
	/* Another release may come during a wait. */
	err = message_copy(cell_arena(call), &ops_release_type, &renames->release, &release,
			   cell_error_slot(call));
	if (!err)
		err = program_rows(call, program, &it.rows);
	for (size_t i = 0; !err && i < release.n_versions; i++) {
		it.may_refuse = i == 0 && release.is_new;
		err = version_apply(call, &it, &release.versions[i]);
	}
	return err;
}
