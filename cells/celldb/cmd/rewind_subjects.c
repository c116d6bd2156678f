/* The rows that a rewind must not bring back: those of forgotten subjects. */
#include "rewind.h"

#include "personal.cell.h"

#include <cell/cell.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/row.h>
#include <cell/personal.h>
#include <sys/param.h>

/* The limit of Ids.FindForgotten. */
#define BATCH_MAX 1024

struct target {
	struct rewind_row *row;
	const struct table_table *table;
	const struct value *values;
};

/* An id may be a new person's by now. The envelopes of the former one no longer open. */
static int envelopes_check(struct cell_call *call, const struct target *target)
{
	const struct table_table *table = target->table;

	for (size_t i = 0; i < table->n_columns; i++) {
		const int sealed =
			personal_hidden_of(table, table->columns[i].name, PERSONAL_SEALED);
		struct value value;
		int r;

		if (sealed < 0 || target->values[sealed].kind == VALUE_NULL)
			continue;
		r = personal_value_open(call, &table->columns[i], &target->values[sealed],
					&value);
		if (r < 0)
			return r;
		if (value.kind == VALUE_NULL)
			target->row->state = REWIND_FORGOTTEN;
	}
	return 0;
}

static int target_judge(struct cell_call *call, const struct target *target,
			const struct personal_fate *fate)
{
	if (fate->is_forgotten || fate->forgotten_us >= target->row->at) {
		target->row->state = REWIND_FORGOTTEN;
		return 0;
	}
	return fate->forgotten_us ? envelopes_check(call, target) : 0;
}

/* *RET_SUBJECT stays NULL if there is nothing to ask about ROW. */
static int target_read(struct rewind *rewind, struct rewind_row *row, struct target *ret,
		       const char **ret_subject)
{
	const struct schema *schema = rewind->tables[row->table].schema;
	struct cell_call *call = command_call(rewind->command);
	struct value *values;
	const char *subject;
	int stamp, r;

	if (row->state != REWIND_DUE || !row->target.at || !personal_kind_of(schema->told))
		return 0;
	values = db_take(call, schema->n_columns, sizeof *values);
	r = row_decode(schema, row->target.at, row->target.len, values, cell_arena(call),
		       &rewind->command->error);
	if (r < 0)
		return r;
	stamp = personal_stamp_column(schema->told);
	if (stamp >= 0 && values[stamp].integer != personal_stamp_of(schema->told)) {
		row->state = REWIND_UNSEALED;
		return 0;
	}
	subject = personal_subject_print(schema->told, values, cell_arena(call));
	if (!subject || !cell_personal_is_subject(subject))
		return 0;
	*ret = (struct target){ .row = row, .table = schema->told, .values = values };
	*ret_subject = subject;
	return 0;
}

static int batch_mark(struct rewind *rewind, struct rewind_row *const *rows, size_t n)
{
	struct cell_call *call = command_call(rewind->command);
	struct target *targets = db_take(call, n, sizeof *targets);
	const char **subjects = db_take(call, n, sizeof *subjects);
	struct personal_subjects request = { .subjects = subjects };
	struct personal_fates reply;
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		const size_t k = request.n_subjects;

		r = target_read(rewind, rows[i], &targets[k], &subjects[k]);
		request.n_subjects += subjects[k] != NULL;
	}
	if (r < 0 || !request.n_subjects)
		return r;
	r = personal_ids_find_forgotten(call, &request, &reply);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "asking the cell security for forgotten subjects");
	if (reply.n_fates != request.n_subjects)
		return cell_refuse(call, CELL_INTERNAL,
				   "the cell security left subjects out");
	for (size_t i = 0; r == 0 && i < reply.n_fates; i++)
		r = target_judge(call, &targets[i], &reply.fates[i]);
	return r;
}

int rewind_mark_forgotten(struct rewind *rewind, struct rewind_row *const *rows, size_t n)
{
	struct cell_call *call = command_call(rewind->command);
	const struct cell_arena_mark mark = cell_mark(call);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i += BATCH_MAX) {
		r = batch_mark(rewind, rows + i, MIN(n - i, BATCH_MAX));
		cell_rewind(call, mark);
	}
	return r;
}
