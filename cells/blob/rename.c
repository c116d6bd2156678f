#include "rename.h"

#include "names.h"

#include <cell/internal/encode.h>
#include <cell/internal/inventory.h>
#include <cell/internal/path.h>
#include <cell/internal/release.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* The file PROGRAM.release is a message Release. */
#define SUFFIX   ".release"
#define FILE_MAX (2 * RELEASE_VERSIONS_MAX * DECLARATIONS_MAX_BYTES)

/* The last release of a program, if that has a bucket, or a renamed cell. */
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

static bool is_of_use(const struct ops_release *release)
{
	for (size_t i = 0; i < release->n_versions; i++) {
		const struct ops_declarations *version = &release->versions[i];

		/* The bucket may move, and its cell then has it as long as it declares it. */
		for (size_t k = 0; k < version->n_items; k++)
			if (declares_bucket(&version->items[k]))
				return true;
		for (size_t k = 0; k < version->n_renamed; k++)
			if (item_name(version->renamed[k].item, "cell"))
				return true;
	}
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

static int renames_add(struct blob *blob, struct cell_bytes file, struct cell_error *err)
{
	struct renames *renames = calloc(1, sizeof *renames);
	int r;

	if (!renames)
		return no_memory(err, "a release");
	renames->next = blob->renames;
	blob->renames = renames;
	r = message_decode(&renames->arena, &ops_release_type, file, &renames->release, err);
	if (r < 0)
		link_remove(&blob->renames);
	return r;
}

static const char *path_of(const struct blob *blob, const char *program, char out[PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/%s" SUFFIX, blob->state, program);
	return out;
}

/* Without its schemas. `at` is NULL without memory. */
static struct cell_bytes release_encode(struct cell_arena *arena, struct ops_release release)
{
	struct ops_declarations versions[RELEASE_VERSIONS_MAX];

	for (size_t i = 0; i < release.n_versions; i++) {
		versions[i] = release.versions[i];
		versions[i].schema = NULL;
	}
	release.versions = versions;
	return message_encode(arena, &ops_release_type, &release);
}

static int renames_store(struct blob *blob, struct cell_call *call,
			 const struct ops_release *release)
{
	const struct cell_bytes file = release_encode(cell_arena(call), *release);
	struct renames **link = link_find(blob, release->program);
	struct cell_bytes old = { 0 };
	char path[PATH_MAX];
	int r;

	if (!file.at)
		return no_memory(cell_error_slot(call), "a release");
	if (*link)
		old = release_encode(cell_arena(call), (*link)->release);
	if (old.at && old.len == file.len && memcmp(old.at, file.at, file.len) == 0)
		return 0;
	r = path_put(path_of(blob, release->program, path), file.at, file.len, 0600,
		     PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write", path);
	if (*link)
		link_remove(link);
	return renames_add(blob, file, cell_error_slot(call));
}

int renames_forget(struct blob *blob, struct cell_call *call, const char *program)
{
	struct renames **link = link_find(blob, program);
	char path[PATH_MAX];

	if (!*link)
		return 0;
	link_remove(link);
	return path_remove(path_of(blob, program, path), cell_error_slot(call));
}

int renames_note(struct blob *blob, struct cell_call *call, const struct ops_release *release)
{
	const struct renames *old = *link_find(blob, release->program);
	struct ops_release ended;

	if (is_of_use(release))
		return renames_store(blob, call, release);
	if (!old || release->n_versions)
		return renames_forget(blob, call, release->program);
	/* Its signed addresses still have its names. */
	ended = old->release;
	ended.state = OPS_RELEASE_STATE_ENDED;
	ended.is_new = false;
	return renames_store(blob, call, &ended);
}

static int file_load(struct blob *blob, struct cell_call *call, const char *name)
{
	char path[PATH_MAX], *bytes;
	size_t len;
	int r;

	(void)snprintf(path, sizeof path, "%s/%s", blob->state, name);
	r = path_read(path, FILE_MAX, cell_arena(call), &bytes, &len, cell_error_slot(call));
	if (r < 0)
		return r;
	return renames_add(blob, (struct cell_bytes){ .at = (uint8_t *)bytes, .len = len },
			   cell_error_slot(call));
}

int renames_load(struct blob *blob, struct cell_call *call)
{
	const char **files = NULL;
	size_t n = 0;
	int err = folder_list(blob->state, "*" SUFFIX, cell_arena(call), &files, &n,
			      cell_error_slot(call));

	/* The nucleus sends each release again, which replaces a damaged file. */
	for (size_t i = 0; !err && i < n; i++)
		if (file_load(blob, call, files[i]) < 0)
			cell_log(CELL_LOG_WARN, "bucket", "release_damaged", "file=%s",
				 files[i]);
	return err;
}

void renames_free(struct blob *blob)
{
	while (blob->renames)
		link_remove(&blob->renames);
}

/* ---- renamed cells ---- */

static bool has_cell(const struct ops_renamed *renamed, const char *name)
{
	for (size_t i = 0; i < renamed->n_names; i++)
		if (strcmp(item_name(renamed->names[i], "cell") ?: "", name) == 0)
			return true;
	return false;
}

/* The release of the old name may be older than the rename. */
static const struct ops_renamed *renamed_cell_find(const struct blob *blob, const char *name)
{
	const struct ops_renamed *found = NULL;

	for (const struct renames *it = blob->renames; it; it = it->next) {
		const struct ops_declarations *version = it->release.versions;

		for (size_t i = 0; it->release.n_versions && i < version->n_renamed; i++) {
			const struct ops_renamed *renamed = &version->renamed[i];

			if (!item_name(renamed->item, "cell") || !has_cell(renamed, name))
				continue;
			if (!found || renamed->n_names > found->n_names)
				found = renamed;
		}
	}
	return found;
}

bool program_is_renamed(const struct blob *blob, const char *name)
{
	return renamed_cell_find(blob, name);
}

bool programs_are_same(const struct blob *blob, const char *a, const char *b)
{
	const struct ops_renamed *cell = renamed_cell_find(blob, a);

	return strcmp(a, b) == 0 || (cell && has_cell(cell, b));
}

const char *program_first_name(const struct blob *blob, struct cell_call *call,
			       const char *name)
{
	const struct ops_renamed *cell = renamed_cell_find(blob, name);

	if (!cell)
		return name;
	return cell_arena_strdup(cell_arena(call), item_name(cell->names[0], "cell") ?: name);
}

const char *program_present_name(const struct blob *blob, const char *name)
{
	for (const struct renames *it = blob->renames; it; it = it->next)
		if (it->release.state != OPS_RELEASE_STATE_ENDED &&
		    programs_are_same(blob, it->release.program, name))
			return it->release.program;
	return name;
}

/* ---- buckets that have moved to another cell ---- */

static bool has_bucket(const struct ops_renamed *renamed, const char *name)
{
	for (size_t i = 0; i < renamed->n_names; i++)
		if (strcmp(item_bucket_name(renamed->names[i]) ?: "", name) == 0)
			return true;
	return false;
}

static size_t cells_count(const struct blob *blob, const struct ops_renamed *renamed,
			  const char *cell)
{
	size_t n = 0;

	for (size_t i = 0; i < renamed->n_cells; i++)
		n += programs_are_same(blob, renamed->cells[i], cell);
	return n;
}

/* Whether RENAMED is a bucket that both CELL and another cell have had. */
static bool is_moved(const struct blob *blob, const struct ops_renamed *renamed,
		     const char *cell)
{
	const size_t n = cells_count(blob, renamed, cell);

	return item_bucket_name(renamed->item) && n > 0 && n < renamed->n_cells;
}

/* The moved bucket of CELL with the name BUCKET, or with NULL any. Or NULL. */
static const struct ops_renamed *moved_find(const struct blob *blob, const char *cell,
					    const char *bucket)
{
	const struct ops_renamed *found = NULL;

	for (const struct renames *it = blob->renames; it; it = it->next) {
		const struct ops_declarations *version = it->release.versions;

		for (size_t i = 0; it->release.n_versions && i < version->n_renamed; i++) {
			const struct ops_renamed *renamed = &version->renamed[i];

			if (!is_moved(blob, renamed, cell) ||
			    (bucket && !has_bucket(renamed, bucket)))
				continue;
			if (!found || renamed->n_names > found->n_names)
				found = renamed;
		}
	}
	return found;
}

bool bucket_is_moved(const struct blob *blob, const struct blob_key *key)
{
	return moved_find(blob, key->program, key->bucket);
}

bool program_may_have(const struct blob *blob, const char *name, const struct blob_key *key)
{
	const struct ops_renamed *moved = moved_find(blob, key->program, key->bucket);

	if (moved)
		return cells_count(blob, moved, name) > 0;
	return programs_are_same(blob, name, key->program);
}

static bool release_declares(const struct ops_release *release,
			     const struct ops_renamed *bucket)
{
	for (size_t i = 0; i < release->n_versions; i++) {
		const struct ops_declaration *items = release->versions[i].items;

		for (size_t k = 0; k < release->versions[i].n_items; k++)
			if (declares_bucket(&items[k]) &&
			    has_bucket(bucket, item_name(items[k].name, "bucket")))
				return true;
	}
	return false;
}

bool program_owns(struct blob *blob, const char *name, const struct blob_key *key)
{
	const struct ops_renamed *moved = moved_find(blob, key->program, key->bucket);
	const struct renames *own = *link_find(blob, name);

	if (!program_may_have(blob, name, key))
		return false;
	return !moved || (own && release_declares(&own->release, moved));
}

/* Where one of the cells of RENAMED is listed, list all of them. */
static int cells_add(struct blob *blob, struct cell_call *call,
		     const struct ops_renamed *renamed)
{
	int err = 0;

	for (size_t i = 0; !err && renamed && i < blob->n_programs; i++) {
		struct blob_program program = blob->programs[i];

		if (!*program.database || !cells_count(blob, renamed, program.name))
			continue;
		for (size_t k = 0; !err && k < renamed->n_cells; k++) {
			program.name = renamed->cells[k];
			err = programs_add(blob, call, &program, 1);
		}
	}
	return err;
}

int aliases_add(struct blob *blob, struct cell_call *call, const char *name)
{
	return cells_add(blob, call, renamed_cell_find(blob, name))
		       ?: cells_add(blob, call, moved_find(blob, name, NULL));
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
