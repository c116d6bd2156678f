/* A custom table: its function, and its hidden column. mode_check.c has the rules of columns.
 */
#include "read.h"

#include <cell/cell.h>
#include <cell/internal/table/versions.h>
#include <cell/internal/text.h>
#include <string.h>

/* The provider's attributes of a struct that read no stored rows. */
static const char *const harmless[] = { "table", "key",     "primary_key", "unique", "index",
					"check", "renamed", "dropped",     "movable" };

/* Any other macro would see one version of a row, and take it for all. */
static void attributes_check(struct read *read)
{
	for (size_t i = 0; i < read->type->n_attributes; i++) {
		const struct macro_attribute *at = &read->type->attributes[i];

		if (strcmp(at->ns, "cell") == 0 || strcmp(at->ns, "gnu") == 0 || !*at->ns ||
		    (strcmp(at->ns, read->provider->ns) == 0 &&
		     strings_have(harmless, sizeof harmless / sizeof *harmless, at->name)))
			continue;
		(void)READ_REFUSE(
			read, read->mine,
			cell_macro_argument(read->work, read->mine, "replicate"),
			"a custom table cannot have %s::%s, which would not merge its "
			"versions",
			at->ns, at->name);
		cell_macro_note(read->work, "leave that out, or take replicate = \"gossip\"");
	}
}

/* celldb cannot see which members of a message a program knows. */
static void messages_check(struct read *read)
{
	for (size_t i = 0; i < read->n_columns; i++) {
		const char *name = read->columns[i].column.name;

		if (read->columns[i].column.type != TABLE_COLUMN_TYPE_MESSAGE)
			continue;
		(void)READ_REFUSE_MEMBER(
			read, name,
			"a custom table cannot hold '%s' in its wire format: an older program would drop its new members",
			name);
		cell_macro_note(read->work, "write [[%s::nested]] before it",
				read->provider->ns);
	}
}

/* It holds whole rows, so it is as secret as any of their columns. */
static void hidden_add(struct read *read)
{
	struct table_column column = { .name = VERSIONS_COLUMN,
				       .type = TABLE_COLUMN_TYPE_BYTES,
				       .nullable = true,
				       .fallback = "",
				       .computed = "",
				       .native = table_merge_spell(MERGE_VERSIONS),
				       .renamed_from = "" };

	for (size_t i = 0; i < read->n_columns; i++) {
		column.encrypted |= read->columns[i].column.encrypted;
		column.secret |= read->columns[i].column.secret;
	}
	read->columns[read->n_columns++] = (struct read_column){
		.member = read->columns[0].member, .role = READ_VERSIONS, .column = column
	};
}

void read_custom(struct read *read)
{
	const struct macro_value *replicate =
		cell_macro_argument(read->work, read->mine, "replicate");
	const struct macro_value *merge =
		cell_macro_argument(read->work, read->mine, "merge");
	const bool is_custom = replicate && strcmp(replicate->text, "custom") == 0;

	if (!is_custom && !merge)
		return;
	if (!is_custom) {
		(void)READ_REFUSE(read, read->mine, merge, "only a custom table has 'merge'");
		cell_macro_note(read->work,
				"write db::table(replicate = \"custom\", merge = …), "
				"or leave 'merge' out");
		return;
	}
	if (read->kind != READ_TABLE) {
		(void)READ_REFUSE(read, read->mine, replicate,
				  "a persistent state cannot be custom: use a table");
		return;
	}
	if (!merge || merge->kind != MACRO_VALUE_KIND_IDENTIFIER) {
		(void)READ_REFUSE(
			read, read->mine, merge ?: replicate,
			"a custom table needs the name of a function that merges two "
			"versions of a row");
		cell_macro_note(
			read->work,
			"write merge = %s_merge, and: static int %s_merge(struct cell_call "
			"*call, struct %s *into, const struct %s *other)",
			read->noun, read->noun, read->tag, read->tag);
		return;
	}
	attributes_check(read);
	messages_check(read);
	if (read_column_by_name(read, VERSIONS_COLUMN) >= 0)
		(void)READ_REFUSE_MEMBER(read, VERSIONS_COLUMN,
					 "a custom table keeps this name for its versions");
	if (read->is_wrong)
		return;
	read->merge = merge->text;
	hidden_add(read);
}
