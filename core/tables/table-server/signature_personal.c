#include "signature_personal.h"

#include "emit.h"
#include "signature_order.h"
#include "sql_outline.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/sql_enum.h>
#include <strings.h>

struct signature_personal {
	struct sql_personal sql;
	struct signature_table *tables; /* in the order of those of SQL */
	size_t n_parameters, n_results; /* of its uses */
};

int signature_refuse_statement(struct signature *q, size_t offset, const char *message)
{
	if (q->personal)
		offset = sql_personal_offset(&q->personal->sql, offset);
	return cell_macro_refuse_at(q->work, q->mine, q->value,
				    strnlen(q->value->text, offset), "%s", message);
}

static int refuse_sql(struct signature *q, const struct sql_personal *sql)
{
	return cell_macro_refuse_at(q->work, q->mine, q->value,
				    strnlen(q->value->text, sql->error_offset), "%s",
				    sql->error.text);
}

/* --- the statement --- */

/* Orders are not rewritten, so they may not name personal data at all. */
static int orders_check(struct signature *q, const struct sql_personal *whole)
{
	while (signature_order_next(q)) {
		struct sql_personal sql = {
			.text = cell_macro_printf(q->work, "%s\nORDER BY %s", whole->text,
						  q->order->text),
			.syntax = whole->syntax,
			.tables = whole->tables,
			.n_tables = whole->n_tables,
			.arena = whole->arena,
		};

		if (!sql.text)
			return -ENOMEM;
		if (sql_personal_rewrite(&sql) < 0 || sql.n_shifts > whole->n_shifts)
			return cell_macro_refuse(
				q->work, q->mine, q->order,
				"this order uses personal data, which the database cannot read");
	}
	return 0;
}

static int enums_rewrite(struct signature *q, enum sql_syntax syntax,
			 const struct signature_table *named,
			 const struct table_table *tables, size_t n)
{
	struct cell_call *call = cell_macro_call(q->work);
	struct sql_enums sql = { .text = q->value->text,
				 .syntax = syntax,
				 .is_exec = q->exec,
				 .tables = tables,
				 .n_tables = n,
				 .arena = cell_arena(call) };
	int r = 0;

	if (sql_enums_rewrite(&sql) < 0)
		return signature_refuse_statement(q, sql.error_offset, sql.error.text);
	q->statement = sql.rewritten;
	for (size_t i = 0; r == 0 && i < n; i++)
		if (sql.is_used[i])
			r = cell_append(call, q->n_enum_nouns, q->enum_nouns, named[i].noun);
	if (q->n_enum_nouns)
		strings_sort(q->enum_nouns, q->n_enum_nouns);
	return r;
}

int signature_personal_read(struct signature *q, enum sql_syntax syntax)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(q->work));
	struct signature_personal *it = cell_arena_calloc(arena, 1, sizeof *it);
	struct table_table *tables;
	size_t n;
	int r = it ? signature_tables(q, &it->tables, &n) : -ENOMEM;

	q->statement = q->value->text;
	if (r < 0)
		return r;
	tables = cell_arena_calloc(arena, n, sizeof *tables);
	if (!tables)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		tables[i] = it->tables[i].table;
	r = enums_rewrite(q, syntax, it->tables, tables, n);
	if (r < 0)
		return r;
	it->sql = (struct sql_personal){ .text = q->statement,
					 .syntax = syntax,
					 .is_exec = q->exec,
					 .tables = tables,
					 .n_tables = n,
					 .arena = arena };
	if (sql_personal_rewrite(&it->sql) < 0)
		return refuse_sql(q, &it->sql);
	if (!memchr(it->sql.is_used, true, n))
		return 0;
	q->personal = it;
	q->statement = it->sql.rewritten;
	return orders_check(q, &it->sql);
}

int signature_need_table(struct signature *q, enum sql_syntax syntax, const char *name)
{
	const struct table_table table = { .name = name };
	struct sql_outline outline;

	for (size_t i = 0; q->personal && i < q->personal->sql.n_tables; i++)
		if (strcmp(q->personal->sql.tables[i].name, name) == 0)
			return 0;
	if (!sql_outline_read(&outline, syntax, q->text, &table, 1,
			      cell_arena(cell_macro_call(q->work))))
		return -ENOMEM;
	if (!outline.n_sources)
		return 0;
	return cell_macro_refuse(
		q->work, q->mine, q->value,
		"table %s has personal data: this file must declare or include "
		"its struct, with security::pii",
		name);
}

