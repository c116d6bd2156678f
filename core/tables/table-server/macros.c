/* The macros that all databases have: what they take, and where they belong. */
#include "macros.h"

#include "signature_exec.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

#define BIT       CELL_MACRO_BIT
#define ON_MEMBER BIT(MACRO_PLACE_MEMBER)
#define ON_STRUCT BIT(MACRO_PLACE_STRUCT)

static const struct cell_macro_argument table_arguments[] = {
	TABLE_NAME_ARGUMENT,    TABLE_SHARED_ARGUMENT,   TABLE_PREFIX_ARGUMENT, TABLE_MODE_ARGUMENTS,
	TABLE_SERVER_ARGUMENTS, TABLE_EXTERNAL_ARGUMENT, { 0 }
};
static const struct cell_macro_argument column_arguments[] = {
	{ .name = "name",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "The column's name in the database." },
	{ 0 }
};
static const struct cell_macro_argument ref_arguments[] = {
	{ .name = "table",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "\"organization\", or \"organization.code\" for a column that is unique there." },
	{ .name = "on_delete",
	  .kind = MACRO_VALUE_KIND_ANY,
	  .fallback = "restrict",
	  .choices = (const char *const[]){ "restrict", "cascade", "set_null", NULL },
	  .doc = "The action on this row when the referenced row is deleted." },
	{ 0 }
};
static const struct cell_macro_argument foreign_arguments[] = {
	{ .name = "ref",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .is_required = true,
	  .doc = "\"organization\", or \"organization.code\" for a column that is unique there." },
	{ .name = "on_delete",
	  .kind = MACRO_VALUE_KIND_ANY,
	  .fallback = "\"restrict\"",
	  .choices = (const char *const[]){ "restrict", "cascade", "set_null", NULL },
	  .doc = "The action on this row when the referenced row is deleted." },
	{ 0 }
};
static const struct cell_macro_argument renamed_arguments[] = {
	{ .name = "from",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_required = true,
	  .is_positional = true,
	  .doc = "The old name of the column, table or enumerator; \"STORE/TABLE\" moves a table." },
	{ 0 }
};
static const struct cell_macro_argument movable_arguments[] = {
	{ .name = "to",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_required = true,
	  .is_positional = true,
	  .doc = "The program that may take it." },
	{ 0 }
};
static const struct cell_macro_argument reader_arguments[] = {
	{ .name = "cell",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_required = true,
	  .is_positional = true,
	  .doc = "The cell that may read it." },
	{ 0 }
};
static const struct cell_macro_argument persist_arguments[] = {
	{ .name = "name",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .doc = "The name of its table. Default: the struct's tag, or the shared store's name." },
	TABLE_SHARED_ARGUMENT,
	TABLE_MODE_ARGUMENTS,
	{ 0 }
};
static const struct cell_macro_argument entries_arguments[] = {
	{ .name = "name",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .doc = "The name of its table. Default: the state's table, '__' and the member." },
	{ 0 }
};
static const struct cell_macro_argument merge_arguments[] = {
	{ .name = "rule",
	  .kind = MACRO_VALUE_KIND_ANY,
	  .is_positional = true,
	  .is_required = true,
	  .choices = (const char *const[]){ "newest", "sum", "max", NULL },
	  .doc = "The latest write wins, all changes add up, or the greatest value wins." },
	{ 0 }
};
static const struct cell_macro_argument crud_arguments[] = {
	{ .name = "service",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .doc = "The service that gets the methods. Default: the file's." },
	{ .name = "pages",
	  .kind = MACRO_VALUE_KIND_BOOL,
	  .doc = "Adds a method that lists the rows page by page." },
	{ 0 }
};
static const struct cell_macro_argument migration_arguments[] = {
	{ .name = "number",
	  .kind = MACRO_VALUE_KIND_INTEGER,
	  .is_positional = true,
	  .doc = "Migrations run by rising number. Default: 1." },
	{ 0 }
};

