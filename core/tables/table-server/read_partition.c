/* The arguments partitions, shard_by and replica of a table. */
#include "read.h"

#include <cell/cell.h>
#include <cell/internal/table/former.h>
#include <string.h>

#define SHARDS_DEFAULT 8

/* PostgreSQL checks each partition alone. */
static void check_key(struct read *read, const struct read_key *key, size_t column)
{
	const char *name = read->columns[column].column.name, *ns = read->provider->ns;

	for (size_t i = 0; i < key->n; i++)
		if (key->columns[i] == column)
			return;
	(void)READ_REFUSE(read, key->at, NULL,
			  "%s lacks '%s', so it would be unique only within a partition",
			  key == read->keys ? "the key" : "this index", name);
	if (key == read->keys)
		cell_macro_note(read->work, "put [[%s::key]] on '%s', too", ns, name);
	else
		cell_macro_note(read->work, "add '%s' to it, or write %s::index", name, ns);
}

static void check_keys(struct read *read, size_t column)
{
	for (size_t i = 0; !read->is_wrong && i < read->n_keys; i++)
		if (read->keys[i].is_unique)
			check_key(read, &read->keys[i], column);
}

/* The x of "f(x)", where OPEN is "f("; or NULL. */
static const char *inner_text(struct read *read, const char *text, const char *open)
{
	const char *inner = text_after(text, open);

	if (!inner || strcmp(inner + strcspn(inner, ")"), ")") != 0)
		return NULL;
	return cell_macro_printf(read->work, "%.*s", (int)strlen(inner) - 1, inner);
}

static void read_month(struct read *read)
{
	const struct macro_value *value =
		cell_macro_argument(read->work, read->mine, "partitions");
	const char *name = value ? inner_text(read, value->text, "by_month(") : NULL;
	int column;

	if (!value)
		return;
	if (!read->provider->has_partitions) {
		(void)READ_REFUSE(read, read->mine, value,
				  "only postgres::table has partitions");
		cell_macro_note(read->work,
				"leave it out; an index finds the rows of a month");
		return;
	}
	if (!name) {
		(void)READ_REFUSE(read, read->mine, value, "write \"by_month(MEMBER)\"");
		return;
	}
	column = read_column_by_name(read, name);
	if (column < 0) {
		(void)read_no_column(read, read->mine, value, name);
		return;
	}
	read->month = &read->columns[column].column;
	if (read->columns[column].member.kind != CELL_MEMBER_INT64)
		(void)READ_REFUSE(read, read->mine, value,
				  "'%s' is not a cell_time, or an int64_t of microseconds",
				  name);
	check_keys(read, (size_t)column);
}

static void read_hash(struct read *read)
{
	const struct macro_value *value =
		cell_macro_argument(read->work, read->mine, "shard_by");
	const struct macro_value *shards =
		cell_macro_argument(read->work, read->mine, "shards");
	const int64_t n = shards ? shards->integer : SHARDS_DEFAULT;
	const int column = value ? read_column_by_name(read, value->text) : -1;

	if (!value && !shards)
		return;
	if (!read->provider->has_partitions) {
		(void)READ_REFUSE(read, read->mine, value ?: shards,
				  "only postgres::table has hash partitions");
		cell_macro_note(read->work,
				"leave it out; db::table has replicate = \"sharded\"");
	} else if (!value) {
		(void)READ_REFUSE(read, read->mine, shards, "add shard_by = \"MEMBER\"");
	} else if (n < 2 || n > TABLE_SHARDS_MAX) {
		(void)READ_REFUSE(read, read->mine, shards, "a table has 2 to %d shards",
				  TABLE_SHARDS_MAX);
	} else if (column < 0) {
		(void)read_no_column(read, read->mine, value, value->text);
	} else {
		read->hash = &read->columns[column].column;
		read->n_shards = (uint32_t)n;
		check_keys(read, (size_t)column);
	}
}

static void read_replica(struct read *read)
{
	const struct macro_value *value =
		cell_macro_argument(read->work, read->mine, "replica");
	const char *name = value ? inner_text(read, value->text, "read_only(") : NULL;

	if (!value)
		return;
	if (!read->provider->has_replicas) {
		(void)READ_REFUSE(read, read->mine, value,
				  "only postgres::table has a replica");
		cell_macro_note(read->work,
				"leave it out; db::table has replicate = \"raft\"");
	} else if (!name || !schema_store_is_valid(name)) {
		(void)READ_REFUSE(read, read->mine, value, "write \"read_only(NAME)\"");
		cell_macro_note(read->work,
				"replica.NAME.host in postgres.conf names its server");
	} else if (read->dropped) {
		read->has_replica = true;
		read->dropped[read->n_dropped++] =
			cell_macro_printf(read->work, FORMER_REPLICA "%s", name) ?: "";
	}
}

void read_partitions(struct read *read)
{
	read_month(read);
	read_hash(read);
	read_replica(read);
}
