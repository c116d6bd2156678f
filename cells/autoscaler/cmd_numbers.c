#include "cmd_numbers.h"

#include "celldb.cell.h"
#include "database.cell.h"
#include "db_marks.cell.h"
#include "jobs_marks.cell.h"

#include <cell/internal/deliver.h>
#include <cell/internal/encode.h>
#include <cell/internal/json/schema.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <sodium.h>

#define ASK_MS 5000

/* Options of db_marks.proto. */
enum { MARK_TABLE = 211060, MARK_COLUMN };

struct reader {
	struct command *command;
	const char *cell;
	struct numberings *all;
	const char *package; /* of the service that is read */
	const char **seen;   /* the full names of messages */
	size_t n_seen;
	bool is_in_row; /* the message that is read belongs to no method */
};

/* FORMER may be "". */
static struct record_number number_make(struct command *command, uint32_t number,
					const char *name, const char *former)
{
	const char **names = command_alloc(command, 2 * sizeof *names);

	names[0] = command_text(command, "%s", name);
	names[1] = command_text(command, "%s", former);
	return (struct record_number){
		.number = number, .names = names, .n_names = *former ? 2 : 1, .type = ""
	};
}

static void numbering_add(struct reader *reader, const char *type,
			  const struct record_number *numbers, size_t n)
{
	numberings_add_numbers(reader->all, reader->cell, type, numbers, n);
}

/* ---- what cellc has taken from the lock files ---- */

/* TEXT is a string of ELF_SECTION_NUMBERS. */
static void locked_add(struct reader *reader, const char *text)
{
	const size_t len = strlen(text);
	uint8_t *bytes = command_alloc(reader->command, len / 2 + 1);
	struct record_numbering numbering;
	size_t n;

	if (sodium_hex2bin(bytes, len / 2, text, len, NULL, &n, NULL) < 0 ||
	    message_decode(reader->all->arena, &record_numbering_type,
			   (struct cell_bytes){ .at = bytes, .len = n }, &numbering,
			   NULL) < 0) {
		warn_always(reader->command, "%s has damaged field numbers; build it again",
			    reader->cell);
		return;
	}
	numbering.cell = reader->cell;
	numberings_add(reader->all, &numbering);
}

/* ---- messages ---- */

/* A renamed cell has another package, but the same messages. */
static const char *message_type(const struct reader *reader,
				const struct schema_message *message)
{
	const char *rest = text_after(message->name, reader->package);

	if (rest && *rest == '.')
		return command_text(reader->command, "message %s", rest + 1);
	return command_text(reader->command, "message %s", message->name);
}

static void values_set(struct command *command, struct record_number *field,
		       const struct schema_enum *enumeration)
{
	struct record_number *values =
		command_alloc(command, enumeration->n_values * sizeof *values);

	for (size_t i = 0; i < enumeration->n_values; i++)
		values[i] = number_make(command, (uint32_t)enumeration->values[i].number,
					enumeration->values[i].name, "");
	field->type = "enum";
	field->values = values;
	field->n_values = enumeration->n_values;
}

/* A column's mark is the only way for a .proto to tell of a rename. */
static const char *field_former(const struct reader *reader, const struct schema_field *field)
{
	struct db_column mark;

	if (schema_mark(&field->options, MARK_COLUMN, &db_column_type, &mark,
			reader->all->arena, NULL) <= 0)
		return "";
	return mark.renamed_from;
}

static struct record_number field_make(const struct reader *reader,
				       const struct schema_field *field)
{
	struct record_number number = number_make(reader->command, field->number, field->name,
						  field_former(reader, field));

	number.is_repeated = field->is_repeated;
	number.has_wire_type = !reader->is_in_row;
	/* A list of numbers is packed, so it has a length as a text does. */
	number.wire_type = schema_wire_type(field->is_repeated ? FIELD_BYTES : field->type);
	if (field->message)
		number.type = message_type(reader, field->message);
	else if (field->enumeration)
		values_set(reader->command, &number, field->enumeration);
	else
		number.type = schema_type_name(field);
	return number;
}

static void message_add(struct reader *reader, const struct schema_message *message)
{
	struct command *command = reader->command;
	struct record_number *numbers;

	if (!message || starts_with(message->name, "google.") ||
	    strings_have(reader->seen, reader->n_seen, message->name))
		return;
	if (cell_append(command_call(command), reader->n_seen, reader->seen, message->name)) {
		reader->all->failed = true;
		return;
	}
	numbers = command_alloc(command, message->n_fields * sizeof *numbers);
	for (size_t i = 0; i < message->n_fields; i++) {
		numbers[i] = field_make(reader, &message->fields[i]);
		message_add(reader, message->fields[i].message);
	}
	numbering_add(reader, message_type(reader, message), numbers, message->n_fields);
}

/* The record must know the request of a job that is gone, in case it returns. */
static void job_add(struct reader *reader, const struct schema_method *method)
{
	struct command *command = reader->command;
	struct record_number request = number_make(command, 1, "request", "");
	struct jobs_job job;

	if (schema_mark(&method->options, MARK_JOBS_FIRST, &jobs_job_type, &job,
			reader->all->arena, NULL) <= 0 ||
	    *job.cron || job.every_ms)
		return;
	if (!*job.name)
		job.name = method->name;
	request.type = message_type(reader, method->in);
	numbering_add(reader, command_text(command, "job %s/%s", reader->cell, job.name),
		      &request, 1);
}