static const struct cell_macro macros[] = {
	{ .name = "table",
	  .places = ON_STRUCT,
	  .may = BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = table_arguments,
	  .doc = "Stores rows of this struct in a table.\n"
		 "Members are columns; db-macros(7) says which types they may have.",
	  .plan = macro_table_plan,
	  .expand = macro_table_expand },
	{ .name = "key",
	  .places = ON_MEMBER,
	  .plan = macro_part_plan,
	  .doc = "The primary key. Several members form one key, in their order." },
	{ .name = "primary_key",
	  .places = ON_MEMBER,
	  .plan = macro_part_plan,
	  .doc = "The same as key." },
	{ .name = "unique",
	  .places = ON_MEMBER | ON_STRUCT,
	  .is_repeatable = true,
	  .takes_any_argument = true,
	  .plan = macro_part_plan,
	  .doc = "An index in which no two rows have the same value.\n"
		 "Members with one name, unique(\"place\"), are unique together, in their order;\n"
		 "at the struct, unique(city, street) says the same." },
	{ .name = "index",
	  .places = ON_MEMBER | ON_STRUCT,
	  .is_repeatable = true,
	  .takes_any_argument = true,
	  .plan = macro_part_plan,
	  .doc = "An index, to find rows by this value and read them in its order.\n"
		 "Members with one name, index(\"place\"), are one index, in their order;\n"
		 "at the struct, index(city, street) says the same.\n"
		 "With descending = true, or descending = street, the greatest value comes first." },
	{ .name = "check",
	  .places = ON_MEMBER | ON_STRUCT,
	  .is_repeatable = true,
	  .takes_expression = true,
	  .plan = macro_part_plan,
	  .doc = "A condition that every row must meet: check(balance >= 0).\n"
		 "It is a C expression over the members; see db-macros(7)." },
	{ .name = "default",
	  .places = ON_MEMBER,
	  .takes_expression = true,
	  .plan = macro_part_plan,
	  .doc = "The value for an inserted row that has none: a literal, now() or uuid()." },
	{ .name = "computed",
	  .places = ON_MEMBER,
	  .takes_expression = true,
	  .plan = macro_part_plan,
	  .doc = "Computes the member from others whenever the row is stored." },
	{ .name = "ref",
	  .places = ON_MEMBER,
	  .arguments = ref_arguments,
	  .plan = macro_part_plan,
	  .doc = "A foreign key: the row that it names must exist." },
	{ .name = "foreign_key",
	  .places = ON_MEMBER,
	  .arguments = foreign_arguments,
	  .plan = macro_part_plan,
	  .doc = "The same as ref." },
	{ .name = "column",
	  .places = ON_MEMBER,
	  .arguments = column_arguments,
	  .plan = macro_part_plan,
	  .doc = "The member stands for a column of another name, in an external table." },
	{ .name = "serial",
	  .places = ON_MEMBER,
	  .plan = macro_part_plan,
	  .doc = "An inserted row that has 0 gets the next number." },
	{ .name = "counter",
	  .places = ON_MEMBER,
	  .plan = macro_part_plan,
	  .doc = "Adds a function that increments this member without a conflict." },
	{ .name = "expires",
	  .places = ON_MEMBER,
	  .plan = macro_part_plan,
	  .doc = "The row is gone from the time in this member on; 0 and NULL mean never." },
	{ .name = "encrypted",
	  .places = ON_MEMBER,
	  .plan = macro_part_plan,
	  .doc = "Encrypts the column with the database cell's key. It cannot be indexed." },
	{ .name = "nested",
	  .places = ON_MEMBER,
	  .doc = "Stores an embedded message as JSON, like any other struct." },
	{ .name = "merge",
	  .places = ON_MEMBER,
	  .arguments = merge_arguments,
	  .plan = macro_part_plan,
	  .doc = "How a gossip table of db:: joins the writes of several nodes: newest, sum or max." },
	{ .name = "renamed",
	  .places = ON_MEMBER | ON_STRUCT | BIT(MACRO_PLACE_ENUMERATOR),
	  .arguments = renamed_arguments,
	  .doc = "Renames a column, a table or an enumerator, and keeps its data." },
	{ .name = "movable",
	  .places = ON_STRUCT,
	  .arguments = movable_arguments,
	  .plan = macro_part_plan,
	  .doc = "Lets another program take the table with its rows." },
	{ .name = "reader",
	  .places = ON_STRUCT,
	  .is_repeatable = true,
	  .arguments = reader_arguments,
	  .plan = macro_part_plan,
	  .doc = "Lets another cell read this table, and no other of the store." },
	{ .name = "dropped",
	  .places = ON_STRUCT,
	  .is_repeatable = true,
	  .takes_any_argument = true,
	  .doc = "Removes columns and their values: dropped(\"nick\", \"note\")." },
	{ .name = "crud",
	  .places = ON_STRUCT,
	  .may = BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = crud_arguments,
	  .doc = "Adds methods to create, get, update, delete and list rows.\n"
		 "The struct is a message, too; they are called CreateAccount and so on.",
	  .plan = macro_crud_plan,
	  .expand = macro_crud_expand },
	{ .name = "find",
	  .places = ON_STRUCT,
	  .plan = macro_table_part_plan,
	  .doc = "Adds a function that finds rows by typed conditions.\n"
		 "It takes an order and a limit, and picks an index; see db-find(7)." },
	{ .name = "persist",
	  .places = ON_STRUCT | ON_MEMBER,
	  .may = BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = persist_arguments,
	  .doc = "Keeps the state of a service in the database.\n"
		 "Each call has a copy, which is checked and stored when the handler returns 0.\n"
		 "On members it keeps only those; the others stay in memory.",
	  .plan = macro_persist_plan,
	  .expand = macro_persist_expand },
	{ .name = "entries",
	  .places = ON_MEMBER,
	  .arguments = entries_arguments,
	  .plan = macro_entries_plan,
	  .doc = "Keeps a map of a persistent state in a table, with a row for each entry.\n"
		 "A call then writes only the entries that it has changed." },
	{ .name = "atomic",
	  .places = BIT(MACRO_PLACE_FUNCTION),
	  .may = BIT(MACRO_ADDITION_WRAP) | BIT(MACRO_ADDITION_DECLARATIONS),
	  .doc = "Runs the function as one transaction.\n"
		 "It is committed if the function returns 0, and run again if it loses a race.",
	  .plan = macro_atomic_plan,
	  .expand = macro_atomic_expand },
	{ .name = "idempotent",
	  .places = BIT(MACRO_PLACE_FUNCTION),
	  .may = BIT(MACRO_ADDITION_WRAP) | BIT(MACRO_ADDITION_DECLARATIONS),
	  .doc = "Commits the handler once for each idempotency key.\n"
		 "It is one transaction, and a repeat gets the stored reply; see cell-outbox(7).",
	  .plan = macro_idempotent_plan,
	  .expand = macro_idempotent_expand },
	{ .name = "migration",
	  .places = BIT(MACRO_PLACE_FUNCTION),
	  .may = BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = migration_arguments,
	  .doc = "Commits the function once for the store, to fill or convert data.\n"
		 "It runs before the program serves; see db-exec(7).",
	  .plan = macro_migration_plan,
	  .expand = macro_migration_expand },
};

