#include "mode_check.h"

#include "expression_tree.h"

#include <cell/internal/table/mode.h>
#include <cell/internal/table/versions.h>
#include <cell/internal/text.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define OR_RAFT "; or take replicate = \"raft\""

struct checking {
	const struct schema *schema;
	mode_fault_fn *found;
	void *userdata;
	size_t n;
};

/* FORMAT is the text, a newline, and the way out. */
__attribute__((format(printf, 5, 6))) static void fault(struct checking *c,
							const char *member, const char *macro,
							size_t index, const char *format, ...)
{
	struct mode_fault fault = { .member = member, .macro = macro, .index = index };
	char both[sizeof fault.text + sizeof fault.note], *note;
	va_list args;

	va_start(args, format);
	(void)vsnprintf(both, sizeof both, format, args);
	va_end(args);
	note = strchrnul(both, '\n');
	(void)snprintf(fault.text, sizeof fault.text, "%.*s", (int)(note - both), both);
	(void)snprintf(fault.note, sizeof fault.note, "%s", note + (*note != '\0'));
	c->found(c->userdata, &fault);
	c->n++;
}

static const struct table_column *column_at(const struct checking *c, size_t i)
{
	return &c->schema->told->columns[i];
}

static const char *reference_member(const struct checking *c, size_t i)
{
	int column =
		schema_column_by_number(c->schema, c->schema->told->references[i].column);

	return column_at(c, (size_t)column)->name;
}

/* ---- the spelling ---- */

bool mode_region_is_valid(const char *name)
{
	return schema_store_is_valid(name);
}

static bool regions_are_valid(const char *const *regions, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!mode_region_is_valid(regions[i]) || strings_have(regions, i, regions[i]))
			return false;
	return n <= TABLE_REGIONS_MAX;
}

/* A text is right if it is spelled again as it was. */
static bool is_spelled_right(const struct table_table *told)
{
	const char *list = strstr(told->schema, "regions="), *const * regions;
	struct table_table again = *told;
	struct cell_arena arena;
	bool is_right;
	size_t n;

	if (!starts_with(told->schema, "replicate="))
		return true;
	cell_arena_init(&arena, 1 << 20);
	is_right = table_regions(told, &arena, &regions, &n) == 0 &&
		   regions_are_valid(regions, n) &&
		   table_mode_set(&again, table_mode_of(told), table_shard_column(told),
				  list ? list + strlen("regions=") : NULL, &arena) &&
		   table_home_set(&again, table_home_column(told), &arena) &&
		   strcmp(again.schema, told->schema) == 0;
	cell_arena_deinit(&arena);
	return is_right;
}

/* ---- merges ---- */

/* Why COLUMN cannot have MERGE, or NULL. */
static const char *merge_obstacle(const struct schema_column *column, enum table_merge merge)
{
	const struct table_column *told = column->told;
	enum value_kind kind = value_kind_of(told->type);

	if (column->is_key)
		return "is in the key";
	if (told->repeated)
		return "is a list";
	if (merge == MERGE_SUM &&
	    ((kind != VALUE_INT && kind != VALUE_UINT) ||
	     told->type == TABLE_COLUMN_TYPE_ENUM || told->type == TABLE_COLUMN_TYPE_TIME ||
	     told->type == TABLE_COLUMN_TYPE_DATE))
		return "is not an integer";
	if (kind == VALUE_TEXT || kind == VALUE_BYTES)
		return "is not a number";
	if (kind == VALUE_DECIMAL)
		return "is a decimal";
	if (told->nullable)
		return "may be absent";
	if (told->encrypted)
		return "is encrypted";
	return column->computed ? "is computed" : NULL;
}

