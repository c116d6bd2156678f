/* cell audit list, and export. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/csv.h>
#include <cell/internal/memory.h>
#include <cell/internal/show.h>

struct reader {
	struct command *command;
	const struct options *options;
	json_t *rows; /* of a list; NULL for CSV */
	bool has_damage;
};

static bool is_wanted(const char *wanted, const char *text)
{
	return !wanted || strcmp(wanted, text) == 0;
}

static bool entry_matches(const struct trail_entry *entry, const struct options *options)
{
	if (options->since_ns &&
	    entry->time_us < cell_time_now() - (cell_time)(options->since_ns / 1000))
		return false;
	return is_wanted(options->action, entry->action) &&
	       is_wanted(options->program, entry->program) &&
	       is_wanted(options->user, entry->user) &&
	       is_wanted(options->subject, entry->subject) &&
	       is_wanted(options->outcome, outcome_name(entry->outcome));
}

/* ---- CSV ---- */

static const char *const csv_columns[] = { "number",  "time",      "node",   "program",
					   "user",    "caller",    "action", "subject",
					   "outcome", "status",    "count",  "trace",
					   "run",     "arguments", NULL };

static bool field_print(FILE *file, const json_t *value, struct cell_arena *arena)
{
	char *dumped = json_is_string(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY);
	const char *text = dumped ?: json_string_value(value);

	if (text && csv_is_formula(text, strlen(text)))
		text = cell_arena_printf(arena, "'%s", text);
	if (text)
		csv_write(file, text, strlen(text), !json_is_integer(value));
	free(dumped);
	return text != NULL;
}

/* Takes ROW. False without memory. */
static bool row_print(FILE *file, json_t *row, struct cell_arena *arena)
{
	bool is_whole = true;

	for (const char *const *key = csv_columns; is_whole && *key; key++) {
		is_whole = field_print(file, json_object_get(row, *key), arena);
		(void)fputc(key[1] ? ',' : '\n', file);
	}
	json_decref(row);
	return is_whole;
}

/* ---- entries ---- */

static int link_take(struct reader *reader, const struct audit_link *link)
{
	struct cell_arena *arena = cell_arena(command_call(reader->command));
	struct trail_entry entry;
	json_t *row;

	if (!link->n_entry)
		return 0;
	if (trail_entry_type.decode(&entry, link->entry, link->n_entry, 0, arena, NULL) < 0) {
		reader->has_damage = true;
		return 0;
	}
	if (!entry_matches(&entry, reader->options))
		return 0;
	row = entry_json(link->number, &entry);
	if (reader->rows ? json_array_append_new(reader->rows, row) < 0
			 : !row_print(reader->command->out.file, row, arena))
		return no_memory(&reader->command->error, "an entry");
	if (reader->rows && json_array_size(reader->rows) == reader->options->limit)
		return WALK_STOP;
	return 0;
}

static int on_entries(const struct audit_block *block, void *userdata)
{
	struct reader *reader = userdata;
	int r = 0;

	reader->has_damage |= !block;
	for (size_t i = 0; r == 0 && block && i < block->n_links; i++)
		r = link_take(reader,
			      &block->links[reader->rows ? block->n_links - 1 - i : i]);
	return r;
}

static int damage_check(const struct reader *reader)
{
	if (!reader->has_damage)
		return 0;
	reader->command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(reader->command, CELL_DATA_LOSS,
			    "damaged entries are left out; run `cell audit verify`");
}

/* ---- list ---- */

static void time_put(struct out_table *table, const json_t *row)
{
	out_cell(table, OUT_PLAIN, "%.19sZ", show_text(row, "time"));
}

static void details_put(struct out_table *table, const json_t *row)
{
	const json_t *arguments = json_object_get(row, "arguments");
	char *text = json_object_size(arguments) ? out_json_text(arguments, false) : NULL;

	if (show_number(row, "count") > 1)
		out_cell(table, OUT_PLAIN, "%" PRIu64 " times", show_number(row, "count"));
	else
		out_cell(table, OUT_PLAIN, "%s", text ?: "-");
	free(text);
}

static const struct show listing = {
	.rows = "entries",
	.columns = { { .key = "number" },
		     { "time", .put = time_put },
		     { "program", .leaves = 2 },
		     { "user", .may_shrink = true },
		     { .key = "action" },
		     { "subject", .may_shrink = true },
		     { .key = "outcome" },
		     { "status", .leaves = 3 },
		     { "arguments", "DETAILS", .may_shrink = true, .leaves = 1,
		       .put = details_put } },
	.none = "there is no such entry",
};

int cmd_list(struct command *command, const struct options *options)
{
	struct reader reader = { .command = command,
				 .options = options,
				 .rows = json_array() };
	struct walk walk = { .is_backwards = true, .visit = on_entries, .userdata = &reader };
	int err;

	if (!reader.rows)
		return no_memory(&command->error, "a list");
	err = chain_walk(command, &walk)
		      ?: show_json(command, json_pack("{sO}", "entries", reader.rows),
				   &listing);
	json_decref(reader.rows);
	return err ?: damage_check(&reader);
}

/* ---- export ---- */

/* Takes LINE. */
static int line_print(struct command *command, json_t *line)
{
	const int err = line ? out_json(command->out.file, line, false) : -ENOMEM;

	json_decref(line);
	return err < 0 ? command_fail(command, err, "cannot write the export") : 0;
}

static int on_block(const struct audit_block *block, void *userdata)
{
	struct reader *reader = userdata;
	struct cell_arena *arena = cell_arena(command_call(reader->command));

	if (!block) {
		reader->has_damage = true;
		return 0;
	}
	for (size_t i = 0; i < block->n_links; i++) {
		const int err =
			line_print(reader->command, link_json(&block->links[i], arena));

		if (err)
			return err;
	}
	return line_print(reader->command,
			  json_pack("{so}", "checkpoint",
				    checkpoint_json(block->checkpoint, arena)));
}

int cmd_export(struct command *command, const struct options *options)
{
	struct reader reader = { .command = command, .options = options };
	struct walk walk = { .visit = on_block, .userdata = &reader };

	if (options->csv && command->is_json)
		return command_fail(command, CELL_INVALID_ARGUMENT, "give --csv or --json");
	if (options->csv) {
		walk.visit = on_entries;
		for (const char *const *key = csv_columns; *key; key++)
			(void)fprintf(command->out.file, "%s%c", *key, key[1] ? ',' : '\n');
	} else if (options->action || options->program || options->user || options->subject ||
		   options->outcome || options->since_ns) {
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "a part of the chain cannot be verified; add --csv, "
				    "or use `cell audit list --json`");
	}
	return chain_walk(command, &walk) ?: damage_check(&reader);
}
