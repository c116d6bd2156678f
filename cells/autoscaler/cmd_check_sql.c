/* PostgreSQL runs a statement as it is written. Would each one still fit its table? */
#include "cmd_statements.h"
#include "cmd_tables.h"

/* How much of a statement a message shows. */
#define SHOWN_MAX 200

#define LIST_ADVICE "in its source, give that statement a list of columns, and deploy that"
#define NAME_ADVICE "in its source, write a table's name before that name, and deploy that"

/* The stable version of a deployed cell. */
struct running {
	const char *cell;
	const char **statements;
	bool hides_statements;
	bool is_replaced; /* by this deploy */
};

struct check {
	struct command *command;
	const struct planned *cell;
	struct program next;
	struct running *running;
	size_t n_running;
	bool has_running; /* they are read when the first table needs them */
	struct strbuf harms;
	struct strbuf doubts; /* about SQL that cannot be judged */
	bool may_hurt_others; /* whose SQL the deploy does not see */
	int err;
};

/* ---- the deployed cells ---- */

static int running_add(struct check *check, const struct deploy_deployment *deployment)
{
	const struct deploy_revision *stable =
		deployment_revision(deployment, deployment->stable);
	struct running running = { .cell = deployment->cell,
				   .is_replaced = deployment == check->cell->wanted };
	struct command *command = check->command;
	struct program program;
	struct version version;

	if (!stable)
		return 0;
	if (version_fetch(command, stable, &version) ||
	    program_read(command, &version.bundle, &program)) {
		warn_always(command,
			    "the SQL of %s was not checked: its program cannot be read",
			    deployment->cell);
		command->error = (struct cell_error){ .code = 0 };
		return 0;
	}
	running.statements = program.statements;
	running.hides_statements = program.hides_statements;
	return cell_append(command_call(command), check->n_running, check->running, running);
}

static int running_list(struct check *check)
{
	const struct deploy_deployment *own = check->cell->wanted;
	struct deploy_copies callers;
	int err = callers_list(check->command, SQL_ENGINE, &callers);

	if (!err && own)
		err = running_add(check, own);
	for (size_t i = 0; !err && i < callers.n_deployments; i++)
		if (!own || strcmp(callers.deployments[i].cell, own->cell) != 0)
			err = running_add(check, &callers.deployments[i]);
	return err;
}

static void running_read(struct check *check)
{
	if (!check->has_running)
		check->err = running_list(check);
	check->has_running = true;
}

/* ---- harms ---- */

static void statement_put(struct strbuf *out, const char *text)
{
	const size_t len = strnlen(text, SHOWN_MAX);

	strbuf_put(out, "    ");
	for (size_t i = 0; i < len; i++)
		strbuf_put(out, "%c", (unsigned char)text[i] < ' ' ? ' ' : text[i]);
	strbuf_put(out, "%s\n", text[len] ? "..." : "");
}

static const char *running_advice(struct command *command, struct statement_filter filter)
{
	if (filter.need == STATEMENT_NEEDS_STAR)
		return "with a list of columns in place of * or a whole row";
	if (filter.need == STATEMENT_NEEDS_FREE_NAME)
		return command_text(command, "with a table's name before each '%s'",
				    filter.column);
	return "without that statement; the table's own functions go on working";
}

static void running_check(struct check *check, const struct sql_change *change,
			  enum statement_need need, const char *column)
{
	const struct statement_filter filter = { .table = change->table,
						 .column = column,
						 .need = need };

	running_read(check);
	for (size_t i = 0; i < check->n_running; i++) {
		const struct running *it = &check->running[i];
		const char *text = statements_match(check->command, it->statements, filter);

		/* A column is dropped when the replaced cell has ended. */
		if (!text || (change->kind == SQL_DROPS_COLUMN && it->is_replaced))
			continue;
		strbuf_put(
			&check->harms,
			"  this version %s, so a statement of the running %s would not fit:\n",
			change->text, it->cell);
		statement_put(&check->harms, text);
		strbuf_put(&check->harms, "  first deploy the running source of %s %s\n",
			   it->cell, running_advice(check->command, filter));
	}
}

/* CAUSE says how the table differs from the new version's declaration. */
static void next_check(struct check *check, const char *cause, const char *advice,
		       struct statement_filter filter)
{
	const char *text = statements_match(check->command, check->next.statements, filter);

