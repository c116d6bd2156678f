#include "linked_kept.h"

#include "../libcell/call/server.h"
#include "../table-client/table_row.h"
#include "../table-client/tables.h"
#include "linked_entries.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <errno.h>
#include <string.h>

/*
 * A handler gets a copy of the state that is its own: the one row of a table, as it was when
 * the handler began. What it made of it is stored in the same transaction as all else that it
 * wrote, if it says that all is well.
 *
 * If only some members last, all handlers get the same struct, since the other members may be
 * pointed to and must lose no update. The copy then has the columns alone. They are swapped
 * into the struct while the handler runs, and out again whenever it waits.
 */

/* What a method's entry has as `handlers`. */
struct kept_method {
	const struct cell_linked_method *record;
	const struct linked_service *service;
	bool is_stream;
};

struct kept_run {
	struct runtime_loan loan;
	struct runtime *rt;
	const struct linked_service *service;
	void *state;
	/* Encoded, to see whether it has changed; what was not there, without its defaults.
	 */
	const uint8_t *was;
	size_t was_len;
	struct kept_map *maps; /* one for each of the service's */
};

static void bytes_swap(struct kept_run *run, uint32_t in_copy, uint32_t in_struct,
		       size_t size)
{
	uint8_t *copy = run->state, *shared = run->service->state;

	for (size_t i = 0; in_copy != UINT32_MAX && i < size; i++) {
		uint8_t byte = copy[in_copy + i];

		copy[in_copy + i] = shared[in_struct + i];
		shared[in_struct + i] = byte;
	}
}

static void columns_swap(struct runtime_loan *loan)
{
	struct kept_run *run = cell_container_of(loan, struct kept_run, loan);
	const struct cell_table *table = run->service->kept;

	for (size_t i = 0; i < table->n_columns; i++) {
		const struct cell_column *c = &table->columns[i],
					 *m = &run->service->members[i];

		bytes_swap(run, c->offset, m->offset, c->size);
		bytes_swap(run, c->has_offset, m->has_offset, sizeof(bool));
		bytes_swap(run, c->count_offset, m->count_offset, sizeof(size_t));
	}
	run->rt->loan = run->rt->loan ? NULL : loan;
}

/* Call this before and after the program's function. Returns the state that it gets. */
static void *state_swap(struct cell_call *call, struct kept_run *run)
{
	if (!run->service->is_partly_kept)
		return run->state;
	run->rt = call->root->rt;
	run->loan.swap = columns_swap;
	columns_swap(&run->loan);
	return run->service->state;
}

static int maps_load(struct cell_call *call, struct kept_run *run)
{
	const struct linked_service *service = run->service;
	int r = 0;

	run->maps = cell_arena_calloc(cell_arena(call), service->n_maps, sizeof *run->maps);
	if (!run->maps)
		return call_refuse(call, -ENOMEM, "the maps of a state");
	for (size_t i = 0; r == 0 && i < service->n_maps; i++) {
		struct kept_map *map = &run->maps[i];

		map->record = service->maps[i];
		map->column = &service->kept->columns[map->record->column];
		r = map->record->steps->load(call, map, run->state);
	}
	return r;
}

static int state_load(struct cell_call *call, struct kept_run *run)
{
	const struct cell_table *table = run->service->kept;
	struct table_row_type type = table_row_type_of(table);
	struct cell_arena *arena = cell_arena(call);
	bool is_new;
	int r;

	run->state = cell_arena_calloc(arena, 1, type.size);
	if (!run->state)
		return call_refuse(call, -ENOMEM, "a state of %zu bytes", type.size);
	r = cell_table_get(call, table, 0, run->state, run->state);
	is_new = r == CELL_NOT_FOUND;
	if (is_new)
		r = table_row_decode(&type, run->state, NULL, 0, 0, arena,
				     cell_error_slot(call));
	if (r == 0)
		r = table_row_bytes(call, table, run->state, arena, &run->was, &run->was_len);
	/* Defaults are stored by the first handler, so that now() and uuid() stay what they
	 * are. */
	if (r == 0 && is_new)
		r = table_complete(table, run->state, cell_error_slot(call));
	return r == 0 && run->service->n_maps ? maps_load(call, run) : r;
}

static int state_store(struct cell_call *call, const struct kept_run *run)
{
	const struct cell_table *table = run->service->kept;
	const uint8_t *is;
	size_t len;
	int r = 0;

	for (size_t i = 0; r == 0 && i < run->service->n_maps; i++)
		r = run->maps[i].record->steps->store(call, &run->maps[i], run->state);
	if (r == 0)
		r = table_row_bytes(call, table, run->state, cell_arena(call), &is, &len);
	if (r < 0 || (len == run->was_len && memcmp(is, run->was, len) == 0))
		return r;
	return cell_table_put(call, table, run->state);
}

/* One run of a handler on a copy of its own. */
static int kept_once(struct cell_call *call, const struct kept_method *method, const void *in,
		     void *out)
{
	struct kept_run run = { .service = method->service };
	int r = state_load(call, &run);

	if (r < 0)
		return r;
	r = method->record->invoke(NULL, call, state_swap(call, &run), in, out);
	(void)state_swap(call, &run);
	if (r > 0) {
		cell_log(CELL_LOG_ERR, "server", "positive_result", "method=%s result=%d",
			 method->record->method.full_name, r);
		r = call_refuse(call, CELL_INTERNAL, "%s returned %d",
				method->record->method.full_name, r);
	}
	return r < 0 ? r : state_store(call, &run);
}

