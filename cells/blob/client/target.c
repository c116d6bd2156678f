/* Declares buckets, and has the functions that need only names. */
#include "target.h"

#include <cell/extend.h>
#include <cell/personal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A bucket that this process has declared. Its address never changes. */
struct declared {
	struct declared *next;
	const struct cell_blob_bucket *bucket;
	char stored_name[BUCKET_NAME_MAX + 1];
	char sealed_kind[CELL_PERSONAL_SUBJECT_MAX + 1];
};

static void declared_end(void *state)
{
	struct declared *next = *(struct declared **)state;

	while (next) {
		struct declared *it = next;

		next = it->next;
		free(it);
	}
}

static const struct cell_slot declared_slot = { .size = sizeof(struct declared *),
						.is_shared = true,
						.on_end = declared_end };

/*
 * A cell of an earlier release would make an empty bucket for the new NAME of a renamed one.
 * It also drops the aliases of that bucket, and marks it as undeclared.
 */
static int new_name_check(struct cell_call *call, const struct rows *rows, const char *name)
{
	const struct blob_row bound = row_at(rows, ROW_BUCKET, "", "");
	const struct cell_scan scan = {
		.from = &bound, .n_from = 2, .to = &bound, .n_to = 2
	};
	struct cell_cursor cursor = cell_table_scan(call, rows->table, &scan);
	bool exists = false, may_be_renamed = false;
	const struct blob_row *row;
	int err = 0, ended;

	while (!err && (row = cell_cursor_next(&cursor))) {
		struct blob_bucket bucket;

		exists |= strcmp(row->bucket, name) == 0;
		err = blob_bucket_type.decode(&bucket, row->details, row->n_details, 0,
					      cell_arena(call), cell_error_slot(call));
		may_be_renamed |= !err && (bucket.n_aliases || bucket.is_undeclared);
	}
	ended = cell_cursor_end(&cursor);
	if (err || ended)
		return err ?: ended;
	if (exists || !may_be_renamed)
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the bucket %s may have had another name, and the cell blob of this "
		"node is too old to find it; upgrade Cell here",
		name);
}

static int declare(struct cell_call *call, const struct cell_blob_bucket *bucket,
		   const struct rows *rows, struct blob_attached *ret_attached)
{
	const struct cell_table *table = rows->table;
	const struct blob_bucket request = { .program = table->store,
					     .name = bucket->name,
					     .max_bytes = bucket->max_bytes,
					     .n_readers = names_count(bucket->readers),
					     .readers = bucket->readers,
					     .n_writers = names_count(bucket->writers),
					     .writers = bucket->writers,
					     .subject = bucket->subject,
					     .seals_names = bucket->sealing,
					     .database = table->ref->cell };
	int err = blob_attach(call, &request, ret_attached);

	if (bucket->sealing &&
	    (err == CELL_UNIMPLEMENTED || (!err && !*ret_attached->sealed_kind)))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the cell blob of this node is too old to seal the names of %s; "
			"upgrade Cell here",
			bucket->name);
	if (err != CELL_UNIMPLEMENTED)
		return err;
	*ret_attached =
		(struct blob_attached){ .stored_name = bucket->name, .sealed_kind = "" };
	return new_name_check(call, rows, bucket->name) ?: blob_declare(call, &request);
}

static void rows_complete(struct rows *rows, const struct declared *declared)
{
	rows->bucket = declared->stored_name;
	rows->sealing = declared->bucket->sealing;
	rows->sealed_kind = declared->sealed_kind;
}

static int declare_once(struct cell_call *call, const struct cell_blob_bucket *bucket,
			struct rows *rows)
{
	struct declared **first = cell_slot_get(call, &declared_slot), *it;
	struct blob_attached attached;
	int err;

