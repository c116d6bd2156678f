/* Which bucket gets the names of a rename. The linker replaces the table. */
#include "blob/names.h"
#include "blob/rename.h"

#include "scratch.h"
#include "test.h"

#include <cell/internal/encode.h>
#include <cell/internal/release.h>

typeof(program_rows) __wrap_program_rows;
typeof(bucket_read) __wrap_bucket_read;
typeof(bucket_put) __wrap_bucket_put;
typeof(bucket_drop) __wrap_bucket_drop;
typeof(bucket_has_objects) __wrap_bucket_has_objects;
typeof(cell_atomically) __wrap_cell_atomically;

#define N_BUCKETS 2

static struct blob blob;
static struct blob_bucket table[N_BUCKETS];

static struct blob_bucket *table_find(const char *name)
{
	for (size_t i = 0; i < N_BUCKETS; i++)
		if (table[i].name && bucket_has_name(&table[i], name))
			return &table[i];
	return NULL;
}

int __wrap_program_rows(struct cell_call *, struct blob_program, struct rows *)
{
	return 0;
}

int __wrap_bucket_read(struct cell_call *, const struct rows *, const char *name,
		       struct blob_bucket *ret_bucket)
{
	if (!table_find(name))
		return CELL_NOT_FOUND;
	*ret_bucket = *table_find(name);
	return 0;
}

int __wrap_bucket_put(struct cell_call *, const struct rows *,
		      const struct blob_bucket *bucket)
{
	return message_copy(&blob.arena, &blob_bucket_type, bucket, table_find(bucket->name),
			    NULL);
}

int __wrap_bucket_drop(struct cell_call *, const struct rows *,
		       const struct blob_bucket *bucket)
{
	table_find(bucket->name)->name = NULL;
	return 0;
}

int __wrap_bucket_has_objects(struct cell_call *, const struct rows *, const char *name,
			      bool *ret_has)
{
	*ret_has = table_find(name)->objects > 0;
	return 0;
}

int __wrap_cell_atomically(struct cell_call *call, int (*fn)(struct cell_call *, void *),
			   void *userdata)
{
	return fn(call, userdata);
}

static const char *const names[] = { "bucket shop/photos", "bucket shop/images" };
static const struct ops_renamed renamed[] = {
	{ .item = "bucket shop/images", .names = names, .n_names = 2 },
	{ .item = "bucket shop/photos", .names = names, .n_names = 2 },
};
static const struct ops_declaration items[] = {
	{ .cell = "blob", .name = "bucket images" },
	{ .cell = "blob", .name = "bucket photos" },
};
static struct ops_declarations versions[] = {
	{ .items = &items[0], .n_items = 1, .renamed = &renamed[0], .n_renamed = 1 },
	{ .items = &items[1], .n_items = 1, .renamed = &renamed[1], .n_renamed = 1 },
};
static const struct ops_release rollout = {
	.program = "shop", .versions = versions, .n_versions = 2, .is_new = true
};
static const struct ops_release rollback = { .program = "shop",
					     .versions = &versions[1],
					     .n_versions = 1 };

static int release_apply(const struct ops_release *release)
{
	ck_assert_int_eq(renames_note(&blob, blob.root, release), 0);
	return renames_apply(&blob, blob.root,
			     (struct blob_program){ .name = "shop", .database = "celldb" });
}

static void setup(void)
{
	scratch_setup();
	blob.state = scratch;
	blob.root = cell_open("blob");
	table[0] =
		(struct blob_bucket){ .name = "photos", .declared_name = "", .objects = 1 };
	table[1] = (struct blob_bucket){ .name = "images", .declared_name = "" };
}

static void teardown(void)
{
	renames_free(&blob);
	cell_close(blob.root);
	cell_arena_deinit(&blob.arena);
	scratch_teardown();
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(an_empty_bucket_gives_way)
{
	ck_assert_int_eq(release_apply(&rollout), 0);
	ck_assert_str_eq(table_find("images")->name, "photos");
	ck_assert_ptr_null(table[1].name);
}

TEST(a_rename_outlasts_a_restart_before_the_table_is_found)
{
	const struct blob_program shop = { .name = "shop", .database = "celldb" };

	ck_assert_int_eq(renames_note(&blob, blob.root, &rollout), 0);
	renames_free(&blob);
	ck_assert_int_eq(renames_load(&blob, blob.root), 0);
	ck_assert_int_eq(renames_apply(&blob, blob.root, shop), 0);
	ck_assert_str_eq(table_find("images")->name, "photos");
}

TEST(a_bucket_with_objects_stops_the_rollout_but_not_its_rollback)
{
	table[1].objects = 1;
	ck_assert_int_eq(release_apply(&rollout), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(release_apply(&rollback), 0);
	ck_assert_str_eq(table_find("images")->name, "images");
}

TEST(an_empty_bucket_stays_while_the_old_version_may_write_it)
{
	versions[1].items = items;
	versions[1].n_items = 2;
	ck_assert_int_eq(release_apply(&rollout), CELL_FAILED_PRECONDITION);
	ck_assert_str_eq(table_find("images")->name, "images");
}

TEST(a_table_that_is_newer_than_the_rename_keeps_its_name)
{
	table[0].name = NULL;
	table[1].objects = 1;
	ck_assert_int_eq(release_apply(&rollout), 0);
	ck_assert_str_eq(table_find("photos")->name, "images");
}
