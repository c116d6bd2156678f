/* The descriptors of <cell/sealed.h>. */
#include "emit.h"

#include <cell/cell.h>
#include <cell/internal/table/personal.h>

static const char *const hidden[] = {
	[READ_ENVELOPE] =
		".kind = CELL_COLUMN_BYTES, .flags = CELL_COLUMN_SECRET,\n"
		"\t  .offset = CELL_SEALED_AT($at$, envelope), .size = sizeof(void *),\n"
		"\t  .has_offset = CELL_SEALED_AT($at$, has_envelope),\n"
		"\t  .count_offset = CELL_SEALED_AT($at$, n_envelope) },\n",
	[READ_HASH] =
		".kind = CELL_COLUMN_BLOCK, .flags = CELL_COLUMN_SECRET,\n"
		"\t  .offset = CELL_SEALED_AT($at$, hash), .size = CELL_PERSONAL_HASH_BYTES,\n"
		"\t  .has_offset = CELL_SEALED_AT($at$, has_hash), .count_offset = 0xffffffffu },\n",
	[READ_STAMP] = ".kind = CELL_COLUMN_INT32,\n"
		       "\t  .offset = CELL_SEALED_VALUE($at$), .size = 4,\n"
		       "\t  .has_offset = 0xffffffffu, .count_offset = 0xffffffffu },\n",
};

static const char start[] =
	"CELL_LINK(cell_$noun$_sealed_link, cell_$noun$_sealed);\n"
	"static int cell_$noun$_seal(struct cell_call *call, void *self)\n"
	"{\n"
	"\t(void)self;\n"
	"\treturn cell_sealed_migrate(call, &cell_$noun$_sealed);\n"
	"}\n"
	"static const struct cell_linked_hook cell_$noun$_seal_hook = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) }, \"\", \"security::pii\", cell_$noun$_seal\n"
	"};\n"
	"CELL_LINK(cell_$noun$_seal_link, cell_$noun$_seal_hook);\n";

void emit_hidden(struct text *out, const struct read *read, const struct read_column *c)
{
	const char *at =
		cell_macro_printf(read->work, "sizeof(struct %s), %zu", read->tag, c->slot);

	text_put(out, "\t{ .name = \"%s\", .number = %u, ", c->column.name, c->column.number);
	text_template(out, hidden[c->role], (const char *const[]){ "at", at ?: "", NULL });
}

void emit_member(struct text *out, const struct read *read, const struct read_column *c)
{
	struct read_column plain = *c;

	plain.role = READ_PLAIN;
	plain.column.number = 1;
	text_add(out, "\t{ .column =\n");
	emit_column(out, read, &plain, "");
}

static void put_members(struct text *out, const struct read *read)
{
	text_put(out, "static const struct cell_sealed_member cell_%s_personal[] = {\n",
		 read->noun);
	for (size_t i = 0; i < read->n_columns; i++) {
		const struct read_column *c = &read->columns[i];

		if (c->role != READ_CLEAR)
			continue;
		emit_member(out, read, c);
		text_put(
			out,
			"\t  .envelope_number = %u, .hash_number = %u, .is_audited = %d },\n",
			c->envelope->column.number, c->hash ? c->hash->column.number : 0,
			c->is_audited);
	}
	text_add(out, "};\n");
}

void emit_sealed(struct text *out, const struct read *read)
{
	const char *const words[] = { EMIT_WORDS(read), NULL };
	const char *slash = strchr(read->subject_kind, '/');
	const char *store =
		cell_macro_printf(read->work, "%.*s", (int)(slash - read->subject_kind),
				  read->subject_kind);
	const struct table_table table = { .columns = read_all_columns(read),
					   .n_columns = read->n_columns,
					   .dropped = read->dropped,
					   .n_dropped = read->n_dropped };

	if (!store || !table.columns)
		return;
	put_members(out, read);
	text_template(
		out,
		"static _Bool cell_$noun$_is_migrated;\n"
		"__attribute__((weak)) const struct cell_sealed_table cell_$noun$_sealed = {\n"
		"\t.linked = { CELL_LINKED_SEALED, sizeof(struct cell_sealed_table) },\n"
		"\t.table = &cell_$noun$_table,\n"
		"\t.is_migrated = &cell_$noun$_is_migrated,\n"
		"\t.row = { sizeof(struct $tag$), cell_$noun$_personal, ",
		words);
	text_put(out, "%zu },\n\t.store = ", read->n_personal);
	text_literal(out, store);
	text_add(out, ",\n\t.kind = ");
	text_literal(out, slash + 1);
	text_put(out, ",\n\t.subject = &cell_%s_columns[%td],\n", read->noun,
		 read->subject - read->columns);
	text_put(out, "\t.makes_subjects = %d,\n\t.merges_columns = %d,\n",
		 read->makes_subjects, read->mode == TABLE_GOSSIP);
	text_put(out, "\t.stamp = %u,\n\t.stamp_key = %zu,\n};\n", personal_stamp_of(&table),
		 read->n_keys - 1);
	text_template(out, start, words);
}
