/* PostgreSQL runs a statement as it is written. Would each one still fit its table? */
#include "cmd_statements.h"
#include "cmd_tables.h"

/* How much of a statement a message shows. */
#define SHOWN_MAX 200

#define LIST_ADVICE "in its source, give that statement a list of columns, and deploy that"

/* The stable version of a deployed cell. */
struct running {
	const char *cell;
	const char **statements;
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

/* When the table changes: the cell that is replaced runs only during the rollout. */
enum moment { BEFORE_ROLLOUT, AFTER_ROLLOUT };

/* CHANGE is what the deploy does: "adds track.year". */
static void running_check(struct check *check, const char *change, enum moment moment,
			  struct statement_filter filter)
{
	running_read(check);
	for (size_t i = 0; i < check->n_running; i++) {
		const struct running *it = &check->running[i];
		const char *text = statements_match(check->command, it->statements, filter);

		if (!text || (moment == AFTER_ROLLOUT && it->is_replaced))
			continue;
		strbuf_put(
			&check->harms,
			"  this version %s, so a statement of the running %s would fail:\n",
			change, it->cell);
		statement_put(&check->harms, text);
		strbuf_put(
			&check->harms, "  first deploy the running source of %s %s\n",
			it->cell,
			filter.need == STATEMENT_NEEDS_STAR
				? "with a list of columns in place of *"
				: "without that statement; the table's own functions go on working");
	}
}

/* CAUSE says how the table differs from the new version's declaration. */
static void next_check(struct check *check, const char *cause, const char *advice,
		       struct statement_filter filter)
{
	const char *text = statements_match(check->command, check->next.statements, filter);

	if (!text)
		return;
	strbuf_put(&check->harms, "  %s, so a statement of this version would fail:\n",
		   cause);
	statement_put(&check->harms, text);
	strbuf_put(&check->harms, "  %s\n", advice);
}

/* ---- changes ---- */

static void renamed_check(struct check *check, const struct changed_table *change,
			  const char *now, const char *next)
{
	struct command *command = check->command;
	struct statement_filter filter = { .table = change->now->told->name, .column = now };

	if (!change->keeps_columns) {
		running_check(check,
			      command_text(command, "renames %s.%s to %s", filter.table, now,
					   next),
			      BEFORE_ROLLOUT, filter);
		return;
	}
	filter = (struct statement_filter){ .table = change->next->told->name,
					    .column = next };
	next_check(
		check,
		command_text(command, "%s.%s keeps its new name %s", filter.table, next, now),
		command_text(command,
			     "in its source, write [[" SQL_ENGINE
			     "::renamed(from = \"%s\")]] "
			     "at '%s', and deploy that, once no running statement names %s",
			     now, next, now),
		filter);
}

/* The new version's column I is not in the table. The server will put it last. */
static void added_check(struct check *check, const struct changed_table *change, size_t i)
{
	const struct table_table *next = change->next->told;
	const char *column = next->columns[i].name;
	struct statement_filter filter = { .table = change->now->told->name,
					   .need = STATEMENT_NEEDS_STAR };

	if (change->keeps_columns)
		return;
	running_check(check, command_text(check->command, "adds %s.%s", filter.table, column),
		      BEFORE_ROLLOUT, filter);
	if (i + 1 == next->n_columns ||
	    schema_column_by_number(change->now, next->columns[i + 1].number) < 0)
		return;
	filter = (struct statement_filter){ .table = next->name,
					    .need = STATEMENT_NEEDS_ORDER };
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
	struct statement_filter own = { .table = change->next->told->name,
					.need = STATEMENT_NEEDS_STAR };
	struct statement_filter others = { .table = change->now->told->name };
	const char *cause =
		command_text(check->command, "%s.%s is still there when it starts", own.table,
			     column);
	const char *drop = command_text(check->command, "drops %s.%s", others.table, column);

	next_check(check, cause, LIST_ADVICE, own);
	if (change->keeps_columns)
		return;
	own.need = STATEMENT_NEEDS_ORDER;
	next_check(check, cause, LIST_ADVICE, own);
	others.need = STATEMENT_NEEDS_STAR;
	running_check(check, drop, AFTER_ROLLOUT, others);
	others.need = STATEMENT_NEEDS_NAME;
	others.column = column;
	running_check(check, drop, AFTER_ROLLOUT, others);
}

static void on_table(const struct changed_table *change, void *userdata)
{
	const struct table_table *now = change->now->told, *next = change->next->told;
	struct check *check = userdata;

	if (strcmp(now->name, next->name) != 0)
		running_check(check,
			      command_text(check->command, "renames the table %s to %s",
					   now->name, next->name),
			      BEFORE_ROLLOUT,
			      (struct statement_filter){ .table = now->name });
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

int check_sql(struct command *command, const struct options *o, const struct planned *cell)
{
	struct check check = { .command = command,
			       .cell = cell,
			       .harms = strbuf_new(cell_arena(command_call(command))) };
	const char *name = cell->version->bundle.cell;
	int err = program_read(command, &cell->version->bundle, &check.next);

	if (err || !check.next.tables[0])
		return err;
	if (table_changes_each(command, cell, SQL_ENGINE, on_table, &check) || check.err) {
		warn_always(command, "the SQL that uses the tables of %s was not checked",
			    name);
		command->error = (struct cell_error){ .code = 0 };
	}
	if (check.harms.failed)
		return no_memory(&command->error, "the checks of %s", name);
	if (!check.harms.len)
		return 0;
	out_print(&command->err, OUT_WARN, "%s", check.harms.text);
	if (o->force || options_accept(o, "old-version"))
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"SQL would not fit the tables of %s, so nothing was changed; to roll "
		"it out anyway, add --accept old-version",
		name);
}
