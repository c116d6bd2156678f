#include <cell/internal/table/mode.h>

#include <cell/internal/table/former.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MODE_PREFIX    "replicate="
#define KEY_PREFIX     " key="
#define REGIONS_PREFIX " regions="
#define HOME_PREFIX    " home="
#define MERGE_PREFIX   "merge="

static const char *const modes[TABLE_MODES] = { [TABLE_LOCAL] = "local",
						[TABLE_RAFT] = "raft",
						[TABLE_GOSSIP] = "gossip",
						[TABLE_SHARDED] = "sharded" };

const char *table_mode_name(enum table_mode mode)
{
	return modes[mode];
}

int table_mode_by_name(const char *name)
{
	for (int mode = 0; mode < TABLE_MODES; mode++)
		if (strcmp(name, modes[mode]) == 0)
			return mode;
	return -1;
}

enum table_mode table_mode_of(const struct table_table *table)
{
	const char *name = table->schema ? text_after(table->schema, MODE_PREFIX) : NULL;

	for (int mode = TABLE_RAFT; name && mode < TABLE_MODES; mode++)
		if (text_after(name, modes[mode]))
			return mode;
	return TABLE_LOCAL;
}

/* What follows PREFIX in the text of a sharded table; NULL if it is not there. */
static const char *setting(const struct table_table *table, const char *prefix)
{
	const char *at =
		table_mode_of(table) == TABLE_SHARDED ? strstr(table->schema, prefix) : NULL;

	return at ? at + strlen(prefix) : NULL;
}

uint32_t table_shard_column(const struct table_table *table)
{
	const char *number = setting(table, KEY_PREFIX);

	return number ? (uint32_t)strtoul(number, NULL, 10) : 0;
}

uint32_t table_home_column(const struct table_table *table)
{
	const char *number = setting(table, HOME_PREFIX);

	return number ? (uint32_t)strtoul(number, NULL, 10) : 0;
}

bool table_home_set(struct table_table *table, uint32_t column, struct cell_arena *arena)
{
	if (column)
		table->schema = cell_arena_printf(arena, "%s" HOME_PREFIX "%u", table->schema,
						  column);
	return table->schema != NULL;
}

int table_regions(const struct table_table *table, struct cell_arena *arena,
		  const char *const **ret_regions, size_t *ret_n)
{
	const char *text = setting(table, REGIONS_PREFIX), **regions;
	char *rest = text ? cell_arena_strdup(arena, text) : NULL;
	size_t n = 0;

	regions = cell_arena_calloc(arena, text ? strlen(text) + 1 : 1, sizeof *regions);
	if (!regions || (text && !rest))
		return -ENOMEM;
	while (rest)
		regions[n++] = strsep(&rest, ",");
	*ret_regions = regions;
	*ret_n = n;
	return 0;
}

bool table_mode_set(struct table_table *table, enum table_mode mode, uint32_t shard_column,
		    const char *regions, struct cell_arena *arena)
{
	size_t n = former_n_unguarded(table);
	const char **dropped = cell_arena_calloc(arena, n + 1, sizeof *dropped), *text = "";
	bool has_regions = regions && *regions;

	if (mode == TABLE_SHARDED)
		text = cell_arena_printf(arena, MODE_PREFIX "%s" KEY_PREFIX "%u%s%s",
					 modes[mode], shard_column,
					 has_regions ? REGIONS_PREFIX : "",
					 has_regions ? regions : "");
	else if (mode != TABLE_LOCAL)
		text = cell_arena_printf(arena, MODE_PREFIX "%s", modes[mode]);
	if (!dropped || !text)
		return false;
	for (size_t i = 0; i < n; i++)
		dropped[i] = table->dropped[i];
	dropped[n] = FORMER_GUARD;
	table->dropped = dropped;
	table->n_dropped = n + (mode != TABLE_LOCAL);
	table->schema = text;
	return true;
}

const char *table_merge_spell(enum table_merge merge)
{
	switch (merge) {
	case MERGE_SUM: return MERGE_PREFIX "sum";
	case MERGE_MAX: return MERGE_PREFIX "max";
	case MERGE_VERSIONS: return MERGE_PREFIX "versions";
	default: return "";
	}
}

const char *table_merge_name(enum table_merge merge)
{
	return merge == MERGE_NEWEST ? "newest"
				     : table_merge_spell(merge) + strlen(MERGE_PREFIX);
}

enum table_merge table_merge_of(const struct table_column *column)
{
	if (!column->native || !*column->native)
		return MERGE_NEWEST;
	for (int merge = MERGE_SUM; merge <= MERGE_VERSIONS; merge++)
		if (strcmp(column->native, table_merge_spell(merge)) == 0)
			return merge;
	return MERGE_NEWEST;
}

int table_versions_column(const struct table_table *table)
{
	for (size_t i = table->n_columns; i-- > 0;)
		if (table_merge_of(&table->columns[i]) == MERGE_VERSIONS)
			return (int)i;
	return -1;
}

const char *table_replicate_name(const struct table_table *table)
{
	return table_is_custom(table) ? "custom" : table_mode_name(table_mode_of(table));
}

const char *table_native_type(const struct table_column *column)
{
	if (starts_with(column->native, TABLE_NATIVE_FIELD))
		return "";
	return text_after(column->native, MERGE_PREFIX) ? "" : column->native;
}
