/* The steps that read and write rows. */
#include "inside.h"

#include <cell/internal/table/schema.h>

/* A page ends after so many bytes. The host's memory counts towards the cell's limit. */
#define PAGE_BYTES (256u << 10)
#define PAGE_ROWS  1000

void *row_new(const struct step *step, const struct layout *layout)
{
	void *row = cell_arena_calloc(cell_arena(step->call), 1, layout->message.size + 1);

	if (!row)
		(void)no_memory(cell_error_slot(step->call), "a row of %s",
				layout->message.name);
	return row;
}

int row_give(const struct step *step, const struct layout *layout, const void *row,
	     size_t *bytes)
{
	struct cell_bytes message = { 0 };
	int r = layout_encode(layout, row, &message, cell_arena(step->call),
			      cell_error_slot(step->call));

	*bytes += message.len + sizeof message;
	return r ?: cell_append(step->call, step->out->n_rows, step->out->rows, message);
}

/* The number of the index that the step names, or an error. */
static int key_find(const struct step *step)
{
	const struct schema *schema = step->held->schema;

	for (size_t i = 0; i < schema->n_keys; i++)
		if (strcmp(schema->keys[i].name, step->in->name) == 0)
			return (int)i;
	return cell_refuse(step->call, CELL_INVALID_ARGUMENT, "%s has no index '%s'",
			   schema->told->name, step->in->name);
}

/* A row that has the N VALUES in the first columns of the index KEY. */
static int key_make(const struct step *step, int key, bool is_whole,
		    const struct assist_value *values, size_t n, void **ret_row)
{
	const struct held_table *held = step->held;
	const struct cell_table_key *it = &held->table.keys[key];
	int r = 0;

	if (n > it->n || (is_whole && n < it->n))
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: %zu value%s for the key (%s)", held->table.name, n,
				   n == 1 ? "" : "s", it->name);
	*ret_row = row_new(step, &held->layout);
	if (!*ret_row)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = layout_set(&held->layout, it->columns[i], *ret_row, &values[i],
			       cell_error_slot(step->call));
	return r;
}

int step_get(const struct step *step)
{
	const struct cell_table *table = &step->held->table;
	int r, key = key_find(step);
	void *row = NULL;

	if (key < 0)
		return key;
	if (!table->keys[key].is_unique)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: the index '%s' is not unique; scan it", table->name,
				   step->in->name);
	r = key_make(step, key, true, step->in->values, step->in->n_values, &row);
	r = r ?: cell_table_get(step->call, table, (unsigned)key, row, row);
	return r ?: row_give(step, &step->held->layout, row, &(size_t){ 0 });
}

int step_write(const struct step *step)
{
	const struct held_table *held = step->held;
	void *row = row_new(step, &held->layout);
	struct cell_call *call = step->call;
	int r;

	if (!row)
		return -ENOMEM;
	r = layout_decode(&held->layout,
			  (struct cell_bytes){ step->in->n_body, step->in->body }, row,
			  cell_arena(call), cell_error_slot(call));
	if (r < 0)
		return r;
	if (step->in->op == ASSIST_OP_PUT)
		return cell_table_put(call, &held->table, row);
	if (step->in->op == ASSIST_OP_UPDATE)
		return cell_table_update(call, &held->table, row);
	r = cell_table_insert(call, &held->table, row);
	return r ?: row_give(step, &held->layout, row, &(size_t){ 0 });
}

int step_delete(const struct step *step)
{
	void *row = NULL;
	int r = key_make(step, 0, true, step->in->values, step->in->n_values, &row);

	return r ?: cell_table_delete(step->call, &step->held->table, row);
}

static bool is_counter(const struct schema_column *column)
{
	const struct table_column *told = column->told;

	return told->type >= TABLE_COLUMN_TYPE_INT32 &&
	       told->type <= TABLE_COLUMN_TYPE_UINT64 && !told->repeated && !column->is_key &&
	       !column->computed;
}

int step_increment(const struct step *step)
{
	const struct held_table *held = step->held;
	int r, column = schema_column_by_name(held->schema, step->in->name);
	void *row = NULL;

	if (column < 0 || !is_counter(&held->schema->columns[column]))
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s has no integer '%s' that can be incremented",
				   held->table.name, step->in->name);
	r = key_make(step, 0, true, step->in->values, step->in->n_values, &row);
	return r
		       ?: cell_table_increment(step->call, &held->table, row,
					       (unsigned)column, step->in->number);
}

/* ---- scans ---- */

static int page_give(const struct step *step, const struct cell_scan *scan)
{
	const struct assist_step *in = step->in;
	struct cell_call *call = in->backwards ? cell_backwards(step->call) : step->call;
	const uint64_t limit = in->number ? (uint64_t)in->number : PAGE_ROWS;
	const char *next = "";
	struct cell_cursor cursor = cell_table_scan(cell_page(call, limit, in->text, &next),
						    &step->held->table, scan);
	size_t bytes = 0;
	int r = 0;

	for (void *row; r == 0 && bytes < PAGE_BYTES && (row = cell_cursor_next(&cursor));)
		r = row_give(step, &step->held->layout, row, &bytes);
	r = cell_cursor_end(&cursor) ?: r;
	step->out->text = (const uint8_t *)next;
	step->out->n_text = strlen(next);
	return r;
}

int step_scan(const struct step *step)
{
	const struct assist_step *in = step->in;
	const struct cell_table *table = &step->held->table;
	void *from = NULL, *to = NULL;
	int r, key = key_find(step);
	struct cell_cursor cursor;
	struct cell_scan scan;

	if (key < 0)
		return key;
	if (in->number < 0)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: the limit is negative", table->name);
	if (in->prefix &&
	    (in->n_to || !in->n_values || !in->values[in->n_values - 1].has_text))
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: a prefix ends with a string, and has no upper bound",
				   table->name);
	r = key_make(step, key, false, in->values, in->n_values, &from);
	r = r ?: key_make(step, key, false, in->to, in->n_to, &to);
	if (r < 0)
		return r;
	scan = (struct cell_scan){ .key = (unsigned)key,
				   .from = in->n_values ? from : NULL,
				   .n_from = (unsigned)in->n_values,
				   .to = in->n_to ? to : NULL,
				   .n_to = (unsigned)in->n_to,
				   .is_prefix = in->prefix };
	if (in->op == ASSIST_OP_SCAN)
		return page_give(step, &scan);
	cursor = cell_table_scan(step->call, table, &scan);
	return cell_cursor_count(&cursor, &step->out->number);
}
