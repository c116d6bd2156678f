/* postgres::query: while the program is compiled, the server says what a statement takes and
 * gives. */
#include "../macros.h"
#include "../rpc/assumed.h"
#include "../rpc/query_declared.h"
#include "../sql/statement.h"

#include <cell/cell.h>
#include <cell/internal/driver/sql.h>
#include <cell/internal/table/external.h>
#include <cell/internal/table/personal_names.h>
#include <cell/internal/table/signature.h>
#include <sodium.h>
#include <string.h>

static int read_prototype(struct signature *q, struct cell_macro_work *work,
			  const struct macro_attribute *mine)
{
	const struct macro_value *text = cell_macro_argument(work, mine, "text");
	const char *fault = statement_fault(text->text);

	if (!fault)
		return signature_read(q, work, mine);
	(void)cell_macro_refuse(work, mine, text, "%s", fault);
	return CELL_INVALID_ARGUMENT;
}

int macro_query_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct signature q;
	int r = read_prototype(&q, work, mine);

	r = r ? r : cell_plan_body(work, mine);
	r = r ? r : cell_plan_reads(work, DRIVER_SCHEMA_STATE);
	return r ? r : cell_plan_use(work, mine, "postgres", "app");
}

/* ---- what the server says ---- */

/* The byte at which character N (from 1) of TEXT begins. */
static size_t offset_of(const char *text, size_t n)
{
	const char *at = text;

	for (; *at && n > 1; n--) {
		at++;
		while (((unsigned char)*at & 0xc0) == 0x80)
			at++;
	}
	return (size_t)(at - text);
}

static int refuse_fault(struct signature *q, const struct pg_session *session)
{
	const struct pg_fault *fault = pg_fault(session);
	const char *message = cell_macro_printf(q->work, "%s%s%s", fault->message,
						*fault->detail ? ": " : "", fault->detail);

	if (!message)
		return -ENOMEM;
	if (fault->position && fault->mixes_types)
		(void)signature_refuse_mixed(q, offset_of(q->text, fault->position), message);
	else if (fault->position)
		(void)signature_refuse_at(q, offset_of(q->text, fault->position), message);
	else
		(void)cell_macro_refuse(q->work, q->mine, q->value, "%s", message);
	if (*fault->hint)
		cell_macro_note(q->work, "%s", fault->hint);
	return CELL_INVALID_ARGUMENT;
}

/* Labels become numbers as a table declares them. The enum of MEMBER must agree. */
static int check_labels(struct signature *q, struct pg_session *session,
			const struct table_column *member, const struct type *type)
{
	struct postgres *postgres = cell_macro_self(q->work);
	struct cell_call *call = cell_macro_call(q->work);
	const struct table_column *declared;
	int r = 0;

	if (member->type != TABLE_COLUMN_TYPE_ENUM || type->codec != TYPE_LABEL)
		return 0;
	declared = planned_enum(call, &postgres->driver, type);
	if (!declared)
		r = query_enum(call, session, type, &declared);
	for (size_t i = 0; declared && i < declared->n_values; i++)
		for (size_t k = 0; k < member->n_values; k++) {
			const struct table_enum_value *its = &declared->values[i],
						      *ours = &member->values[k];

			if (strcmp(its->name, ours->name) == 0 && its->number != ours->number)
				return cell_macro_refuse(
					q->work, q->mine, q->value,
					"%s is %d in the enum of '%s', and %d in the table that "
					"declares type %s",
					ours->name, ours->number, member->name, its->number,
					type->name);
		}
	return r;
}

static int check_parameters(struct signature *q, struct pg_session *session,
			    const struct pg_described *described,
			    const struct query_types *types)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(q->work));
	int r = signature_count_parameters(q, described->n_parameters);

	if (r)
		return r;
	for (size_t i = 0; i < q->n_in; i++)
		if (!type_can_write(&q->in[i], &types->parameters[i]))
			r = cell_macro_refuse_member(
				q->work, q->in[i].name,
				"'%s' is %s, and $%zu is %s in PostgreSQL", q->in[i].name,
				type_member(&q->in[i], arena), i + 1,
				types->parameters[i].name);
	for (size_t i = 0; !r && i < q->n_in; i++)
		r = check_labels(q, session, &q->in[i], &types->parameters[i]);
	return r;
}