/* What was sent or received in a stream cannot be done again. */
static int kept_stream(struct cell_call *call, const struct kept_method *method,
		       const void *in, void *out)
{
	int r = cell_txn_begin(call);

	return r < 0 ? r : cell_txn_end(call, kept_once(call, method, in, out));
}

/* Decoding in place spoils the bytes for the next run. */
static int kept_invoke(const void *handlers, struct cell_call *call, void *, const void *in,
		       void *out)
{
	const struct kept_method *method = handlers;
	struct cell_undecoded bytes;
	struct cell_atomic atomic;
	int r;

	if (method->is_stream)
		return kept_stream(call, method, in, out);
	if (method->record->method.flags & CELL_METHOD_UNDECODED) {
		bytes = *(const struct cell_undecoded *)in;
		bytes.flags = CELL_DECODE_BYTES_STAY;
		in = &bytes;
	}
	atomic = cell_atomic_begin(call);
	if (atomic.err)
		return atomic.err;
	do {
		memset(out, 0, method->record->method.out->size);
		/* A handler that only looks at its state runs once. */
		call_txn(call)->trusts_lone_read = true;
		r = kept_once(call, method, in, out);
	} while (cell_atomic_again(&atomic, &r));
	return r;
}

int kept_methods(struct runtime *rt, const struct linked_service *service,
		 struct cell_arena *arena, struct cell_error *err)
{
	const unsigned streams = CELL_METHOD_CLIENT_STREAM | CELL_METHOD_SERVER_STREAM;
	const struct cell_linked_method *const *methods = service->methods;
	struct kept_method *kept = cell_arena_calloc(arena, service->n_methods, sizeof *kept);

	if (!kept)
		return cell_fail(err, -ENOMEM, "methods on table %s", service->kept->name);
	for (size_t i = 0; i < service->n_methods; i++) {
		const struct cell_method *method = &methods[i]->method;
		struct method_entry *entry = server_find(rt, method->channel, method->hash);

		kept[i] = (struct kept_method){ .record = methods[i],
						.service = service,
						.is_stream = method->flags & streams };
		entry->handlers = &kept[i];
		entry->invoke = kept_invoke;
	}
	return 0;
}

/* --- functions at the start and the end ----------------------------------------------------
 */

struct hook_run {
	const struct cell_linked_hook *hook;
	const struct linked_service *service;
};

static int hook_once(struct cell_call *call, void *userdata)
{
	const struct hook_run *hook = userdata;
	struct kept_run run = { .service = hook->service };
	int r = state_load(call, &run);

	if (r < 0)
		return r;
	r = hook->hook->run(call, state_swap(call, &run));
	(void)state_swap(call, &run);
	return r == 0 ? state_store(call, &run) : r;
}

int kept_hook(struct cell_call *call, const struct linked_service *service,
	      const struct cell_linked_hook *hook)
{
	struct hook_run run = { hook, service };

	return cell_atomically(call, hook_once, &run);
}

static uint32_t place_next(struct cell_table *table, uint32_t offset, size_t size)
{
	size_t at = table->row_size;

	if (offset == UINT32_MAX)
		return offset;
	table->row_size += (size + 15) & ~(size_t)15;
	return (uint32_t)at;
}

/* Give SERVICE a table whose row has no room for the members in memory: they may be large. */
static int columns_pack(struct cell_call *call, struct linked_service *service,
			struct cell_arena *arena)
{
	struct cell_table *table = arena_copy(arena, service->kept, sizeof *table);
	struct cell_column *columns = arena_copy(arena, service->kept->columns,
						 service->kept->n_columns * sizeof *columns);

	if (!table || !columns)
		return call_refuse(call, -ENOMEM, "its columns");
	table->columns = columns;
	table->row_size = 0;
	for (struct cell_column *c = columns; c < columns + table->n_columns; c++) {
		c->offset = place_next(table, c->offset, c->size);
		c->has_offset = place_next(table, c->has_offset, sizeof(bool));
		c->count_offset = place_next(table, c->count_offset, sizeof(size_t));
	}
	service->members = service->kept->columns;
	service->kept = table;
	return 0;
}

static int maps_find(struct cell_call *call, struct linked_service *service,
		     struct cell_arena *arena)
{
	const struct linked *linked = call->root->rt->linked;

	for (size_t i = 0; i < linked->n; i++) {
		const struct cell_linked_entries *record = (const void *)linked->begin[i];

		if (linked->begin[i]->kind != CELL_LINKED_ENTRIES ||
		    record_is_repeated(linked->begin, i) ||
		    strcmp(record->service, service->name) != 0)
			continue;
		if (!array_push(arena, service->maps, service->n_maps))
			return call_refuse(call, -ENOMEM, "its maps");
		service->maps[service->n_maps - 1] = record;
	}
	return 0;
}

static int load_once(struct cell_call *call, void *service)
{
	return state_load(call, &(struct kept_run){ .service = service });
}

int kept_load(struct cell_call *call, struct linked_service *service,
	      struct cell_arena *arena)
{
	struct cell_arena_mark mark = cell_mark(call);
	int r = service->is_partly_kept ? columns_pack(call, service, arena) : 0;

	if (r == 0)
		r = maps_find(call, service, arena);
	/* The row and its maps must be of one moment. */
	if (r == 0 && service->n_maps)
		r = cell_atomically(call, load_once, service);
	else if (r == 0)
		r = load_once(call, service);
	cell_rewind(call, mark);
	return r < 0 ? cell_wrap(cell_error_slot(call), r, "the state in table %s",
				 service->kept->name)
		     : 0;
}
