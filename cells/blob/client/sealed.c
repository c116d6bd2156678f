/*
 * The names of a bucket with `seal_names`. Only a program that has one links this file.
 *
 * The row of "ID/REST" has the name "ID/\HASH", and the envelope of the real name as its
 * details. The hash is keyed with a salt of that subject, which is sealed too. So after a
 * forget, no copy of the table confirms a guessed name. No real name has a backslash.
 */
#include "rows.h"

#include <cell/personal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define SALT_BYTES crypto_generichash_KEYBYTES
#define HASH_BYTES 16

static int no_room(struct cell_call *call)
{
	return cell_refuse(call, -ENOMEM, "no memory for a name");
}

/* The same rows, under the names that are stored. */
static struct rows plain_of(const struct rows *rows)
{
	return (struct rows){ .table = rows->table,
			      .owner = rows->owner,
			      .bucket = rows->bucket };
}

static struct cell_bytes details_of(const struct blob_row *row)
{
	return (struct cell_bytes){ .at = row->details, .len = row->n_details };
}

/* The length of "ID/" in NAME, or all of it. */
static size_t owner_len(const char *name)
{
	const size_t len = strcspn(name, "/");

	return name[len] ? len + 1 : len;
}

/* ---- one name ---- */

struct naming {
	const struct rows *rows;
	const struct blob_key *key;
	const struct blob_object *object; /* what it is to name; NULL makes no salt */
	const char *subject;              /* NULL: the stored name is the real one */
	struct blob_key stored;
};

/* CELL_NOT_FOUND: the subject has none, or is forgotten. */
static int salt_get(struct cell_call *call, const struct naming *it, struct cell_bytes *salt)
{
	struct blob_row row = row_at(it->rows, ROW_SALT, it->rows->bucket, it->subject);
	struct cell_bytes sealed;
	uint8_t *drawn;
	int err = cell_table_get(call, it->rows->table, 0, &row, &row);
	const bool has_row = !err;

	if (has_row)
		err = cell_personal_open(call, details_of(&row), salt);
	if (!err && !salt->at)
		err = CELL_NOT_FOUND;
	if (err != CELL_NOT_FOUND || !it->object)
		return err;
	drawn = cell_arena_alloc(cell_arena(call), SALT_BYTES);
	if (!drawn)
		return no_room(call);
	randombytes_buf(drawn, SALT_BYTES);
	*salt = (struct cell_bytes){ .at = drawn, .len = SALT_BYTES };
	err = cell_personal_seal(call, it->subject, 0, *salt, &sealed);
	if (err)
		return err;
	row.details = sealed.at;
	row.n_details = sealed.len;
	row.at = cell_time_now();
	return cell_table_put(call, it->rows->table, &row);
}

/* Set `subject` and `stored`. CELL_NOT_FOUND: no object can have that name. */
static int name_hash(struct cell_call *call, struct naming *it)
{
	const struct rows plain = plain_of(it->rows);
	const char *name = it->key->name;
	const int id_len = (int)strcspn(name, "/");
	struct cell_bytes salt = { 0 };
	char hex[2 * HASH_BYTES + 1];
	uint8_t hash[HASH_BYTES];
	int err;

	it->stored = *it->key;
	it->subject = NULL;
	if (!name[id_len])
		return 0;
	/* A program that began before the sealing may have stored it in the clear. */
	err = cell_blob_rows_find(call, &plain, it->key, &(struct blob_object){ 0 });
	if (err != CELL_NOT_FOUND)
		return err;
	it->subject = cell_arena_printf(cell_arena(call), "%s:%.*s", it->rows->sealed_kind,
					id_len, name);
	if (!it->subject)
		return no_room(call);
	err = salt_get(call, it, &salt);
	if (err)
		return err;
	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)name, strlen(name),
				 salt.at, salt.len);
	it->stored.name =
		cell_arena_printf(cell_arena(call), "%.*s/\\%s", id_len, name,
				  sodium_bin2hex(hex, sizeof hex, hash, sizeof hash));
	return it->stored.name ? 0 : no_room(call);
}

static int sealed_find(struct cell_call *call, const struct rows *rows,
		       const struct blob_key *key, struct blob_object *ret_object)
{
	const struct rows plain = plain_of(rows);
	struct naming it = { .rows = rows, .key = key };
	int err = name_hash(call, &it)
			  ?: cell_blob_rows_find(call, &plain, &it.stored, ret_object);

	/* An error's text may go into a log. */
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err, "%s has no such object", key->bucket);
	if (err)
		return err;
	ret_object->name = cell_arena_strdup(cell_arena(call), key->name);
	return ret_object->name ? 0 : no_room(call);
}