/* A column of a table that may be NULL; what an expression gives nobody knows before. */
static int may_be_null(struct cell_call *call, struct pg_session *session,
		       const struct pg_described_column *column, bool *ret)
{
	const uint32_t table = __builtin_bswap32(column->table);
	const uint16_t number = __builtin_bswap16((uint16_t)column->column);
	const struct pg_value values[] = { { .bytes = &table, .len = 4, .oid = 26 },
					   { .bytes = &number, .len = 2, .oid = 21 } };
	const struct pg_result *result;
	int r;

	*ret = false;
	if (!column->table)
		return 0;
	r = pg_do(
		call, session,
		"SELECT NOT a.attnotnull AND c.relkind IN ('r', 'p') FROM pg_attribute a "
		"JOIN pg_class c ON c.oid = a.attrelid WHERE a.attrelid = $1 AND a.attnum = $2",
		values, 2, &result);
	if (!r && pg_rows(result))
		*ret = pg_integer(result, 0, 0);
	return r;
}

/* An encrypted value is bound to the key of its row: column I needs that beside it. */
static int check_sealed(struct signature *q, struct pg_session *session,
			const struct pg_described *described, size_t i)
{
	const uint32_t table = __builtin_bswap32(described->columns[i].table);
	const struct pg_value value = { .bytes = &table, .len = 4, .oid = 26 };
	const struct pg_result *result;
	int r = pg_do(cell_macro_call(q->work), session,
		      "SELECT a.attname::text FROM pg_index i JOIN pg_attribute a "
		      "ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey) "
		      "WHERE i.indrelid = $1 AND i.indisprimary",
		      &value, 1, &result);

	for (size_t k = 0; !r && k < pg_rows(result); k++)
		if (query_sibling(described, i, pg_text(result, k, 0)) < 0)
			r = cell_macro_refuse(
				q->work, q->mine, q->value,
				"column '%s' is encrypted: select its row's key '%s' too",
				described->columns[i].name, pg_text(result, k, 0));
	return r;
}

static int check_column(struct signature *q, struct pg_session *session,
			const struct pg_described *described, const struct query_types *types,
			size_t i)
{
	struct cell_call *call = cell_macro_call(q->work);
	const struct pg_described_column *column = &described->columns[i];
	int at = signature_member(q, i, column->name, types->columns[i].name);
	bool nullable, is_sealed;
	int r;

	if (at < 0)
		return at;
	is_sealed = q->out[at].encrypted && column->table &&
		    type_is(&q->out[at], &types->columns[i]);
	if (q->exec && !is_sealed && !type_can_read(&q->out[at], &types->columns[i]))
		return cell_macro_refuse(q->work, q->mine, q->value,
					 "the value for %s is %s: write CAST(value AS %s)",
					 column->name, types->columns[i].name,
					 type_declared(&q->out[at], cell_arena(call)));
	if (!is_sealed && !type_can_read(&q->out[at], &types->columns[i]))
		return cell_macro_refuse(q->work, q->mine, q->value,
					 "column '%s' is %s in PostgreSQL, and %s in %s%s",
					 column->name, types->columns[i].name,
					 type_member(&q->out[at], cell_arena(call)),
					 q->shape == SIGNATURE_SCALAR ? "" : "struct ",
					 q->shape == SIGNATURE_SCALAR ? q->ret : q->row->tag);
	r = is_sealed ? check_sealed(q, session, described, i)
		      : check_labels(q, session, &q->out[at], &types->columns[i]);
	r = r ? r : may_be_null(call, session, column, &nullable);
	return r || !nullable ? r : signature_check_null(q, &q->out[at], column->name);
}