	if (!first)
		return -ENOMEM;
	for (it = *first; it; it = it->next) {
		if (it->bucket == bucket) {
			rows_complete(rows, it);
			return 0;
		}
	}
	err = declare(call, bucket, rows, &attached);
	if (err)
		return err;
	for (it = *first; it; it = it->next)
		if (strcmp(it->stored_name, attached.stored_name) == 0 &&
		    strcmp(it->bucket->name, bucket->name) != 0)
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s and %s are two names of one renamed bucket; give the new bucket another name",
				it->bucket->name, bucket->name);
	it = malloc(sizeof *it);
	if (!it)
		return cell_refuse(call, -ENOMEM, "no memory for a bucket");
	*it = (struct declared){ .next = *first, .bucket = bucket };
	(void)snprintf(it->stored_name, sizeof it->stored_name, "%s", attached.stored_name);
	(void)snprintf(it->sealed_kind, sizeof it->sealed_kind, "%s", attached.sealed_kind);
	*first = it;
	rows_complete(rows, it);
	return 0;
}

static int target_init(struct target *target, struct cell_call *call,
		       const struct cell_blob_bucket *bucket, const char *name)
{
	int err;

	*target = (struct target){
		.call = cell_to_default(call),
		.key = { .program = bucket->of, .bucket = bucket->name, .name = name },
		.rows.owner = "",
	};
	if (bucket->of)
		return 0;
	err = cell_own_table(target->call, &cell_blob_table, &target->rows.table);
	if (err)
		return err;
	target->key.program = target->rows.table->store;
	return declare_once(target->call, bucket, &target->rows);
}

int cell_blob_attach(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char **ret_program)
{
	struct target target;
	int err = target_init(&target, call, bucket, "");

	if (!err && ret_program)
		*ret_program = target.key.program;
	return err;
}

int cell_blob_target(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char *name, struct target *ret_target)
{
	const struct blob_key key = { .bucket = bucket->name, .name = name };
	struct cell_error why;

	if (cell_blob_key_check(&key, &why) < 0)
		return cell_refuse(call, why.code, "%s", why.text);
	name = cell_arena_strdup(cell_arena(call), name);
	if (!name)
		return cell_refuse(call, -ENOMEM, "no memory for a name");
	return target_init(ret_target, call, bucket, name);
}

int cell_blob_target_find(const struct target *target, struct blob_object *ret_object)
{
	if (!target->rows.table)
		return blob_stat(target->call, &target->key, ret_object);
	return cell_blob_rows_find(target->call, &target->rows, &target->key, ret_object);
}

int cell_blob_stat(struct cell_call *call, const struct cell_blob_bucket *bucket,
		   const char *name, struct cell_blob *ret_object)
{
	struct blob_object object;
	struct target target;
	int err = cell_blob_target(call, bucket, name, &target);

	if (err)
		return err;
	err = cell_blob_target_find(&target, &object);
	if (!err)
		*ret_object = object_export(&object);
	return err;
}

int cell_blob_list(struct cell_call *call, const struct cell_blob_bucket *bucket,
		   const char *prefix, const char *after, struct cell_blob_page *ret_page)
{
	struct target target;
	const struct blob_query query = { .prefix = &target.key, .after = after ?: "" };
	struct blob_object_list list;
	struct cell_blob *objects;
	int err = target_init(&target, call, bucket, prefix ?: "");

	if (err)
		return err;
	if (target.rows.table)
		err = cell_blob_rows_list(target.call, &target.rows, &query, &list);
	else
		err = blob_list(target.call, &query, &list);
	if (err)
		return err;
	objects = cell_arena_calloc(cell_arena(call), list.n_objects + 1, sizeof *objects);
	if (!objects)
		return cell_refuse(call, -ENOMEM, "no memory for a list of objects");
	for (size_t i = 0; i < list.n_objects; i++)
		objects[i] = object_export(&list.objects[i]);
	*ret_page = (struct cell_blob_page){ .n_objects = list.n_objects,
					     .objects = objects,
					     .next = list.next };
	return 0;
}

int cell_blob_delete(struct cell_call *call, const struct cell_blob_bucket *bucket,
		     const char *name)
{
	struct target target;
	int err = cell_blob_target(call, bucket, name, &target);

	if (err)
		return err;
	if (!target.rows.table)
		return blob_delete(target.call, &target.key);
	return cell_blob_rows_bind(target.call, &target.rows, &target.key, NULL);
}
