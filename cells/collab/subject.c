#include "subject.h"

#include "name.h"
#include "older.h"
#include "store.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/own.h>
#include <cell/personal.h>
#include <string.h>

static const struct cell_column kind_columns[] = {
	CELL_OWN_COLUMN(kind, name, TEXT),
	CELL_OWN_COLUMN(kind, subject, TEXT),
};
static const struct cell_table_key kind_keys[] = { CELL_OWN_KEY("name", true, 0) };
static const struct cell_own_table kinds = {
	CELL_OWN_TABLE("cell_collab_kinds", kind, kind_columns, kind_keys),
};

/* ---- ids ---- */

static bool is_number(const char *id)
{
	return !id[strspn(id, "0123456789")] && (*id != '0' || !id[1]);
}

static bool is_uuid(const char *id)
{
	static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

	if (strlen(id) != strlen(form))
		return false;
	for (size_t i = 0; id[i]; i++)
		if (!strchr(form[i] == 'x' ? "0123456789abcdef" : "-", id[i]))
			return false;
	return true;
}

/* "7-notes" would be of the subject "7-notes", and a forget of 7 would miss it. */
static bool id_shows_subject(const char *id)
{
	return strchr(id, '/') || is_number(id) || is_uuid(id);
}

/* ---- kinds ---- */

/* An unknown one gets the subject "". This creates no table. */
static int kind_get(struct cell_call *call, const struct collab_name *name,
		    struct kind *ret_kind)
{
	struct kind kind = { .name = cell_arena_printf(cell_arena(call), "%s/%s",
						       name->program, name->kind),
			     .subject = "" };
	const struct cell_table *table;
	int err;

	*ret_kind = kind;
	if (!kind.name)
		return no_memory(cell_error_slot(call), "a name");
	err = cell_own_table_of(call, &kinds, "celldb", COLLAB_CELL, &table);
	if (err)
		return err;
	err = cell_table_get(call, table, 0, &kind, ret_kind);
	return err == CELL_NOT_FOUND ? 0 : err;
}

static int head_check(struct cell_call *call, const struct head *head, void *userdata)
{
	const struct kind *kind = userdata;

	if (!head->size_bytes)
		return 0;
	if (*kind->subject)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the documents of %s belong to %s; declare a new kind, and copy them",
			kind->name, kind->subject);
	if (id_shows_subject(head->name + strlen(kind->name) + 1))
		return 0;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"%s shows no subject; copy it to an id such as 7/notes, and remove it",
		head->name);
}

/* A forget must not miss the documents that exist. */
static int change_check(struct cell_call *call, struct kind *kind)
{
	const char *prefix = cell_arena_printf(cell_arena(call), "%s/", kind->name);

	if (!prefix)
		return no_memory(cell_error_slot(call), "a name");
	return store_each(call, prefix, head_check, kind);
}

int kind_declare(struct collab *collab, struct cell_call *call,
		 const struct collab_kind *declared)
{
	const struct collab_name name = { .program = declared->program,
					  .kind = declared->name,
					  .id = "1" };
	struct cell_arena *arena = cell_arena(call);
	const char *subject = declared->subject, *sample;
	const struct cell_table *table;
	struct kind kind;
	int err = name_join(&name, arena, &sample, cell_error_slot(call));

	if (err)
		return err;
	if (!strchr(subject, '/'))
		subject = cell_arena_printf(arena, "%s/%s", name.program, subject);
	sample = subject ? cell_arena_printf(arena, "%s:1", subject) : NULL;
	if (!sample)
		return no_memory(cell_error_slot(call), "a subject");
	if (strchr(subject, ':') || !cell_personal_is_subject(sample))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.80s' names no table of subjects", subject);
	err = kind_get(call, &name, &kind);
	if (err || strcmp(kind.subject, subject) == 0)
		return err;
	err = change_check(call, &kind) ?: older_nodes_refuse(collab, call);
	if (err)
		return err;
	kind.subject = subject;
	err = cell_own_table(call, &kinds, &table);
	if (err)
		return err;
	return cell_table_put(call, table, &kind);
}