static void check_merge(struct checking *c, const struct schema_column *column)
{
	const struct table_column *told = column->told;
	enum table_merge merge = table_merge_of(told);
	const char *obstacle = merge_obstacle(column, merge);

	if (strcmp(told->native, table_native_type(told)) == 0 ||
	    starts_with(told->native, TABLE_NATIVE_FIELD))
		return;
	if (merge == MERGE_NEWEST)
		fault(c, told->name, "merge", 0,
		      "'%s' has '%.40s', which this celldb does not know\n"
		      "upgrade Cell on this node",
		      told->name, told->native);
	else if (table_mode_of(c->schema->told) != TABLE_GOSSIP)
		fault(c, told->name, "merge", 0, MODE_MERGE_TEXT "\n" MODE_MERGE_NOTE,
		      table_mode_name(table_mode_of(c->schema->told)));
	else if (obstacle && merge != MERGE_VERSIONS)
		fault(c, told->name, "merge", 0,
		      "'%s' %s: it cannot be merged by %s\n"
		      "%s takes a plain %s that always has a value; without db::merge the "
		      "newest value wins",
		      told->name, obstacle, table_merge_name(merge), table_merge_name(merge),
		      merge == MERGE_SUM ? "integer" : "number, bool or enum");
}

const char *mode_counter_obstacle(const struct schema *schema, size_t i)
{
	const struct table_column *told = schema->columns[i].told;

	if (schema->columns[i].is_key)
		return "is in the key";
	if (told->repeated || told->type < TABLE_COLUMN_TYPE_INT32 ||
	    told->type > TABLE_COLUMN_TYPE_UINT64)
		return "is not an integer";
	if (table_is_custom(schema->told))
		return "is in a custom table, where only a put can change it";
	if (table_mode_of(schema->told) == TABLE_GOSSIP && table_merge_of(told) != MERGE_SUM)
		return "lacks db::merge(sum), so nodes would lose each other's increments";
	return *told->computed ? "is computed" : NULL;
}

/* ---- gossip ---- */

/* Whether E reads column I, itself or through a computed column. */
static bool depends_on(const struct schema *schema, const struct expression *e, size_t i)
{
	for (size_t k = 0; k < schema->n_columns; k++)
		if (schema->columns[k].computed && expression_uses(e, k) &&
		    expression_uses(schema->columns[k].computed, i))
			return true;
	return !schema->columns[i].computed && expression_uses(e, i);
}

/*
 * A merge takes each column from one of the writes, except a sum. So a condition on one
 * column and the key still holds. Each side of && is a condition of its own.
 */
static void check_condition(struct checking *c, size_t check, const struct expression *e)
{
	const struct table_check *told = &c->schema->told->checks[check];
	const char *first = NULL;
	size_t n = c->n;

	if (e->operation == OPERATION_AND) {
		for (size_t i = 0; i < e->n && c->n == n; i++)
			check_condition(c, check, e->of[i]);
		return;
	}
	for (size_t i = 0; i < c->schema->n_columns && c->n == n; i++) {
		const struct table_column *column = column_at(c, i);

		if (c->schema->columns[i].is_key || !depends_on(c->schema, e, i))
			continue;
		if (table_merge_of(column) == MERGE_SUM)
			fault(c, told->column, "check", check,
			      "a merge could break this check: '%s' is a sum of what all nodes "
			      "add\nleave the check out" OR_RAFT,
			      column->name);
		else if (first)
			fault(c, told->column, "check", check,
			      "a merge could break this check: one node may change '%s', and "
			      "another '%s'\ncheck each member by itself" OR_RAFT,
			      first, column->name);
		first = column->name;
	}
}

static void check_gossip(struct checking *c)
{
	const struct schema *schema = c->schema;

	for (size_t i = 0; i < schema->n_columns; i++)
		if (column_at(c, i)->serial)
			fault(c, column_at(c, i)->name, "serial", 0,
			      "a gossip table cannot have a serial column: two nodes would give "
			      "the same number\n"
			      "write [[db::default(uuid())]] uint8_t %s[16]" OR_RAFT,
			      column_at(c, i)->name);
	for (size_t i = 1; i < schema->n_keys; i++)
		if (schema->keys[i].is_unique)
			fault(c, column_at(c, schema->keys[i].columns[0])->name, "unique", i,
			      "a gossip table cannot keep '%s' unique: two nodes could each take "
			      "the same value\nmake it the key, or write db::index" OR_RAFT,
			      schema->keys[i].name);
	for (size_t i = 0; i < schema->told->n_references; i++)
		fault(c, reference_member(c, i), "ref", 0,
		      "a gossip table cannot have a reference: one node could delete the row "
		      "that another refers to\nwrite db::index in its place" OR_RAFT);
	if (schema->expires)
		fault(c, column_at(c, schema->keys[schema->expires].columns[0])->name,
		      "expires", 0,
		      "the rows of a gossip table cannot expire: one node could delete a row "
		      "that another has renewed\nleave db::expires out" OR_RAFT);
	for (size_t i = 0; i < schema->n_checks; i++)
		check_condition(c, i, schema->checks[i]);
}