	if (!text)
		return;
	strbuf_put(&check->harms, "  %s, so a statement of this version would not fit:\n",
		   cause);
	statement_put(&check->harms, text);
	strbuf_put(&check->harms, "  %s\n", advice);
}

/* ---- doubts ---- */

static void objects_check(struct check *check, const struct changed_table *table,
			  const struct sql_change *change)
{
	struct command *command = check->command;
	const char *names;

	if (sql_objects_find(command, table->database, change, &names) < 0)
		warn_always(command,
			    "the server's functions that use %s were not checked: %s",
			    change->table, cell_error(command_call(command))->text);
	else if (*names)
		strbuf_put(&check->doubts,
			   "  this version %s, which may break these on the server:\n"
			   "    %s\n  make them fit the table before and after the change\n",
			   change->text, names);
}

/* CAUSE says which NAME the table loses, or has lost. */
static void hidden_doubt_put(struct check *check, const char *cause, const char *version,
			     const char *name)
{
	strbuf_put(&check->doubts,
		   "  %s, and %s is not in C, so its queries cannot be checked\n"
		   "  make sure that none has the name %s, or takes whole rows\n",
		   cause, version, name);
}

/* ---- changes ---- */

static void rename_check(struct check *check, const struct changed_table *table,
			 const struct sql_change *change)
{
	check->may_hurt_others = true;
	running_check(check, change, STATEMENT_NEEDS_NAME, change->column);
	objects_check(check, table, change);
	for (size_t i = 0; i < check->n_running; i++)
		if (check->running[i].is_replaced && check->running[i].hides_statements)
			hidden_doubt_put(check,
					 command_text(check->command, "this version %s",
						      change->text),
					 "the running one", change->column ?: change->table);
}

static void renamed_check(struct check *check, const struct changed_table *table,
			  const char *now, const char *next)
{
	struct command *command = check->command;
	const struct statement_filter filter = { .table = table->next->told->name,
						 .column = next };
	struct sql_change change = { .kind = SQL_RENAMES_COLUMN,
				     .table = table->now->told->name,
				     .column = now };
	const char *cause;

	if (!table->keeps_columns) {
		change.text =
			command_text(command, "renames %s.%s to %s", change.table, now, next);
		rename_check(check, table, &change);
		running_check(check, &change, STATEMENT_NEEDS_FREE_NAME, next);
		return;
	}
	cause = command_text(command, "%s.%s keeps its new name %s", filter.table, next, now);
	next_check(check, cause,
		   command_text(
			   command,
			   "in its source, write [[" SQL_ENGINE "::renamed(from = \"%s\")]] "
			   "at '%s', and deploy that, once no running statement names %s",
			   now, next, now),
		   filter);
	if (check->next.hides_statements)
		hidden_doubt_put(check, cause, "this version", next);
}

/* The new version's column I is not in the table. The server will put it last. */
static void added_check(struct check *check, const struct changed_table *change, size_t i)
{
	const struct table_table *next = change->next->told;
	const char *column = next->columns[i].name;
	const struct statement_filter filter = { .table = next->name,
						 .need = STATEMENT_NEEDS_ORDER };
	struct sql_change add = { .kind = SQL_ADDS_COLUMN, .table = change->now->told->name };

	if (change->keeps_columns)
		return;
	add.text = command_text(check->command, "adds %s.%s", add.table, column);
	running_check(check, &add, STATEMENT_NEEDS_STAR, NULL);
	running_check(check, &add, STATEMENT_NEEDS_FREE_NAME, column);
	objects_check(check, change, &add);
	check->may_hurt_others |= check->next.hides_statements;
	if (i + 1 == next->n_columns ||
	    schema_column_by_number(change->now, next->columns[i + 1].number) < 0)
		return;
	next_check(check,
		   command_text(check->command, "%s.%s becomes the last column", next->name,
				column),
		   LIST_ADVICE, filter);
}

/*
 * Column I was added after the one behind it, so the server may have them in the other order.
 * A statement that runs already is left alone: it fits a table that was created as declared.
 */
static void order_check(struct check *check, const struct table_table *next, size_t i)
{
	struct statement_filter filter = { .table = next->name,
					   .need = STATEMENT_NEEDS_ORDER };

	if (!statements_match(check->command, check->next.statements, filter))
		return;
	running_read(check);
	for (size_t k = 0; k < check->n_running; k++)
		if (check->running[k].is_replaced)
			filter.except = check->running[k].statements;
	next_check(check,
		   command_text(check->command, "%s.%s was added after %s", next->name,
				next->columns[i].name, next->columns[i + 1].name),
		   LIST_ADVICE, filter);
}