static int kind_collect(struct cell_call *call, const struct kind *row, struct kinds *all)
{
	const struct kind kind = { .name = cell_arena_strdup(cell_arena(call), row->name),
				   .subject = cell_arena_strdup(cell_arena(call),
								row->subject) };

	if (!kind.name || !kind.subject)
		return no_memory(cell_error_slot(call), "a kind");
	return cell_append(call, all->n, all->items, kind);
}

int kinds_list(struct cell_call *call, const char *prefix, struct kinds *ret_kinds)
{
	const struct kind *row, from = { .name = prefix };
	const struct cell_table *table;
	struct cell_cursor cursor;
	int ended, err = cell_own_table_of(call, &kinds, "celldb", COLLAB_CELL, &table);

	*ret_kinds = (struct kinds){ 0 };
	if (err)
		return err;
	cursor = cell_table_scan(call, table,
				 &(struct cell_scan){
					 .from = &from, .n_from = 1, .is_prefix = true });
	while (!err && (row = cell_cursor_next(&cursor)))
		err = kind_collect(call, row, ret_kinds);
	ended = cell_cursor_end(&cursor);
	return err || ended == CELL_NOT_FOUND ? err : ended;
}

int kinds_delete(struct cell_call *call, const char *prefix)
{
	const struct cell_table *table;
	struct kinds all;
	int err = kinds_list(call, prefix, &all);

	if (err || !all.n)
		return err;
	err = cell_own_table(call, &kinds, &table);
	for (size_t i = 0; !err && i < all.n; i++)
		err = cell_table_delete(call, table, &all.items[i]);
	return err;
}

int subject_of(struct cell_call *call, const char *text, const char **ret_subject)
{
	struct collab_name name;
	const char *subject;
	struct kind kind;
	int err = name_split(text, cell_arena(call), &name, cell_error_slot(call));

	*ret_subject = "";
	if (err)
		return err;
	err = kind_get(call, &name, &kind);
	if (err || !*kind.subject)
		return err;
	subject = cell_arena_printf(cell_arena(call), "%s:%.*s", kind.subject,
				    (int)strcspn(name.id, "/"), name.id);
	if (!subject)
		return no_memory(cell_error_slot(call), "a subject");
	if (!id_shows_subject(name.id) || !cell_personal_is_subject(subject))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"the document's id must be the id of its %s, a slash and a name, such as 7/notes",
			kind.subject);
	*ret_subject = subject;
	return 0;
}

/* ---- records ---- */

static int forgotten_refuse(struct cell_call *call)
{
	return cell_refuse(call, CELL_NOT_FOUND, "the document's subject is forgotten");
}

/* A missing key may come back, so the document is not damaged. */
static int keys_blame(struct cell_call *call)
{
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "the key of a document");
}

int record_seal(struct cell_call *call, const char *subject, struct cell_bytes *encoded)
{
	static const struct cell_bytes broken = { .at = (const uint8_t *)"\xff", .len = 1 };
	struct collab_record record = { .n_updates = 1, .updates = &broken };
	struct cell_bytes envelope;
	const int err = cell_personal_seal(call, subject, 0, *encoded, &envelope);

	if (err == CELL_FAILED_PRECONDITION)
		return forgotten_refuse(call);
	if (err)
		return keys_blame(call);
	record.sealed = envelope.at;
	record.n_sealed = envelope.len;
	*encoded = message_encode(cell_arena(call), &collab_record_type, &record);
	return encoded->at ? 0 : no_memory(cell_error_slot(call), "a record");
}

int record_open(struct cell_call *call, struct collab_record *record)
{
	struct cell_bytes bytes = { .at = record->sealed, .len = record->n_sealed };

	if (!bytes.len)
		return 0;
	if (cell_personal_open(call, bytes, &bytes) < 0)
		return keys_blame(call);
	if (!bytes.at)
		return forgotten_refuse(call);
	if (message_decode(cell_arena(call), &collab_record_type, bytes, record, NULL) < 0)
		return cell_refuse(call, CELL_DATA_LOSS, "a record is damaged");
	return 0;
}
