/* The mode of a table, and merge at its members. mode_check.c has the rules. */
#include "read.h"

#include "mode_check.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/text.h>
#include <string.h>

static const struct macro_value *argument(const struct read *read, const char *name)
{
	return cell_macro_argument(read->work, read->mine, name);
}

static void refuse(struct read *read, const struct macro_attribute *at,
		   const struct macro_value *value, const char *text, const char *note)
{
	(void)READ_REFUSE(read, at, value, "%s", text);
	cell_macro_note(read->work, "%s", note);
}

/* Whether the provider has no modes; that is refused at VALUE of AT. */
static bool lacks_modes(struct read *read, const struct macro_attribute *at,
			const struct macro_value *value)
{
	if (!read->provider->no_modes)
		return false;
	(void)READ_REFUSE(read, at, value,
			  "Cell does not replicate the tables of %s::", read->provider->ns);
	cell_macro_note(read->work, "%s", read->provider->no_modes);
	return true;
}

static void read_replicate(struct read *read, const struct macro_value *value)
{
	bool is_bool =
		value->kind == MACRO_VALUE_KIND_BOOL ||
		(value->kind == MACRO_VALUE_KIND_INTEGER && (uint64_t)value->integer <= 1);
	int mode = table_mode_by_name(value->text);

	if (is_bool)
		read->mode = value->integer ? TABLE_GOSSIP : TABLE_LOCAL;
	else if (mode >= 0)
		read->mode = mode;
	else if (strcmp(value->text, "custom") == 0)
		read->mode = TABLE_GOSSIP;
	else
		refuse(read, read->mine, value, "'replicate' is not a mode",
		       "write replicate = \"raft\", \"gossip\", \"sharded\" or \"custom\"");
}

static void read_shard_key(struct read *read, const struct macro_value *value)
{
	const struct read_key *primary = &read->keys[0];
	int column = value ? read_column_by_name(read, value->text) : primary->columns[0];

	if (!value && primary->n > 1) {
		(void)READ_REFUSE(
			read, read->mine, argument(read, "replicate"),
			"the key has several members: say which one picks the shard");
		cell_macro_note(read->work, "add key = %s",
				read->columns[column].column.name);
	} else if (column < 0) {
		(void)read_no_column(read, read->mine, value,
				     *value->text ? value->text : read_literal(read, value));
	} else {
		read->shard_column = (size_t)column;
	}
}

static void read_regions(struct read *read, const struct macro_value *list)
{
	const char *names[TABLE_REGIONS_MAX];
	size_t n = 0;

	for (const struct macro_value *item = NULL;
	     !read->is_wrong && (item = cell_macro_next(read->mine, list, item));) {
		if (!mode_region_is_valid(item->text)) {
			(void)READ_REFUSE(read, read->mine, item,
					  "'%s' is not a valid region", item->text);
			cell_macro_note(read->work,
					"letters, digits and '_', '-', '.', at most "
					"%d bytes",
					SCHEMA_NAME_MAX);
		} else if (strings_have(names, n, item->text)) {
			(void)READ_REFUSE(read, read->mine, item, "'%s' is named twice",
					  item->text);
		} else if (n == TABLE_REGIONS_MAX) {
			(void)READ_REFUSE(read, read->mine, item, "more than %d regions",
					  TABLE_REGIONS_MAX);
		} else {
			read->regions = cell_macro_printf(read->work, "%s%s%s",
							  n ? read->regions : "",
							  n ? "," : "", item->text);
			names[n++] = item->text;
			read->is_wrong = !read->regions;
		}
	}
	if (!n && !read->is_wrong)
		refuse(read, read->mine, list, "the list of regions is empty",
		       "write regions = [\"eu\", \"us\", \"asia\"], or leave it out");
}

/* A shipped reader keeps what it has read on its own node. */
static void refuse_readers(struct read *read)
{
	for (size_t i = 0; i < read->type->n_attributes; i++) {
		const struct macro_attribute *at = &read->type->attributes[i];

		if (!facts_have(facts_shipped(at->ns), "macros", "readers", at->name))
			continue;
		(void)READ_REFUSE(read, read->mine, argument(read, "home"),
				  "%s::%s would copy the rows out of their home", at->ns,
				  at->name);
		cell_macro_note(
			read->work,
			"put it on another table, with only the members that may leave");
	}
}

