#include "log.h"

#include <cell/cell.h>
#include <cell/internal/table/former.h>
#include <endian.h>

#define INSERT "INSERT INTO cell.changes (at, n, store, name, before, after) "
/* The columns behind `at`. */
#define WIDTH 5

static const uint32_t array_oids[WIDTH] = { INT4_ARRAY_OID, TEXT_ARRAY_OID, TEXT_ARRAY_OID,
					    BYTEA_ARRAY_OID, BYTEA_ARRAY_OID };

int log_add(struct cell_call *call, struct pg_session *session, uint64_t version,
	    size_t first, const struct driver_change *changes, size_t n)
{
	struct cell_arena *arena = cell_arena(call);
	struct pg_value *columns = cell_arena_calloc(arena, WIDTH * n + 1, sizeof *columns);
	uint32_t *numbers = cell_arena_calloc(arena, n + 1, sizeof *numbers);
	const uint64_t at = htobe64(version);
	struct pg_value values[1 + WIDTH] = { { .bytes = &at, .len = 8, .oid = INT8_OID } };
	size_t n_lines = 0;

	if (!columns || !numbers)
		return cell_refuse(call, -ENOMEM, "%zu changes", n);
	for (size_t i = 0; i < n; i++) {
		const struct driver_change *change = &changes[i];
		struct pg_value *line = &columns[n_lines];

		if (change->view->is_external ||
		    table_has_outside_writes(change->view->schema->told))
			continue;
		numbers[i] = htobe32((uint32_t)(first + i));
		line[0] =
			(struct pg_value){ .bytes = &numbers[i], .len = 4, .oid = INT4_OID };
		line[n] = pg_text_value(change->view->store);
		line[2 * n] = pg_text_value(change->view->name);
		line[3 * n] = pg_bytes_value(change->before.at, change->before.len);
		line[4 * n] = pg_bytes_value(change->after.at, change->after.len);
		n_lines++;
	}
	if (!n_lines)
		return 0;
	for (size_t i = 0; i < WIDTH; i++) {
		values[1 + i] = columns[i * n];
		if (n_lines > 1 &&
		    !pg_array(&values[1 + i], array_oids[i], &columns[i * n], n_lines, arena))
			return cell_refuse(call, -ENOMEM, "%zu changes", n);
	}
	pg_add(session,
	       n_lines > 1 ? INSERT
		       "SELECT $1, unnest($2), unnest($3), unnest($4), unnest($5), unnest($6)"
			   : INSERT "VALUES ($1, $2, $3, $4, $5, $6)",
	       values, 1 + WIDTH);
	return 1;
}
