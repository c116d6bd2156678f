#include "store.h"

#include <blob.cell.h>
#include <cell/blob.h>
#include <cell/internal/encode.h>
#include <cell/own.h>
#include <stdlib.h>

/* A lone node keeps the table on its disk, until a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

struct row {
	const char *name;
	size_t n_training;
	const uint8_t *training;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(row, name, TEXT),
	CELL_OWN_BYTES(row, training),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("name", true, 0) };
static const struct cell_own_table trainings = {
	CELL_OWN_TABLE("cell_ml_trainings", row, columns, keys),
};

/* With `of`, the cell blob keeps the names, in a replicated table. */
static const struct cell_blob_bucket bucket = { .name = "models", .of = "ml" };

/* ---- trainings ---- */

int store_find_table(struct cell_call *call, const struct cell_table **ret_table)
{
	return cell_own_table_of(call, &trainings, "celldb", "ml", ret_table);
}

static int row_parse(struct cell_call *call, const struct row *row, struct ml_training *ret)
{
	const struct cell_bytes bytes = { .at = row->training, .len = row->n_training };
	struct cell_error *why = cell_error_slot(call);
	int err = message_decode(cell_arena(call), &ml_training_type, bytes, ret, why)
			  ?: declaration_check(ret->declaration, why);

	for (size_t i = 0; !err && i < ret->n_versions; i++)
		err = declaration_check(ret->versions[i].declaration, why);
	return err;
}

static int row_make(struct cell_call *call, const struct ml_training *training,
		    struct row *ret)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &ml_training_type, training);

	*ret = (struct row){ .name = training->name,
			     .training = bytes.at,
			     .n_training = bytes.len };
	return bytes.at ? 0 : no_memory(cell_error_slot(call), "a training");
}

int store_get(struct cell_call *call, const char *name, struct ml_training *ret_training)
{
	const struct cell_table *table;
	struct row row = { .name = name };

	return store_find_table(call, &table) ?: cell_table_get(call, table, 0, &row, &row)
		       ?: row_parse(call, &row, ret_training);
}

int store_list(struct cell_call *call, const struct ml_training **ret_all, size_t *ret_n)
{
	const struct ml_training *all = NULL;
	const struct cell_table *table;
	struct cell_cursor cursor;
	const struct row *row;
	size_t n = 0;
	int ended, err = store_find_table(call, &table);

	if (err)
		return err;
	cursor = cell_table_scan(call, table, &(struct cell_scan){ 0 });
	while (!err && (row = cell_cursor_next(&cursor))) {
		struct ml_training training;

		err = row_parse(call, row, &training) ?: cell_append(call, n, all, training);
	}
	ended = cell_cursor_end(&cursor);
	if (err || (ended && ended != CELL_NOT_FOUND))
		return err ?: ended;
	*ret_all = all;
	*ret_n = n;
	return 0;
}

struct changing {
	const struct cell_table *table;
	const char *name;
	store_change_fn *change;
	void *userdata;
	struct ml_training training;
};

static int change_apply(struct cell_call *call, void *userdata)
{
	struct changing *it = userdata;
	struct row before = { .name = it->name }, after;
	int err = cell_table_get(call, it->table, 0, &before, &before)
			  ?: row_parse(call, &before, &it->training);

	if (err)
		return err;
	err = it->change(call, &it->training, it->userdata)
		      ?: row_make(call, &it->training, &after);
	if (err)
		return err;
	/* So a program starts also on a full disk. */
	if (after.n_training == before.n_training &&
	    memcmp(after.training, before.training, after.n_training) == 0)
		return 0;
	return cell_table_put(call, it->table, &after);
}

int store_change(struct cell_call *call, const char *name, store_change_fn *change,
		 void *userdata, struct ml_training *ret_training)
{
	struct changing it = { .name = name, .change = change, .userdata = userdata };
	const int err =
		store_find_table(call, &it.table) ?: cell_atomically(call, change_apply, &it);

	if (!err && ret_training)
		*ret_training = it.training;
	return err;
}

int store_create(struct cell_call *call, const char *name,
		 const struct ml_declaration *declaration)
{
	struct ml_training training = { .name = name };
	const struct cell_table *table;
	struct row row;
	int err = store_get(call, name, &(struct ml_training){ 0 });

	if (err != CELL_NOT_FOUND)
		return err;
	training_declare(&training, declaration);
	err = cell_own_table(call, &trainings, &table) ?: row_make(call, &training, &row)
		      ?: cell_table_insert(call, table, &row);
	return err == CELL_ALREADY_EXISTS ? 0 : err;
}

static int models_drop(struct cell_call *, struct ml_training *training, void *)
{
	training->n_versions = 0;
	training->run = NULL;
	training->is_withdrawn = true;
	return 0;
}

static int row_delete(struct cell_call *call, void *row)
{
	const struct cell_table *table;

	return store_find_table(call, &table) ?: cell_table_delete(call, table, row);
}

/* The row goes last, so a second try finds the blobs that are left. */
int store_delete(struct cell_call *call, const char *name)
{
	return store_change(call, name, models_drop, NULL, NULL) ?: store_prune(call, name)
		       ?: cell_atomically(call, row_delete, &(struct row){ .name = name });
}

/* ---- models ---- */

static const char *object_name(struct cell_call *call, const char *name, uint64_t id)
{
	return cell_arena_printf(cell_arena(call), "%s/%016" PRIx64, name, id) ?: "";
}

int store_put_model(struct cell_call *call, const char *name, uint64_t id,
		    struct cell_bytes blob)
{
	const int err = blob_declare(call, &(struct blob_bucket){ .name = bucket.name })
				?: cell_blob_put(call, &bucket, object_name(call, name, id),
						 blob.at, blob.len, NULL);

	if (err)
		return cell_wrap(cell_error_slot(call), err, "storing the model");
	return 0;
}

int store_get_model(struct cell_call *call, const char *name,
		    const struct ml_version *version, struct cell_bytes *ret_blob)
{
	struct cell_blob object;
	int err = cell_blob_get(call, &bucket, object_name(call, name, version->id), &object);

	if (err == CELL_NOT_FOUND)
		err = CELL_DATA_LOSS;
	if (err)
		return cell_wrap(cell_error_slot(call), err, "reading version %u",
				 version->version);
	*ret_blob = (struct cell_bytes){ .at = object.data, .len = object.size };
	return 0;
}

static bool is_kept(const struct ml_training *training, uint64_t id)
{
	for (size_t i = 0; i < training->n_versions; i++)
		if (training->versions[i].id == id)
			return true;
	return training->run && training->run->id == id;
}

/* The list comes first. So the row knows the run of each listed blob. */
int store_prune(struct cell_call *call, const char *name)
{
	const char *prefix = cell_arena_printf(cell_arena(call), "%s/", name);
	struct ml_training training = { 0 };
	struct cell_blob_page page;
	int err;

	if (!prefix)
		return no_memory(cell_error_slot(call), "a name");
	err = cell_blob_list(call, &bucket, prefix, NULL, &page);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	err = store_get(call, name, &training);
	if (err == CELL_NOT_FOUND)
		err = 0;
	for (size_t i = 0; !err && i < page.n_objects; i++) {
		const char *object = page.objects[i].name;

		if (!is_kept(&training, strtoull(object + strlen(prefix), NULL, 16)))
			err = cell_blob_delete(call, &bucket, object);
	}
	return err;
}