/* The table has COLUMN, and the new version does not declare it. */
static void undeclared_check(struct check *check, const struct changed_table *change,
			     const char *column)
{
	struct command *command = check->command;
	struct statement_filter own = { .table = change->next->told->name,
					.column = column,
					.need = STATEMENT_NEEDS_STAR };
	struct sql_change drop = { .kind = SQL_DROPS_COLUMN,
				   .table = change->now->told->name,
				   .column = column };
	const char *cause = command_text(command, "%s.%s is still there when it starts",
					 own.table, column);

	next_check(check, cause, LIST_ADVICE, own);
	if (change->keeps_columns) {
		own.need = STATEMENT_NEEDS_FREE_NAME;
		next_check(check, cause, NAME_ADVICE, own);
		return;
	}
	own.need = STATEMENT_NEEDS_ORDER;
	next_check(check, cause, LIST_ADVICE, own);
	drop.text = command_text(command, "drops %s.%s", drop.table, column);
	running_check(check, &drop, STATEMENT_NEEDS_STAR, NULL);
	running_check(check, &drop, STATEMENT_NEEDS_NAME, column);
	objects_check(check, change, &drop);
	check->may_hurt_others = true;
}

static void on_table(const struct changed_table *change, void *userdata)
{
	const struct table_table *now = change->now->told, *next = change->next->told;
	struct sql_change rename = { .kind = SQL_RENAMES_TABLE, .table = now->name };
	struct check *check = userdata;

	if (strcmp(now->name, next->name) != 0) {
		rename.text = command_text(check->command, "renames the table %s to %s",
					   now->name, next->name);
		rename_check(check, change, &rename);
	}
	for (size_t i = 0; i < next->n_columns; i++) {
		const struct table_column *column = &next->columns[i];
		const int at = schema_column_by_number(change->now, column->number);

		if (at < 0)
			added_check(check, change, i);
		else if (strcmp(now->columns[at].name, column->name) != 0)
			renamed_check(check, change, now->columns[at].name, column->name);
		if (at >= 0 && i + 1 < next->n_columns && column->number > column[1].number)
			order_check(check, next, i);
	}
	for (size_t i = 0; i < now->n_columns; i++)
		if (schema_column_by_number(change->next, now->columns[i].number) < 0)
			undeclared_check(check, change, now->columns[i].name);
}

static int verdict_give(struct check *check, const struct options *o)
{
	struct command *command = check->command;
	const char *name = check->cell->version->bundle.cell;

	if (check->harms.failed || check->doubts.failed)
		return no_memory(&command->error, "the checks of %s", name);
	if (check->may_hurt_others)
		warn_always(
			command,
			"the tables of %s change for other clients of PostgreSQL too; their "
			"SQL, and any that a program makes at run time, was not checked",
			name);
	if (check->harms.len)
		out_print(&command->err, OUT_WARN, "%s", check->harms.text);
	if (check->doubts.len)
		out_print(&command->err, OUT_WARN, "%s", check->doubts.text);
	if (o->force || options_accept(o, "old-version"))
		return 0;
	if (check->harms.len)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"SQL would not fit the tables of %s, so nothing was changed; to roll "
			"it out anyway, add --accept old-version",
			name);
	if (check->doubts.len && !options_accept(o, "sql"))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"SQL may not fit the tables of %s, so nothing was changed; once you "
			"have checked it, add --accept sql",
			name);
	return 0;
}

int check_sql(struct command *command, const struct options *o, const struct planned *cell)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	struct check check = { .command = command,
			       .cell = cell,
			       .harms = strbuf_new(arena),
			       .doubts = strbuf_new(arena) };
	int err = program_read(command, &cell->version->bundle, &check.next);

	if (err || !check.next.tables[0])
		return err;
	if (table_changes_each(command, cell, SQL_ENGINE, on_table, &check) || check.err) {
		warn_always(command, "the SQL that uses the tables of %s was not checked",
			    cell->version->bundle.cell);
		command->error = (struct cell_error){ .code = 0 };
	}
	return verdict_give(&check, o);
}