static void read_home(struct read *read, const struct macro_value *value)
{
	int column = read_column_by_name(read, value->text);

	if (read->regions)
		refuse(read, read->mine, value,
		       "'home' keeps a row in one region, and 'regions' copies it to several",
		       "leave one of them out");
	else if (column < 0)
		(void)read_no_column(read, read->mine, value,
				     *value->text ? value->text : read_literal(read, value));
	else
		read->home = &read->columns[column].column;
	refuse_readers(read);
}

static void read_merge(struct read *read, struct read_column *c)
{
	const struct macro_attribute *at = read_find(read, c->member.at->attributes,
						     c->member.at->n_attributes, "merge");
	const struct macro_value *value =
		at ? cell_macro_argument(read->work, at, "rule") : NULL;

	if (!value || lacks_modes(read, at, NULL))
		return;
	if (read->mode != TABLE_GOSSIP) {
		(void)READ_REFUSE(read, at, NULL, MODE_MERGE_TEXT,
				  table_mode_name(read->mode));
		cell_macro_note(read->work, MODE_MERGE_NOTE);
		return;
	}
	for (enum table_merge merge = MERGE_NEWEST; merge <= MERGE_MAX; merge++)
		if (strcmp(value->text, table_merge_name(merge)) == 0) {
			c->column.native = table_merge_spell(merge);
			return;
		}
	(void)READ_REFUSE(read, at, value, "the rule is newest, sum or max");
}

/* A node that lacks an alternative would show none. */
static void check_no_oneof(struct read *read, const struct read_column *c)
{
	if (!nested_has_oneof(&c->column))
		return;
	if (argument(read, "merge")) {
		(void)READ_REFUSE_MEMBER(
			read, c->column.name,
			"'%s' has a tagged union, which a custom table cannot hold",
			c->column.name);
		cell_macro_note(read->work,
				"use a plain struct with a member for each alternative");
		return;
	}
	(void)READ_REFUSE_MEMBER(
		read, c->column.name,
		"'%s' has a tagged union, which a gossip table cannot hold as JSON",
		c->column.name);
	cell_macro_note(read->work,
			"put it into a cell::message, and make that struct the member");
}

void read_mode(struct read *read)
{
	const struct macro_value *replicate = argument(read, "replicate"),
				 *key = argument(read, "key"),
				 *regions = argument(read, "regions"),
				 *home = argument(read, "home");
	const struct macro_value *extra = key ?: regions ?: home;

	if ((replicate || extra) &&
	    lacks_modes(read, read->mine, replicate ? replicate : extra))
		return;
	if (replicate)
		read_replicate(read, replicate);
	if (read->is_wrong)
		return;
	if (read->mode == TABLE_SHARDED && read->kind == READ_PERSISTED) {
		refuse(read, read->mine, replicate, MODE_ONE_ROW_TEXT, MODE_ONE_ROW_NOTE);
	} else if (read->mode == TABLE_SHARDED) {
		read_shard_key(read, key);
		if (regions)
			read_regions(read, regions);
		if (home)
			read_home(read, home);
	} else if (extra) {
		(void)READ_REFUSE(read, read->mine, extra,
				  "only a sharded table has '%s', and this one is %s",
				  extra->name, table_mode_name(read->mode));
		cell_macro_note(read->work,
				"write replicate = \"sharded\", or leave '%s' out",
				extra->name);
	}
	for (size_t i = 0; i < read->n_columns; i++)
		read_merge(read, &read->columns[i]);
	for (size_t i = 0; read->mode == TABLE_GOSSIP && i < read->n_columns; i++)
		check_no_oneof(read, &read->columns[i]);
}

/* ---- where a fault stands ---- */

static const struct macro_attribute *fault_attribute(const struct read *read,
						     const struct mode_fault *fault)
{
	int column = read_column_by_name(read, fault->member);
	const struct macro_member *member =
		column < 0 ? NULL : read->columns[column].member.at;
	const struct macro_attribute *at;

	if (strcmp(fault->macro, "unique") == 0)
		return read->keys[fault->index].at;
	if (strcmp(fault->macro, "check") == 0)
		return read->check_attributes[fault->index];
	if (!member)
		return read->mine;
	at = read_find(read, member->attributes, member->n_attributes, fault->macro);
	return at ? at
		  : read_find(read, member->attributes, member->n_attributes, "foreign_key");
}

void read_mode_fault(void *userdata, const struct mode_fault *fault)
{
	struct read *read = userdata;
	const struct macro_attribute *at = fault_attribute(read, fault);
	const char *blamed = strcmp(fault->macro, "home") == 0 ? "home" : "key";

	refuse(read, at, at == read->mine ? argument(read, blamed) : NULL, fault->text,
	       fault->note);
}