static int check_columns(struct signature *q, struct pg_session *session,
			 const struct pg_described *described,
			 const struct query_types *types)
{
	int r = signature_count_columns(q, described->n_columns);

	if (r || !q->row)
		return r;
	for (size_t i = 0; i < described->n_columns; i++) {
		int one = check_column(q, session, described, types, i);

		r = r ? r : one;
	}
	return r ? r : signature_check_members(q);
}

/* A statement is rewritten only for the personal data that its own file declares. */
static int check_personal(struct signature *q, struct pg_session *session)
{
	struct cell_call *call = cell_macro_call(q->work);
	const struct pg_result *result;
	int r = pg_do(call, session,
		      "SELECT c.relname::text FROM pg_attribute a JOIN pg_class c "
		      "ON c.oid = a.attrelid WHERE a.attname = '" PERSONAL_STAMP "' "
		      "AND c.relkind IN ('r', 'p') AND pg_table_is_visible(c.oid)",
		      NULL, 0, &result);

	for (size_t i = 0; !r && i < pg_rows(result); i++)
		r = signature_need_table(q, SQL_SYNTAX_POSTGRES, pg_text(result, i, 0));
	return r;
}

/*
 * With the tables that the program declares, made and forgotten again. *RET_TEXT is the
 * statement without the labels that the server lacks.
 */
static int describe(struct signature *q, struct pg_session *session, struct pg_described *ret,
		    const char **ret_text)
{
	struct cell_call *call = cell_macro_call(q->work);
	struct postgres *postgres = cell_macro_self(q->work);
	const char *program = cell_macro_request(q->work)->program;
	struct driver_session s = session_around(call, postgres, session);
	const char *statement = q->text;
	int r = catalog_make(call, postgres, session);

	program = *program ? program : "default";
	r = r ? r : planned_begin(&s, program, &statement);
	r = r ?: check_personal(q, session);
	if (r)
		return r;
	*ret_text = statement;
	return pg_describe(call, session, statement, ret);
}

/* Only a statement that changes no rows and locks none can be a cursor WITH HOLD. */
static int check_reads_only(struct signature *q, struct pg_session *session,
			    const char *statement)
{
	struct cell_call *call = cell_macro_call(q->work);
	const char *text =
		cell_macro_printf(q->work, "DECLARE c CURSOR WITH HOLD FOR %s", statement);
	struct pg_described described;
	int r = text ? pg_describe(call, session, text, &described) : -ENOMEM;

	if (!pg_fault_is(session, "42601") && !pg_fault_is(session, "0A000"))
		return r;
	/* Forget the server's error: it is about our text. */
	(void)pg_do(call, session, "ROLLBACK", NULL, 0, NULL);
	return cell_macro_refuse(
		q->work, q->mine, q->value,
		"with atomic = true a query only reads, and needs no lock: write with the table's functions");
}

/* If TEXT is the query of a RETURNING. The cell checks it again when it runs. */
static int check_returning(struct signature *q, struct pg_session *session, const char *text)
{
	struct cell_call *call = cell_macro_call(q->work);
	const struct pg_result *const *results;
	struct assumed assumed = { 0 };
	const char *schema, *name, *relation;
	int r;

	if (!q->returning_of)
		return 0;
	assumed.kind = sql_note_of_returning(q->returning_of);
	if (assumed.kind == SQL_NOTE_NONE)
		return 0;
	schema = sql_name(q->returning_of->schema, cell_arena(call));
	name = sql_name(external_table_name(q->returning_of->table), cell_arena(call));
	if (!schema || !name)
		return -ENOMEM;
	relation = cell_macro_printf(q->work, "%s.%s", schema, name);
	if (!relation)
		return -ENOMEM;
	r = assumed_add(call, session, assumed.kind, relation, text)
		    ?: pg_run(call, session, &results);
	return r ?: assumed_check(call, assumed, results[0]);
}

