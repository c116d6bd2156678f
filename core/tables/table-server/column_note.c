#include <cell/internal/memory.h>
#include <cell/internal/table/column_note.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

static const struct column_note *_Atomic notes;

const struct column_note *column_notes(void)
{
	return notes;
}

const struct column_note *column_note_find(enum column_note_kind kind,
					   const struct driver_view *view, size_t i,
					   const char *member)
{
	for (const struct column_note *it = notes; it; it = it->next)
		if (it->kind == kind && strcmp(it->column, view->columns[i].name) == 0 &&
		    strcmp(it->member, member) == 0 && strcmp(it->table, view->name) == 0 &&
		    strcmp(it->store, view->store) == 0)
			return it;
	return NULL;
}

int column_note_add(enum column_note_kind kind, const struct driver_view *view, size_t i,
		    const char *member, struct cell_error *err)
{
	const char *name = view->columns[i].name;
	struct column_note *it;
	char *at;

	if (column_note_find(kind, view, i, member))
		return 0;
	it = malloc(sizeof *it + strlen(view->store) + strlen(view->name) + strlen(name) +
		    strlen(member) + 4);
	if (!it)
		return no_memory(err, "table %s", view->name);
	it->kind = kind;
	it->store = at = (char *)(it + 1);
	it->table = at = stpcpy(at, view->store) + 1;
	it->column = at = stpcpy(at, view->name) + 1;
	it->member = at = stpcpy(at, name) + 1;
	memcpy(at, member, strlen(member) + 1);
	it->next = notes;
	while (!atomic_compare_exchange_weak(&notes, &it->next, it))
		;
	return 0;
}
