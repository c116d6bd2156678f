#include "table_observe.h"

#include <string.h>

struct cell_table_observer *table_observers;

void cell_table_observe(struct cell_table_observer *observer)
{
	for (const struct cell_table_observer *it = table_observers; it; it = it->next)
		if (it->table == observer->table && it->on_write == observer->on_write)
			return;
	observer->next = table_observers;
	table_observers = observer;
}

static void writes_tell(struct cell_call *call, const struct cell_table_observer *observer,
			const struct table_commit_request *request, size_t table)
{
	static const enum cell_write_kind kinds[] = {
		[TABLE_WRITE_KIND_PUT] = CELL_WRITE_PUT,
		[TABLE_WRITE_KIND_INSERT] = CELL_WRITE_INSERT,
		[TABLE_WRITE_KIND_UPDATE] = CELL_WRITE_UPDATE,
		[TABLE_WRITE_KIND_INCREMENT] = CELL_WRITE_UPDATE,
		[TABLE_WRITE_KIND_DELETE] = CELL_WRITE_DELETE,
		[TABLE_WRITE_KIND_REMOVE] = CELL_WRITE_DELETE,
	};

	for (size_t i = 0; i < request->n_writes; i++)
		if (request->writes[i].table == table)
			observer->on_write(call, observer->userdata,
					   kinds[request->writes[i].kind]);
}

void table_observers_tell(struct cell_call *call, const struct cell_ref *ref,
			  const struct table_commit_request *request)
{
	for (const struct cell_table_observer *it = table_observers; it; it = it->next)
		for (size_t i = 0; i < request->n_tables; i++)
			if (strcmp(request->tables[i].name, it->table->name) == 0 &&
			    strcmp(request->tables[i].store, it->table->store) == 0 &&
			    strcmp(ref->cell, it->table->ref->cell) == 0)
				writes_tell(call, it, request, i);
}
