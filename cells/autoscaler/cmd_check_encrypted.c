/* Before a rollout: can each node decrypt the columns that all share? See cell-keys(5). */
#include "cmd_tables.h"

#include "nucleus.cell.h"
#include "ops_checks.cell.h"

#include <cell/internal/text.h>

struct member {
	const char *name;
	const struct ops_node_keys *keys;
	bool may_run; /* the cell; if not, the node can still give its keys */
};

struct check {
	struct command *command;
	const struct facts *engine;
	bool only_warns;
	struct member *members; /* that have told their keys */
	size_t n;
};

/* "STORE/TABLE"; or NULL if TABLE is in another engine, or has no encrypted column. */
static const char *encrypted_path(const struct check *check, const struct table *table)
{
	const struct table_table *told = table->schema->told;

	if (table_engine_of_namespace(table->declared.ns) != check->engine)
		return NULL;
	for (size_t i = 0; i < told->n_columns; i++)
		if (told->columns[i].encrypted)
			return command_text(check->command, "%s/%s", told->store, told->name);
	return NULL;
}

static int members_ask(struct check *check, const struct planned *cell)
{
	struct command *command = check->command;
	struct nucleus_node_list mesh;
	int err = nucleus_nodes(command_call(command), &mesh);

	if (err)
		return err;
	check->members = command_alloc(command, (mesh.n_nodes + 1) * sizeof *check->members);
	for (size_t i = 0; i < mesh.n_nodes; i++) {
		const struct nucleus_node *node = &mesh.nodes[i];
		struct member member = { .name = node->name,
					 .may_run = may_run_on(command, node, cell) };

		if (i == 0 || node->state == NUCLEUS_NODE_STATE_ALIVE)
			member.keys = holder_keys(command, node->name, check->engine);
		if (member.keys)
			check->members[check->n++] = member;
		else if (member.may_run && mesh.n_nodes > 1)
			warn_always(command,
				    "cannot tell whether %s has the keys of the encrypted "
				    "columns in %s; see cell-keys(5)",
				    node->name, check->engine->name);
	}
	return 0;
}

static int refuse(const struct check *check, const struct member *member, const char *path,
		  const char *source)
{
	const char *engine = check->engine->name;
	const char *advice =
		command_text(check->command,
			     "run `cell %s add-keys FILE` there, with a copy of the "
			     "file keys in the state folder of %s on %s",
			     engine, engine, source);

	if (!check->only_warns)
		return command_fail(check->command, CELL_FAILED_PRECONDITION,
				    "%s lacks a key for %s, so nothing was changed; %s",
				    member->name, path, advice);
	warn_always(check->command, "%s lacks a key for %s; %s", member->name, path, advice);
	return 0;
}

static bool opens(const struct member *member, const char *path)
{
	return !strings_have(member->keys->unopened, member->keys->n_unopened, path);
}

/* The rows that the table PATH has now. */
static int stored_check(const struct check *check, const char *path)
{
	const char *source = "a node that reads the table";
	int err = 0;

	for (size_t i = check->n; i-- > 0;)
		if (opens(&check->members[i], path))
			source = check->members[i].name;
	for (size_t i = 0; !err && i < check->n; i++)
		if (check->members[i].may_run && !opens(&check->members[i], path))
			err = refuse(check, &check->members[i], path, source);
	return err;
}

/* The rows that WRITER would add to it, or encrypt in a migration. */
static int writer_check(const struct check *check, const struct member *writer,
			const char *path)
{
	int err = 0;

	for (size_t i = 0; !err && i < check->n; i++) {
		const struct member *it = &check->members[i];

		if (it->may_run &&
		    !strings_have(it->keys->all, it->keys->n_all, writer->keys->in_use))
			err = refuse(check, it, path, writer->name);
	}
	return err;
}

static int engine_check(struct check *check, const struct planned *cell,
			const struct tables *tables)
{
	const char *first = NULL;
	int err = 0;

	for (size_t i = 0; !err && i < tables->n; i++) {
		const char *path = encrypted_path(check, &tables->at[i]);

		if (path && !first) {
			first = path;
			err = members_ask(check, cell);
		}
		if (path && !err)
			err = stored_check(check, path);
	}
	for (size_t i = 0; !err && i < check->n; i++)
		if (check->members[i].may_run)
			err = writer_check(check, &check->members[i], first);
	return err;
}

int check_encrypted(struct command *command, const struct options *o,
		    const struct planned *cell)
{
	cell_cleanup(tables_deinit) struct tables tables = { 0 };
	struct program program;
	int err = program_read(command, &cell->version->bundle, &program)
			  ?: tables_parse(command, &program, &tables, &command->error);

	table_engine_each(engine) {
		struct check check = { .command = command,
				       .engine = engine,
				       .only_warns = o->force || o->is_undo };

		if (!err && table_engine_has(engine, ENGINE_SAME_ROWS))
			err = engine_check(&check, cell, &tables);
	}
	return err;
}