/* ---- custom ---- */

static void check_custom_column(struct checking *c, const struct schema_column *column)
{
	const struct table_column *told = column->told;

	if (table_merge_of(told) != MERGE_NEWEST)
		fault(c, told->name, "merge", 0,
		      "a custom table merges whole rows, by its function\n"
		      "leave db::merge out, and merge '%s' there",
		      told->name);
	if (column->computed)
		fault(c, told->name, "computed", 0,
		      "a custom table cannot have a computed column: the database never sees "
		      "the merged row\ncompute '%s' in the program",
		      told->name);
	if (column->fallback == SCHEMA_FALLBACK_UUID && !column->is_key)
		fault(c, told->name, "default", 0,
		      "in a custom table only the key can default to uuid(): nodes would give "
		      "old rows different values\nset '%s' in the program",
		      told->name);
}

static void check_custom(struct checking *c, size_t hidden)
{
	const struct schema *schema = c->schema;
	const struct table_column *told = column_at(c, hidden);

	if (strcmp(told->name, VERSIONS_COLUMN) != 0 ||
	    told->type != TABLE_COLUMN_TYPE_BYTES || !told->nullable || told->repeated ||
	    told->length || *told->fallback || *told->computed ||
	    schema->columns[hidden].is_key || !schema->keys[0].n)
		fault(c, "", "", 0,
		      "'%s' cannot hold the versions of a row\nbuild the program again",
		      told->name);
	for (size_t i = 0; i < schema->n_columns; i++)
		if (i != hidden)
			check_custom_column(c, &schema->columns[i]);
	for (size_t i = 1; i < schema->n_keys; i++)
		if (i != schema->expires)
			fault(c, column_at(c, schema->keys[i].columns[0])->name, "unique", i,
			      "a custom table cannot have the index '%s': the database never "
			      "sees the merged row\nput its members into the key, or take "
			      "replicate = \"gossip\"",
			      schema->keys[i].name);
	if (schema->told->n_references)
		fault(c, reference_member(c, 0), "ref", 0,
		      "a custom table cannot have a reference: the database never sees the "
		      "merged row\nleave it out" OR_RAFT);
}

/* ---- sharded ---- */

static bool key_has(const struct schema_key *key, int column)
{
	for (size_t i = 0; i < key->n; i++)
		if (key->columns[i] == column)
			return true;
	return false;
}