/* --- parameters and results --- */

/* The index in `out` or `in` of the member that USE is about; or -1. */
static int member_of(const struct signature *q, const struct sql_use *use)
{
	if (use->kind != SQL_USE_RESULT)
		return use->number <= q->n_in ? (int)use->number - 1 : -1;
	for (size_t i = 0; i < q->n_out; i++)
		if (q->shape == SIGNATURE_SCALAR ||
		    strcasecmp(q->out[i].name, use->name) == 0)
			return (int)i;
	return -1;
}

/* Check MEMBER, which USE is about. *SENT becomes its form in the database. */
static int member_hide(struct signature *q, const struct sql_use *use,
		       const struct table_column *member, struct table_column *sent)
{
	if (member->type != use->column->type || member->repeated != use->column->repeated)
		return cell_macro_refuse(q->work, q->mine, q->value,
					 "'%s' is %s, and %s.%s is %s", member->name,
					 signature_type(q, member), use->table->name,
					 use->column->name, signature_type(q, use->column));
	if (use->kind == SQL_USE_ASSIGNED)
		return 0;
	*sent = (struct table_column){ .number = member->number,
				       .name = member->name,
				       .type = TABLE_COLUMN_TYPE_BYTES,
				       .nullable = member->nullable ||
						   use->kind == SQL_USE_RESULT,
				       .fallback = "",
				       .computed = "",
				       .native = "",
				       .renamed_from = "" };
	return 0;
}

int signature_personal_finish(struct signature *q, struct sql_exec *exec)
{
	struct signature_personal *it = q->personal;
	struct table_column *in = arena_copy(it->sql.arena, q->in, q->n_in * sizeof *in);
	struct table_column *out = arena_copy(it->sql.arena, q->out, q->n_out * sizeof *out);
	int r = 0;

	if (!in || !out)
		return -ENOMEM;
	if (sql_personal_finish(&it->sql, exec) < 0)
		return refuse_sql(q, &it->sql);
	for (size_t i = 0; r == 0 && i < it->sql.n_uses; i++) {
		const struct sql_use *use = &it->sql.uses[i];
		const int at = member_of(q, use);

		it->n_parameters += use->kind != SQL_USE_RESULT;
		if (at < 0)
			continue;
		it->n_results += use->kind == SQL_USE_RESULT;
		if (use->kind == SQL_USE_RESULT)
			r = member_hide(q, use, &q->out[at], &out[at]);
		else
			r = member_hide(q, use, &q->in[at], &in[at]);
	}
	q->in = in;
	q->out = out;
	return r;
}

/* --- the body --- */

static const char *noun_of(const struct signature_personal *it,
			   const struct table_table *table)
{
	size_t i = 0;

	while (strcmp(it->tables[i].table.name, table->name) != 0)
		i++;
	return it->tables[i].noun;
}

/* The place of USE's column among the personal members of its table. */
static unsigned slot_of(const struct sql_use *use)
{
	unsigned n = 0;

	for (const struct table_column *at = use->table->columns; at < use->column; at++)
		n += personal_is_member(use->table, at->name);
	return n;
}

static void tables_put(const struct signature_personal *it, struct text *out)
{
	const char **nouns =
		cell_arena_calloc(it->sql.arena, it->sql.n_tables, sizeof *nouns);
	size_t n = 0;

	if (!nouns)
		return;
	for (size_t i = 0; i < it->sql.n_tables; i++)
		if (it->sql.is_used[i])
			nouns[n++] = it->tables[i].noun;
	/* The text must not depend on the order of a file's includes. */
	strings_sort(nouns, n);
	for (size_t i = 0; i < n; i++)
		text_put(out, "\textern const struct cell_sealed_table cell_%s_sealed;\n",
			 nouns[i]);
	text_add(out,
		 "\tstatic const struct cell_sealed_table *const cell_sealed_tables[] = { ");
	for (size_t i = 0; i < n; i++)
		text_put(out, "&cell_%s_sealed, ", nouns[i]);
	text_add(out, "0 };\n");
}

