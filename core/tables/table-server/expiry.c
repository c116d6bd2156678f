#include <cell/internal/table/expiry.h>

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/row.h>
#include <sodium.h>

int expiry_add(struct cell_call *call, struct expiry_batch *batch,
	       const struct schema *schema, struct value *values)
{
	uint8_t *key;
	size_t len;

	for (size_t i = 0; i < schema->n_columns; i++)
		if (!schema->columns[i].is_key)
			values[i].kind = VALUE_NULL;
	key = cell_arena_alloc(cell_arena(call), row_bound(schema, values));
	if (!key)
		return no_memory(cell_error_slot(call), "expired rows");
	len = (size_t)(row_encode(schema, values, key) - key);
	batch->reads[batch->n] = (struct table_row_read){ .n_key = len, .key = key };
	batch->writes[batch->n++] = (struct table_write){ .kind = TABLE_WRITE_KIND_DELETE,
							  .n_row = len,
							  .row = key };
	return 0;
}

static bool is_held_by_reference(struct cell_call *call)
{
	struct table_violation broken;

	return cell_error_detail(call, &table_violation_type, &broken) &&
	       broken.kind == TABLE_VIOLATION_KIND_REFERENCE;
}

/* A commit that fails for some of its rows is halved, so that they do not hold up the others.
 */
static int some_delete(struct cell_call *call, struct expiry_batch *batch, size_t from,
		       size_t n)
{
	uint8_t id[16];
	const struct table_commit_request in = { .n_id = sizeof id,
						 .id = id,
						 .n_tables = 1,
						 .tables = &batch->table,
						 .n_reads = n,
						 .reads = batch->reads + from,
						 .n_writes = n,
						 .writes = batch->writes + from };
	int r;

	randombytes_buf(id, sizeof id);
	r = batch->commit(call, batch->self, &in, &(struct table_committed){ 0 });
	if (r != CELL_ABORTED && r != CELL_FAILED_PRECONDITION &&
	    r != CELL_RESOURCE_EXHAUSTED)
		return r;
	if (n > 1)
		return some_delete(call, batch, from, n / 2)
			       ?: some_delete(call, batch, from + n / 2, n - n / 2);
	if (r == CELL_ABORTED)
		return 0;
	batch->n_kept++;
	if (!is_held_by_reference(call))
		(void)cell_fail(&batch->failure, r, "%s", cell_error(call)->text);
	return 0;
}

int expiry_delete(struct cell_call *call, struct expiry_batch *batch)
{
	return batch->n ? some_delete(call, batch, 0, batch->n) : 0;
}