/* A shard sees only its own rows, so each rule must hold among rows with one shard key. */
static void check_sharded(struct checking *c)
{
	const struct schema *schema = c->schema;
	uint32_t number = table_shard_column(schema->told);
	int column = schema_column_by_number(schema, number);
	const char *key = column < 0 ? NULL : column_at(c, (size_t)column)->name;

	if (!schema->keys[0].n) {
		fault(c, "", "", 0, MODE_ONE_ROW_TEXT "\n" MODE_ONE_ROW_NOTE);
		return;
	}
	if (!key) {
		fault(c, "", "", 0,
		      "the shard key is column number %u, which does not exist\n"
		      "name a member of the primary key",
		      number);
		return;
	}
	if (column_at(c, (size_t)column)->type == TABLE_COLUMN_TYPE_DECIMAL) {
		fault(c, "", "", 0,
		      "the shard key '%s' is a decimal: 1.5 and 1.50 would be in two shards\n"
		      "shard by a member of another type",
		      key);
		return;
	}
	if (!schema->columns[column].is_key) {
		fault(c, "", "", 0,
		      "the shard key '%s' is not in the primary key: two shards could hold the "
		      "same key\nput [[db::key]] on '%s' too, or shard by '%s'",
		      key, key, column_at(c, schema->keys[0].columns[0])->name);
		return;
	}
	for (size_t i = 1; i < schema->n_keys; i++) {
		const struct schema_key *index = &schema->keys[i];

		if (index->is_unique && !key_has(index, column))
			fault(c, column_at(c, index->columns[0])->name, "unique", i,
			      "'%s' cannot be unique without the shard key '%s': each shard sees "
			      "only its own rows\n"
			      "add '%s' to the index, or write db::index" OR_RAFT,
			      index->name, key, key);
	}
	for (size_t i = 0; i < schema->told->n_references; i++)
		if (schema->told->references[i].column != number)
			fault(c, reference_member(c, i), "ref", 0,
			      "'%s' is not the shard key '%s', so the row that it refers to may "
			      "be in another shard\nwrite db::index in place of the "
			      "reference" OR_RAFT,
			      reference_member(c, i), key);
}

/* Why column I cannot name the rows' regions, or NULL. */
static const char *home_obstacle(const struct schema *schema, int i)
{
	const struct schema_column *column = &schema->columns[i];

	if (!column->is_key)
		return "is not in the primary key";
	if (column->told->number == table_shard_column(schema->told))
		return "is the shard key";
	if (column->told->type != TABLE_COLUMN_TYPE_TEXT)
		return "is not text";
	return column->computed ? "is computed" : NULL;
}

/* No rule may need the rows of another region. */
static void check_home(struct checking *c)
{
	const struct schema *schema = c->schema;
	int column = schema_column_by_number(schema, table_home_column(schema->told));
	const char *home;

	if (column < 0) {
		fault(c, "", "home", 0,
		      "the home column does not exist\nname a member of the primary key");
		return;
	}
	home = column_at(c, (size_t)column)->name;
	if (home_obstacle(schema, column)) {
		fault(c, "", "home", 0,
		      "the home '%s' %s\nname a second member of the key, such as "
		      "[[db::key]] char region[16]",
		      home, home_obstacle(schema, column));
		return;
	}
	for (size_t i = 1; i < schema->n_keys; i++) {
		const struct schema_key *index = &schema->keys[i];

		if (index->is_unique && !key_has(index, column))
			fault(c, column_at(c, index->columns[0])->name, "unique", i,
			      "'%s' cannot be unique without the home '%s': each region sees "
			      "only its own rows\nadd '%s' to the index, or write db::index",
			      index->name, home, home);
	}
	for (size_t i = 0; i < schema->told->n_references; i++)
		fault(c, reference_member(c, i), "ref", 0,
		      "a table with a home cannot have a reference: the other row is in "
		      "another shard\nwrite db::index in its place");
}

bool mode_hides_column(const struct schema *schema, size_t i)
{
	const struct schema_column *column = &schema->columns[i];

	return column->told->secret || (!column->is_key && table_home_column(schema->told));
}

size_t mode_check(const struct schema *schema, mode_fault_fn *found, void *userdata)
{
	struct checking c = { .schema = schema, .found = found, .userdata = userdata };

	if (!is_spelled_right(schema->told)) {
		fault(&c, "", "", 0,
		      "'%.100s' is not a mode that this celldb knows\nupgrade Cell on this node",
		      schema->told->schema);
		return c.n;
	}
	for (size_t i = 0; i < schema->n_columns; i++)
		check_merge(&c, &schema->columns[i]);
	if (table_is_custom(schema->told))
		check_custom(&c, (size_t)table_versions_column(schema->told));
	if (table_mode_of(schema->told) == TABLE_GOSSIP &&
	    !(c.n && table_is_custom(schema->told)))
		check_gossip(&c);
	if (table_mode_of(schema->told) == TABLE_SHARDED)
		check_sharded(&c);
	if (!c.n && table_home_column(schema->told))
		check_home(&c);
	return c.n;
}
