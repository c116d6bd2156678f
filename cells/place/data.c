#include "data.h"

#include "reader.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/guess.h>
#include <cell/internal/steer_marks.h>
#include <cell/internal/table/mode.h>

struct data {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	char *table;
	const char *question; /* for the provider of tables */
	const struct macro_type
		*message; /* the request, or the struct in it that has the key */
	struct cell_macro_member key;
};

/* Keys of one class have the same hash if they are equal. */
enum key_class { KEY_NONE, KEY_INTEGER, KEY_TEXT };

#define refuse(data, ...)                                                                    \
	cell_macro_refuse((data)->work, (data)->mine,                                        \
			  cell_macro_argument((data)->work, (data)->mine, "data"),           \
			  __VA_ARGS__)

static enum key_class member_class(const struct data *data,
				   const struct cell_macro_member *member)
{
	if (member->is_repeated || cell_macro_is_time(data->work, member->at->type))
		return KEY_NONE;
	switch (member->kind) {
	case CELL_MEMBER_FLOAT:
	case CELL_MEMBER_DOUBLE:
	case CELL_MEMBER_STRUCT:
	case CELL_MEMBER_POINTER: return KEY_NONE;
	case CELL_MEMBER_TEXT:
	case CELL_MEMBER_CHARS:
	case CELL_MEMBER_BYTES:
	case CELL_MEMBER_BLOCK: return KEY_TEXT;
	default: return KEY_INTEGER;
	}
}

static enum key_class column_class(const struct table_column *column)
{
	switch (column->type) {
	case TABLE_COLUMN_TYPE_FLOAT:
	case TABLE_COLUMN_TYPE_DOUBLE:
	case TABLE_COLUMN_TYPE_MESSAGE: return KEY_NONE;
	case TABLE_COLUMN_TYPE_TEXT:
	case TABLE_COLUMN_TYPE_BYTES: return KEY_TEXT;
	default: return KEY_INTEGER;
	}
}

/* The last parameter that points to a const struct; or NULL. */
static const struct macro_type *request_of(struct cell_macro_work *work)
{
	for (size_t i = cell_macro_declaration(work)->n_parameters; i-- > 1;)
		if (!cell_macro_is_output(work, i))
			return cell_macro_pointee(work, i);
	return NULL;
}

static bool member_find(const struct data *data, struct guess *name,
			struct cell_macro_member *member)
{
	for (size_t i = 0; i < data->message->n_members;) {
		if (cell_macro_member(data->work, data->message, &i, member) < 0)
			return false;
		if (strcmp(member->at->name, name->word) == 0)
			return true;
		guess_try(name, member->at->name);
	}
	return false;
}

/* PATH is "id" or "customer.id". */
static int key_find(struct data *data, char *path)
{
	struct cell_macro_member *key = &data->key;

	for (;;) {
		struct guess name = { .word = strsep(&path, ".") };

		if (!member_find(data, &name, key)) {
			(void)refuse(data, "struct %s has no member '%s'", data->message->tag,
				     name.word);
			if (name.best)
				cell_macro_note(data->work, "did you mean '%s'?", name.best);
			return CELL_INVALID_ARGUMENT;
		}
		if (!path)
			break;
		if (key->is_repeated ||
		    (key->kind != CELL_MEMBER_STRUCT && key->kind != CELL_MEMBER_POINTER))
			return refuse(data, "'%s' is not one struct", name.word);
		data->message = cell_macro_plain_type(data->work, key->value);
	}
	if (member_class(data, key) == KEY_NONE)
		return refuse(data, "'%s' must be one integer, text or bytes", key->at->name);
	return 0;
}

static int data_read(struct data *data, const char *text)
{
	char *path;

	data->table = cell_arena_strdup(cell_arena(cell_macro_call(data->work)), text);
	if (!data->table)
		return -ENOMEM;
	if (!steer_data_split(data->table, &path))
		return refuse(
			data,
			"write a table and one member of the request: \"customer:{id}\"");
	data->question =
		cell_macro_printf(data->work, "table %s/%s",
				  cell_macro_request(data->work)->program, data->table);
	if (!data->question)
		return -ENOMEM;
	data->message = request_of(data->work);
	if (!data->message)
		return refuse(data, "the handler has no request to take '%s' from", path);
	return key_find(data, path);
}

int data_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	      const char *text)
{
	struct data data = { .work = work, .mine = mine };

	return data_read(&data, text)
		       ?: cell_plan_wants(work, mine, "db", data.question, true);
}

/* NULL after a refusal. */
static const struct table_table *table_ask(const struct data *data)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(data->work));
	struct reader_facts facts;
	struct cell_bytes answer;

	if (cell_macro_query(data->work, "db", data->question, &answer.at, &answer.len,
			     NULL) == 0 &&
	    message_decode(arena, &reader_facts_type, answer, &facts, NULL) == 0 &&
	    facts.table)
		return facts.table;
	(void)refuse(data, "this program has no db::table '%s'", data->table);
	cell_macro_note(data->work, "declare the table before this function");
	return NULL;
}

static int column_check(const struct data *data, const struct table_column *column,
			const struct cell_macro_member *member)
{
	if (column_class(column) == member_class(data, member))
		return 0;
	return refuse(data, "'%s' does not fit the type of %s.%s, which picks the shard",
		      member->at->name, data->table, column->name);
}

static int home_check(const struct data *data, const struct table_column *column)
{
	struct cell_macro_member member;

	if (member_find(data, &(struct guess){ .word = column->name }, &member))
		return column_check(data, column, &member);
	cell_macro_warn(data->work, data->mine,
			"struct %s has no member '%s', so callers must guess the row's home",
			data->message->tag, column->name);
	cell_macro_note(data->work, "add that member; see place-macros(7)");
	return 0;
}

int data_check(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const char *text, const char **ret_store)
{
	struct data data = { .work = work, .mine = mine };
	const struct table_table *table;
	int r = data_read(&data, text);

	if (r < 0)
		return r;
	table = table_ask(&data);
	if (!table)
		return CELL_INVALID_ARGUMENT;
	if (table_mode_of(table) != TABLE_SHARDED && table_mode_of(table) != TABLE_RAFT) {
		(void)refuse(&data, "table '%s' is %s, so no node leads its rows", data.table,
			     table_mode_name(table_mode_of(table)));
		cell_macro_note(work,
				"give it replicate = \"sharded\", or write near(caller)");
		return CELL_INVALID_ARGUMENT;
	}
	for (size_t i = 0; i < table->n_columns; i++) {
		const struct table_column *column = &table->columns[i];

		if (column->number == table_shard_column(table))
			r = column_check(&data, column, &data.key);
		else if (column->number == table_home_column(table))
			r = home_check(&data, column);
		if (r < 0)
			return r;
	}
	*ret_store = table->store;
	return 0;
}
