/*
 * The RETURNING of an exec is a query behind its writes. In plain SQL it has the rows before
 * AFTER triggers change them again. So the columns that it names must not differ. Pure.
 */
#include <cell/internal/driver/commit.h>

#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>

/* The row with the key of WRITTEN, after the same encoding. *RET is NULL if it is gone. */
static int stored_read(struct driver_txn *txn, const struct driver_view *view,
		       const struct value *written, struct value **ret)
{
	const struct driver_env *env = &txn->commit->env;
	struct driver_row row = { 0 };
	struct cell_bytes bytes;
	int r = txn->get(txn, view, &view->schema->keys[0], written, &row);

	*ret = NULL;
	if (r || !row.values)
		return r;
	r = driver_row_unseal(env, view, row.values, &row.values)
		    ?: driver_row_encode_exact(env, view, row.values, &bytes);
	return r ?: driver_row_decode(env, view, bytes.at, bytes.len, ret);
}

static int write_check(struct driver_txn *txn, size_t index)
{
	const struct driver_commit *commit = txn->commit;
	const struct driver_write *write = &commit->writes[index];
	const struct driver_view *view = write->view->now;
	const struct cell_bytes bytes = commit->rows[index];
	struct value *written, *stored;
	int r = driver_row_decode(&commit->env, view, bytes.at, bytes.len, &written)
			?: stored_read(txn, view, written, &stored);

	/* The query notices a row that is gone. */
	if (r || !stored)
		return r;
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct table_column *column = view->columns[i].told;

		if (value_is_same(&written[i], &stored[i]) ||
		    !write_has_flag(write->told, WRITE_FLAG_RETURNED, column->number))
			continue;
		/* After a broken rule, the query would try again without these writes. */
		return cell_fail(
			commit->env.err, CELL_UNIMPLEMENTED,
			"a trigger or a cascade changes %s.%s behind the statement, and RETURNING "
			"must not show that: leave the column out, and get the row "
			"afterwards",
			view->name, column->name);
	}
	return 0;
}

bool driver_write_is_returned(const struct table_write *write)
{
	return write && (write_flag_number(write, WRITE_FLAG_RETURNED) ||
			 write_has_flag(write, WRITE_FLAG_RETURNS_OTHER, 0));
}

int driver_returned_check(struct driver_txn *txn)
{
	const struct driver_commit *commit = txn->commit;

	for (size_t i = commit->in->n_writes; i-- > 0;) {
		const struct table_write *write = commit->writes[i].told;
		const struct cell_arena_mark mark = cell_arena_mark(commit->env.arena);
		int r;

		if (!driver_write_is_returned(write))
			return 0;
		r = commit->rows[i].at ? write_check(txn, i) : 0;
		if (r || write_flag_number(write, WRITE_FLAG_ROW) == 1)
			return r;
		cell_arena_rewind(commit->env.arena, mark);
	}
	return 0;
}