static int name_attach(struct cell_call *call, const struct naming *it)
{
	const struct cell_bytes name = { .at = (const uint8_t *)it->key->name,
					 .len = strlen(it->key->name) };
	struct blob_row row = row_at(it->rows, ROW_OBJECT, it->rows->bucket, it->stored.name);
	struct cell_bytes sealed;
	int err = cell_table_get(call, it->rows->table, 0, &row, &row)
			  ?: cell_personal_seal(call, it->subject, 0, name, &sealed);

	if (err)
		return err;
	row.details = sealed.at;
	row.n_details = sealed.len;
	return cell_table_put(call, it->rows->table, &row);
}

static int rebind(struct cell_call *call, void *userdata)
{
	struct naming *it = userdata;
	const struct rows plain = plain_of(it->rows);
	int err = name_hash(call, it);

	if (err == CELL_NOT_FOUND && !it->object)
		return 0;
	if (err)
		return err;
	err = cell_blob_rows_bind(call, &plain, &it->stored, it->object);
	if (err || !it->object || !it->subject)
		return err;
	return name_attach(call, it);
}

static int sealed_bind(struct cell_call *call, const struct rows *rows,
		       const struct blob_key *key, const struct blob_object *object)
{
	struct naming it = { .rows = rows, .key = key, .object = object };

	return cell_atomically(call, rebind, &it);
}

/* ---- lists ---- */

int cell_blob_sealed_name(struct cell_call *call, const struct blob_row *row,
			  const char **ret_name)
{
	struct cell_bytes name = { .at = (const uint8_t *)row->name };
	const int err = row->n_details ? cell_personal_open(call, details_of(row), &name) : 0;

	if (!err)
		*ret_name = (const char *)name.at;
	return err;
}

static int by_name(const void *one, const void *other)
{
	const struct blob_object *a = one, *b = other;

	return strcmp(a->name, b->name);
}

static int object_add(struct cell_call *call, struct blob_row row,
		      const struct blob_query *query, struct blob_object_list *list)
{
	const char *prefix = query->prefix->name;
	const struct cell_arena_mark mark = cell_mark(call);
	int err = cell_blob_row_keep(call, &row)
			  ?: cell_blob_sealed_name(call, &row, &row.name);

	if (err)
		return err;
	if (row.name && strncmp(row.name, prefix, strlen(prefix)) == 0 &&
	    strcmp(row.name, query->after) > 0)
		return cell_append(call, list->n_objects, list->objects, row_object(&row));
	cell_rewind(call, mark);
	return 0;
}

/* Subjects are in the order of the real names, but their rows are not. So this reads whole
 * subjects. */
static int objects_read(struct cell_cursor *cursor, const struct blob_query *query,
			size_t limit, struct blob_object_list *list)
{
	const char *prefix = query->prefix->name;
	const struct blob_row *row;
	int err = 0;

	while (!err && (row = cell_cursor_next(cursor)) &&
	       strncmp(row->name, prefix, owner_len(prefix)) == 0) {
		const char *last = list->n_objects > limit
					   ? list->objects[list->n_objects - 1].name
					   : NULL;

		if (last &&
		    (!strchr(last, '/') || strncmp(row->name, last, owner_len(last)) != 0))
			break;
		err = object_add(cursor->call, *row, query, list);
	}
	return err;
}

static int sealed_list(struct cell_call *call, const struct rows *rows,
		       const struct blob_query *query, struct blob_object_list *ret_list)
{
	const char *start = query->prefix->name;
	struct blob_row first = row_at(rows, ROW_OBJECT, rows->bucket, "");
	const struct cell_scan scan = {
		.from = &first, .n_from = 4, .to = &first, .n_to = 3
	};
	struct blob_object_list list = { .next = "" };
	const size_t limit = query_limit(query);
	struct cell_cursor cursor;
	int err, ended;

	if (strcmp(query->after, start) > 0)
		start = query->after;
	first.name = cell_arena_strndup(cell_arena(call), start, owner_len(start));
	if (!first.name)
		return no_room(call);
	cursor = cell_table_scan(call, rows->table, &scan);
	err = objects_read(&cursor, query, limit, &list);
	ended = cell_cursor_end(&cursor);
	if (err || ended)
		return err ?: ended;
	if (list.n_objects)
		qsort((void *)list.objects, list.n_objects, sizeof *list.objects, by_name);
	if (list.n_objects > limit) {
		list.n_objects = limit;
		list.next = list.objects[limit - 1].name;
	}
	*ret_list = list;
	return 0;
}

const struct cell_blob_sealing cell_blob_sealing = { .find = sealed_find,
						     .list = sealed_list,
						     .bind = sealed_bind };
