/* The descriptor of <cell/merged.h>. It comes last in its file, behind the user's function.
 */
#include "emit.h"

static const char column[] =
	".kind = CELL_COLUMN_BYTES, .flags = CELL_COLUMN_SECRET,\n"
	"\t  .offset = CELL_MERGED_AT(sizeof(struct $tag$), at), .size = sizeof(void *),\n"
	"\t  .has_offset = 0xffffffffu,\n"
	"\t  .count_offset = CELL_MERGED_AT(sizeof(struct $tag$), len) },\n";

static const char merged[] =
	"_Static_assert(__builtin_types_compatible_p(__typeof__($merge$),\n"
	"\t\tint(struct cell_call *, struct $tag$ *, const struct $tag$ *)),\n"
	"\t\"write: int $merge$(struct cell_call *call, struct $tag$ *into, const struct $tag$ *other)\");\n"
	"static int cell_$noun$_versions_merge(struct cell_call *cell_call, void *cell_into, const void *cell_other)\n"
	"{\n"
	"\treturn $merge$(cell_call, (struct $tag$ *)cell_into, (const struct $tag$ *)cell_other);\n"
	"}\n"
	"__attribute__((weak)) const struct cell_merged_table cell_$noun$_merged = {\n"
	"\t.table = &cell_$noun$_table,\n"
	"\t.size = sizeof(struct $tag$),\n"
	"\t.merge_name = \"$merge$\",\n"
	"\t.merge = cell_$noun$_versions_merge,\n"
	"};\n";

void emit_versions(struct text *out, const struct read *read, const struct read_column *c)
{
	text_put(out, "\t{ .name = \"%s\", .number = %u, ", c->column.name, c->column.number);
	text_template(out, column, (const char *const[]){ EMIT_WORDS(read), NULL });
}

void emit_merged(struct text *out, const struct read *read)
{
	text_template(out, merged,
		      (const char *const[]){ EMIT_WORDS(read), "merge", read->merge, NULL });
}