static void service_add(struct reader *reader, const struct schema_service *service)
{
	/* Ops comes with libcell, not with the version. */
	if (!service->is_served || strcmp(service->name, ops_service.name) == 0)
		return;
	reader->package = service->file->package;
	for (size_t i = 0; i < service->n_methods; i++) {
		message_add(reader, service->methods[i].in);
		message_add(reader, service->methods[i].out);
		job_add(reader, &service->methods[i]);
	}
}

/* If ROW is a table, add the messages in its columns. No method need have them. */
static void row_add(struct reader *reader, const struct schema_message *row)
{
	const char *table;
	struct db_table mark;

	for (size_t i = 0; i < row->n_nested; i++)
		row_add(reader, &row->nested[i]);
	if (schema_mark(&row->options, MARK_TABLE, &db_table_type, &mark, reader->all->arena,
			NULL) <= 0)
		return;
	if (!*mark.shared)
		mark.shared = reader->cell;
	table = command_text(reader->command, "table %s/%s", mark.shared, mark.name);
	for (size_t i = 0; i < row->n_fields; i++) {
		const struct schema_field *field = &row->fields[i];
		struct record_number column;

		if (!field->message || field->message->special == SCHEMA_TIMESTAMP)
			continue;
		column = number_make(reader->command, field->number, field->name, "");
		column.type = message_type(reader, field->message);
		numbering_add(reader, table, &column, 1);
		message_add(reader, field->message);
	}
}

/* check_version() warns of a program that tells no schema. */
static void schema_add(struct reader *reader, const struct program *program)
{
	struct schema *schema = program_schema(reader->command, program);

	if (!schema)
		return;
	for (size_t f = 0; f < schema->n_files; f++)
		for (size_t i = 0; i < schema->files[f].n_services; i++)
			service_add(reader, &schema->files[f].services[i]);
	reader->is_in_row = true;
	for (size_t f = 0; f < schema->n_files; f++)
		for (size_t i = 0; i < schema->files[f].n_messages; i++)
			row_add(reader, &schema->files[f].messages[i]);
	schema_release(schema);
}

/* ---- tables ---- */

static void table_add(struct reader *reader, const struct table_table *table)
{
	struct command *command = reader->command;
	struct record_number *numbers =
		command_alloc(command, table->n_columns * sizeof *numbers);

	for (size_t i = 0; i < table->n_columns; i++)
		numbers[i] =
			number_make(command, table->columns[i].number, table->columns[i].name,
				    table->columns[i].renamed_from);
	numbering_add(reader, command_text(command, "table %s/%s", table->store, table->name),
		      numbers, table->n_columns);
}

/* Returns false if ITEM is no table. */
static bool table_decode(const struct reader *reader, const struct ops_declaration *item,
			 struct table_table *ret_table)
{
	return starts_with(item->name, "table ") && table_engine_of_cell(item->cell) &&
	       declaration_decode(reader->all->arena, item, &table_table_type, ret_table,
				  NULL) == 0;
}

/* release_prepare() warns of a program that does not tell them. */
static const struct ops_declarations *declared_read(struct command *command,
						    const struct version *version)
{
	static const struct ops_declarations none;
	const struct ops_declarations *declared = &none;

	(void)declarations_read(command, version, &declared, &(struct cell_error){ 0 });
	return declared;
}

int numbers_read(struct command *command, const struct version *version,
		 struct numberings *all)
{
	struct reader reader = {
		.command = command, .cell = version->bundle.cell, .all = all, .package = ""
	};
	const struct ops_declarations *declared;
	struct table_table table;
	struct program program;
	int err = program_read(command, &version->bundle, &program);

	if (err)
		return err;
	for (size_t i = 0; program.numbers && program.numbers[i]; i++)
		locked_add(&reader, program.numbers[i]);
	schema_add(&reader, &program);
	declared = declared_read(command, version);
	for (size_t i = 0; i < declared->n_items; i++)
		if (table_decode(&reader, &declared->items[i], &table))
			table_add(&reader, &table);
	return 0;
}

static void live_add(struct reader *reader, const char *engine, const char *node,
		     const struct table_table *declared)
{
	struct command *command = reader->command;
	const char *database = *node ? command_text(command, "%s@%s", engine, node) : engine;
	struct cell_call *call =
		cell_to(cell_within_ms(command_call(command), ASK_MS), database, 0);
	struct table_table table;
	struct celldb_table_description found = { .table = &table };
	int err;

	/* This node may have no use for the engine, and a call would start it. */
	if (!*node && strcmp(engine, ENGINE_DEFAULT) != 0 &&
	    !table_engine_runs(command_call(command), table_engine_of_cell(engine)))
		return;
	if (strcmp(engine, ENGINE_DEFAULT) == 0)
		err = celldb_admin_describe_table(call,
						  &(struct celldb_table_name){
							  .store = declared->store,
							  .name = declared->name },
						  &found);
	else
		err = database_describe(call,
					&(struct table_table_ref){ .store = declared->store,
								   .name = declared->name },
					&table);
	if (!err && found.table)
		table_add(reader, found.table);
}

void numbers_read_live(struct command *command, const struct version *version,
		       const char *node, struct numberings *all)
{
	struct reader reader = { .command = command,
				 .cell = version->bundle.cell,
				 .all = all };
	const struct ops_declarations *declared = declared_read(command, version);
	struct table_table table;

	for (size_t i = 0; i < declared->n_items; i++)
		if (table_decode(&reader, &declared->items[i], &table))
			live_add(&reader, declared->items[i].cell, node, &table);
}