void signature_personal_put_parameters(struct signature *q, struct cell_piece *piece)
{
	const struct signature_personal *it = q->personal;
	struct text out = { .work = q->work };
	struct read read = { 0 };
	size_t slot = 0;

	if (q->n && read_columns(&read, q->work, &q->parameters) < 0)
		return;
	tables_put(it, &out);
	if (it->n_parameters)
		text_add(&out,
			 "static const struct cell_sealed_parameter cell_sealed_in[] = {\n");
	for (size_t i = 0; i < it->sql.n_uses; i++) {
		const struct sql_use *use = &it->sql.uses[i];
		const bool is_assigned = use->kind == SQL_USE_ASSIGNED;
		const int at = member_of(q, use);

		if (use->kind == SQL_USE_RESULT)
			continue;
		if (at >= 0) {
			emit_member(&out, &read, &read.columns[at]);
			read.columns[at].role = is_assigned ? READ_CLEAR : READ_HASH;
			read.columns[at].slot = slot;
		} else {
			text_add(&out, "\t{\n");
		}
		text_put(&out,
			 "\t  .table = &cell_%s_sealed, .member = %u, .is_assigned = %d },\n",
			 noun_of(it, use->table), slot_of(use), is_assigned);
		slot++;
	}
	if (it->n_parameters)
		text_add(&out, "};\n");
	if (q->n)
		emit_columns(&out, &read, "cell_parameters");
	cell_piece_put(piece, "%s", out.buf.text ?: "");
}

void signature_personal_put_results(struct signature *q, struct cell_piece *piece)
{
	const struct signature_personal *it = q->personal;
	struct text out = { .work = q->work };
	struct read read;
	size_t slot = 0;

	if (read_columns(&read, q->work, q->row) < 0)
		return;
	for (size_t i = 0; i < read.n_columns; i++)
		read.columns[i].column.number = q->numbered[i].number;
	if (it->n_results)
		text_add(&out,
			 "static const struct cell_sealed_member cell_sealed_out[] = {\n");
	for (size_t i = 0; i < it->sql.n_uses; i++) {
		const int at = member_of(q, &it->sql.uses[i]);

		if (it->sql.uses[i].kind != SQL_USE_RESULT || at < 0)
			continue;
		emit_member(&out, &read, &read.columns[at]);
		text_put(&out, "\t  .envelope_number = %u },\n", q->numbered[at].number);
		read.columns[at].role = READ_ENVELOPE;
		read.columns[at].slot = slot++;
	}
	if (it->n_results)
		text_add(&out, "};\n");
	emit_columns(&out, &read, "cell_columns");
	cell_piece_put(piece, "%s", out.buf.text ?: "");
}

void signature_personal_put_size(struct signature *q, struct cell_piece *piece)
{
	cell_piece_put(piece, "CELL_SEALED_SIZE(sizeof(struct %s), %zu)", q->row->tag,
		       q->personal->n_results);
}

void signature_personal_put(struct signature *q, struct cell_piece *piece)
{
	const struct signature_personal *it = q->personal;

	cell_piece_put(piece,
		       "\tstatic const struct cell_sealed_query cell_sealed_query = {\n"
		       "\t\t.query = &cell_query,\n\t\t.tables = cell_sealed_tables,\n");
	if (q->joins)
		cell_piece_put(piece, "\t\t.statement = &cell_statement,\n");
	if (q->n)
		cell_piece_put(piece, "\t\t.parameters_size = sizeof(struct cell_in),\n");
	if (it->n_parameters)
		cell_piece_put(
			piece,
			"\t\t.parameters = cell_sealed_in,\n\t\t.n_parameters = %zu,\n",
			it->n_parameters);
	if (q->shape != SIGNATURE_RUN)
		cell_piece_put(piece, "\t\t.results = { sizeof(struct %s), %s, %zu },\n",
			       q->row->tag, it->n_results ? "cell_sealed_out" : "0",
			       it->n_results);
	cell_piece_put(piece, "\t};\n");
}
