/*
 * A process holds numbers of Cell's own tables. The owner of another table may set its
 * sequence back at any time, so only a transaction holds numbers of that.
 */
#include "table_serial.h"

#include "txn_trial.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>

/* Serial numbers are taken so many at a time when they are wanted often. */
#define SERIAL_BATCH_MAX 32u
/* And for a statement that inserts many rows. */
#define SERIAL_BULK_MAX 1000u

static struct serial *serial_of_process(struct cell_call *call,
					const struct cell_table *table,
					const struct cell_column *column)
{
	struct tables *all = call->root->rt->tables;
	struct serial *serial;

	for (serial = all->serials; serial; serial = serial->next)
		if (serial->table == table && serial->column == column)
			return serial;
	serial = calloc(1, sizeof *serial);
	if (!serial) {
		(void)call_refuse(call, -ENOMEM, "numbers of %s.%s", table->name,
				  column->name);
		return NULL;
	}
	*serial = (struct serial){
		.next = all->serials, .table = table, .column = column, .batch = 1
	};
	all->serials = serial;
	return serial;
}

/* NULL outside a transaction, or if that has no place left. */
static struct serial *serial_of_txn(struct cell_call *call, const struct cell_table *table,
				    const struct cell_column *column)
{
	struct txn *txn;

	if (!call_has_txn(call))
		return NULL;
	txn = call_txn(call);
	for (size_t i = 0; i < txn->n_serials; i++) {
		struct serial *serial = &call->root->tables->serials[i];

		if (serial->table == table && serial->column == column)
			return serial;
	}
	if (txn->n_serials == TXN_SERIALS_MAX)
		return NULL;
	call->root->tables->serials[txn->n_serials] =
		(struct serial){ .table = table, .column = column };
	return &call->root->tables->serials[txn->n_serials++];
}

/* Another handler may have been faster: what it did not use is lost, not shared. */
static int serial_fill(struct cell_call *call, struct serial *serial, uint64_t n)
{
	struct table_table_ref ref = table_ref_of(serial->table);
	struct table_next_request request = {
		.table = &ref,
		.column = serial->column->number,
		.n = n < SERIAL_BULK_MAX ? (uint32_t)n : SERIAL_BULK_MAX,
	};
	/* Asked again it gives other numbers: that is no harm, also in a transaction. */
	struct cell_method method = table_tables_methods[TABLES_NEXT];
	struct table_next_reply reply;
	int r;

	method.flags |= CELL_METHOD_IDEMPOTENT;
	r = tables_invoke(call, serial->table, &method, &request, &reply);
	/* A busy sequence of PostgreSQL may not give so many in a row. */
	while (r == CELL_ABORTED && request.n > 1) {
		request.n = (request.n + 7) / 8;
		r = tables_invoke(call, serial->table, &method, &request, &reply);
	}
	if (r < 0)
		return r;
	serial->at = reply.first;
	serial->left = request.n;
	return 0;
}

static int64_t serial_take(struct serial *serial)
{
	serial->left--;
	return serial->at++;
}

/* A transaction asks for as many as it has used, so a short one leaves few gaps. */
static int adopted_next(struct cell_call *call, const struct cell_table *table,
			const struct cell_column *column, int64_t *ret)
{
	struct serial single = { .table = table, .column = column };
	struct serial *serial = serial_of_txn(call, table, column) ?: &single;

	if (!serial->left) {
		const int r = serial_fill(call, serial, serial->batch ?: 1);

		if (r < 0)
			return r;
	}
	serial->batch++;
	*ret = serial_take(serial);
	return 0;
}

int table_serial_next(struct cell_call *call, const struct cell_table *table,
		      const struct cell_column *column, uint64_t n_more, int64_t *ret)
{
	struct known_traits traits;
	struct serial *serial;
	int r;

	if (!call_tables_get(call))
		return -ENOMEM;
	r = table_traits(call, table, &traits);
	if (r < 0)
		return r;
	if (traits.is_adopted)
		return adopted_next(call, table, column, ret);
	serial = serial_of_process(call, table, column);
	if (!serial)
		return -ENOMEM;
	if (!serial->left || serial->generation != traits.generation) {
		r = serial_fill(call, serial,
				n_more > serial->batch ? n_more : serial->batch);
		if (r < 0)
			return r;
		serial->generation = traits.generation;
		if (serial->batch < SERIAL_BATCH_MAX)
			serial->batch *= 2;
	}
	*ret = serial_take(serial);
	return 0;
}

void table_serials_forget(struct cell_call *call, const struct cell_table *table)
{
	for (struct serial *serial = call->root->rt->tables->serials; serial;
	     serial = serial->next)
		if (serial->table == table)
			serial->left = 0;
}