static int check_in(struct signature *q, struct pg_session *session)
{
	struct cell_call *call = cell_macro_call(q->work);
	struct pg_described described;
	struct query_types types;
	const char *text = q->text;
	int r = describe(q, session, &described, &text);

	/* "x IN ($1)" stays as it is written if x is an array; see rpc/query.c. */
	if (r && pg_fault_is(session, "42704") && !q->orders && !q->exec) {
		q->text = q->statement;
		r = pg_do(call, session, "ROLLBACK", NULL, 0, NULL);
		r = r ?: describe(q, session, &described, &text);
	}
	if (r)
		return r;
	r = query_types(call, session, &described, &types);
	r = r ? r : check_parameters(q, session, &described, &types);
	r = r ? r : check_columns(q, session, &described, &types);
	r = r ? r : check_returning(q, session, text);
	return r || !q->joins ? r : check_reads_only(q, session, text);
}

/* A table, a column, a type or an enum's label. */
static bool is_missing(const struct pg_session *session)
{
	return pg_fault_is(session, "42P01") || pg_fault_is(session, "42703") ||
	       pg_fault_is(session, "42704") || pg_fault_is(session, "22P02");
}

/* Within the 2 s that a provider has. */
#define WAITS_MAX    12
#define WAIT_EACH_MS 50

/* What came of one attempt, said where it belongs. */
static int say(struct signature *q, const struct pg_session *session, int r)
{
	if (*pg_fault(session)->sqlstate)
		return refuse_fault(q, session);
	/* What the types say has been said. */
	if (!r || r == CELL_INVALID_ARGUMENT)
		return r;
	return cell_macro_refuse(q->work, q->mine, NULL, "%s",
				 cell_error(cell_macro_call(q->work))->text);
}

/*
 * The declarations of one file are worked on at once: a table that is missing may be the next
 * to be declared.
 */
static int check(struct signature *q, void *)
{
	struct postgres *postgres = cell_macro_self(q->work);
	struct cell_call *call = cell_macro_call(q->work);
	unsigned waits = 0;

	for (;;) {
		uint64_t generation = postgres->driver.n_planned;
		struct pg_session *session;
		bool is_last;
		int r = pg_take(call, postgres->pg, false, &session);

		if (r)
			return cell_macro_refuse(q->work, q->mine, NULL, "%s",
						 cell_error(call)->text);
		r = check_in(q, session);
		is_last = !r || !is_missing(session) || waits >= WAITS_MAX;
		if (is_last)
			r = say(q, session, r);
		pg_give(session);
		if (is_last)
			return r;
		do
			r = cell_sleep_ms(call, WAIT_EACH_MS);
		while (!r && ++waits < WAITS_MAX && postgres->driver.n_planned == generation);
		if (r)
			return r;
	}
}

int macro_query_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct signature q;
	int r = read_prototype(&q, work, mine);

	r = r ? r : signature_check(&q, SQL_SYNTAX_POSTGRES, check, NULL);
	if (!r)
		signature_put(&q, NULL, 0);
	return r;
}

/* ---- what statements depend on ---- */

int postgres_schema_digest(struct driver_session *s, uint8_t ret[static TABLE_DIGEST_SIZE])
{
	const struct pg_result *result;
	const uint8_t *bytes;
	size_t len = 0;
	int r = pg_do(
		s->call, s->connection,
		"SELECT coalesce(string_agg(format('%s.%s.%s %s %s', n.nspname, c.relname, a.attname, "
		"format_type(a.atttypid, a.atttypmod), a.attnotnull), E'\\n' "
		"ORDER BY n.nspname, c.relname, a.attnum), '')::bytea "
		"FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid "
		"JOIN pg_namespace n ON n.oid = c.relnamespace "
		"WHERE a.attnum > 0 AND NOT a.attisdropped AND c.relkind IN ('r', 'p', 'v', 'm', 'f') "
		"AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'pg_toast', 'cell') "
		"AND NOT c.relispartition",
		NULL, 0, &result);

	if (r)
		return r;
	bytes = pg_cell(result, 0, 0, &len);
	(void)crypto_generichash(ret, 32, bytes, len, NULL, 0);
	return 0;
}