/* One of OURS by the name of OWN: that takes its arguments and its text, and does what ours
 * does. */
static bool widens(struct cell_macro *ours, size_t n, const struct cell_macro *own)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(ours[i].name, own->name) == 0) {
			ours[i].arguments = own->arguments;
			ours[i].doc = own->doc;
			return true;
		}
	return false;
}

static struct cell_macro table_alias(const struct cell_macro *own)
{
	struct cell_macro alias = macros[0];

	alias.name = own->name;
	(void)widens(&alias, 1, own);
	return alias;
}

const struct cell_macro *table_macros(const struct cell_macro *own)
{
	const size_t n_ours = sizeof macros / sizeof *macros;
	struct cell_macro *all;
	size_t n_own = 0, n = n_ours;

	while (own && own[n_own].name)
		n_own++;
	all = calloc(n_ours + n_own + 2, sizeof *all);
	if (!all)
		return NULL;
	memcpy(all, macros, sizeof macros);
	for (size_t i = 0; i < n_own; i++) {
		if (!widens(all, n_ours, &own[i]))
			all[n++] = own[i].places ? own[i] : table_alias(&own[i]);
		if (strcmp(own[i].name, "query") == 0)
			all[n++] = signature_exec_macro(&own[i]);
	}
	return all;
}
