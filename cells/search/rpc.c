/* The methods of proto/search.proto, and who may call them. */
#include "rpc.h"

#include "find.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/moving.h>
#include <reader.cell.h>

/* ---- rights ---- */

static bool may_declare(const struct cell_call *call, const struct table_table *table)
{
	const struct cell_peer *peer = cell_call_peer(call);

	return peer->is_owner || table->shared || strcmp(peer->cell, table->store) == 0 ||
	       table_is_moving_from(table, peer->cell);
}

static bool may_read(const struct cell_call *call, const struct table_table *table)
{
	return may_declare(call, table) || grant_of_caller(table, call);
}

static int refuse_caller(struct cell_call *call, const char *what)
{
	return cell_refuse(call, CELL_PERMISSION_DENIED, "'%s' may not %s",
			   cell_call_peer(call)->cell, what);
}

/* The table REF of CELL as it is now, if the caller may read it. It may have a new name. */
static int table_look(struct cell_call *call, const char *cell,
		      const struct table_table_ref *ref, const struct table_table **ret)
{
	struct reader_looked looked;
	int r = reader_readers_look(cell_to(call, cell, 0),
				    &(struct reader_look_request){ .table = ref,
								   .only_table = true },
				    &looked);

	if (r == 0 && looked.table && !may_read(call, looked.table))
		return refuse_caller(call, "read this table, so it may not search it");
	if (r == CELL_PERMISSION_DENIED ||
	    (r == 0 && (!looked.table || !grant_of(looked.table, "search"))))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"table '%s' has no search::index now: add it, and build again",
			ref->name);
	*ret = r == 0 ? looked.table : NULL;
	return r;
}

/* ---- indexes by name ---- */

/* A store of "" fits if there is only one. */
static int index_named(const struct indexes *indexes, struct cell_call *call,
		       const struct table_table_ref *ref, struct index **ret)
{
	struct index *index, *found = NULL;

	if (!ref)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	list_walk(index, &indexes->all, struct index, link) {
		if (strcmp(index->table, ref->name) != 0 ||
		    (*ref->store && strcmp(index->store, ref->store) != 0))
			continue;
		if (found)
			return cell_refuse(
				call, CELL_INVALID_ARGUMENT,
				"several tables have that name: write %s/%s or %s/%s",
				found->store, ref->name, index->store, ref->name);
		found = index;
	}
	if (!found)
		return cell_refuse(
			call, CELL_NOT_FOUND,
			"no table '%s' has an index; `cell search` lists those that do",
			ref->name);
	*ret = index_ref(found);
	return 0;
}

/* DECLARATION, for the name that TABLE has now. */
static int declare(struct indexes *indexes, struct cell_call *call,
		   struct search_declaration declaration, const struct table_table *table,
		   const struct search_request *in)
{
	const struct index *index =
		index_find(indexes, declaration.cell, table->store, table->name);
	struct layout *layout;
	int r;

	if (index && find_fits(index->wanted, in))
		return 0;
	declaration.store = table->store;
	declaration.table = table->name;
	r = layout_new(&layout,
		       message_encode(cell_arena(call), &search_declaration_type,
				      &declaration),
		       cell_error_slot(call));
	if (r < 0)
		return r;
	/* A filter that the caller lacks, too, changes nothing. */
	if (index && !find_fits(layout, in)) {
		layout_free(layout);
		return 0;
	}
	r = index_declare(indexes, layout, cell_error_slot(call));
	return r < 0 ? r : 0;
}

/* The index of a program's table. The node may have lost it, or the table has a new name. */
static int index_declared(struct indexes *indexes, struct cell_call *call,
			  const struct search_request *in,
			  const struct table_table **ret_table, struct index **ret)
{
	const struct table_table *table;
	struct search_declaration declaration;
	struct index *index;
	int r;

	if (search_declaration_type.decode(&declaration, in->declaration, in->n_declaration,
					   0, cell_arena(call), NULL) < 0 ||
	    !table_engine_of_cell(declaration.cell) || !in->table)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the declaration is damaged");
	r = table_look(call, declaration.cell, in->table, &table);
	if (r == 0 && may_declare(call, table))
		r = declare(indexes, call, declaration, table, in);
	if (r < 0)
		return r;
	index = index_find(indexes, declaration.cell, table->store, table->name);
	if (!index)
		return refuse_caller(call, "declare the index of this table");
	*ret_table = table;
	*ret = index_ref(index);
	return 0;
}

int index_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		    bool only_check)
{
	struct cell_call *call = cell_macro_call(work);
	const struct cell_peer *peer = cell_call_peer(call);
	cell_cleanup(layout_freep) struct layout *layout = NULL;
	const struct index *index;
	const char *name;
	int r = layout_new(&layout,
			   (struct cell_bytes){ .at = declared->body,
						.len = declared->n_body },
			   cell_error_slot(call));

	if (r < 0)
		return cell_provision_refuse(work, declared, r, "%s", cell_error(call)->text);
	/* Others, such as those who share the table, declare it when they first search. */
	if (only_check || (!peer->is_owner && strcmp(peer->cell, "macro") != 0 &&
			   strcmp(peer->cell, layout->declaration.store) != 0))
		return 0;
	index = index_find(cell_macro_self(work), layout->declaration.cell,
			   layout->declaration.store, layout->declaration.table);
	if (index && index->is_released)
		return 0;
	name = cell_macro_printf(work, "%s", layout->declaration.table);
	r = index_declare(cell_macro_self(work), cell_steal(&layout), cell_error_slot(call));
	if (r < 0)
		return cell_provision_refuse(work, declared, r, "%s", cell_error(call)->text);
	return r && name
		       ? cell_provision_changed(work, "building the index of table %s", name)
		       : 0;
}

/* ---- methods ---- */

static int find(struct cell_call *call, void *self, const struct search_request *in,
		struct search_found *out)
{
	cell_cleanup(index_unrefp) struct index *index = NULL;
	const struct table_table *table = NULL;
	int r = in->n_declaration ? index_declared(self, call, in, &table, &index)
				  : index_named(self, call, in->table, &index);

	if (r == 0 && index && !table)
		r = table_look(call, index->cell,
			       &(struct table_table_ref){ .store = index->store,
							  .name = index->table },
			       &table);
	if (r < 0 || !index)
		return r;
	out->table = in->table->version ? NULL : table;
	r = find_rows(index, call, in, table, out);
	if (r != CELL_DATA_LOSS || !index->wants_build)
		return r;
	*out = (struct search_found){ .table = out->table };
	return index_await_build(index, call) ?: find_rows(index, call, in, table, out);
}

static enum search_state state_of(const struct index *index)
{
	if (index->reader.is_following)
		return SEARCH_STATE_READY;
	if (!index->reader.schema)
		return SEARCH_STATE_WAITING;
	return index->serving ? SEARCH_STATE_REBUILDING : SEARCH_STATE_BUILDING;
}

static const char *trouble_of(const struct index *index, struct cell_arena *arena)
{
	/* After a failed write, no copy serves until it is loaded again. */
	const struct copy *copy = index->serving ?: index->n_failures ? NULL : index->filling;

	/* A damaged copy is replaced without the owner's help. */
	if (copy && copy->write_error.code && copy->write_error.code != CELL_DATA_LOSS)
		return cell_arena_printf(
			       arena,
			       "the index of %s/%s cannot be written: %s; mend that, and run: cell search",
			       index->store, index->table, copy->write_error.text)
			       ?: "an index cannot be written";
	if (index->n_failures < INDEX_FAILURES_REPORTED || index->reader.is_following)
		return "";
	return cell_arena_printf(
		       arena,
		       "the index of %s/%s gets no changes: %s; it goes on once that is mended",
		       index->store, index->table, index->trouble.text)
		       ?: "an index gets no changes";
}

void health_update(struct cell_call *call, void *self)
{
	struct indexes *indexes = self;
	const char *trouble = "";
	struct index *index;

	list_walk(index, &indexes->all, struct index, link)
		trouble = *trouble ? trouble : trouble_of(index, cell_arena(call));
	cell_set_health(call, trouble);
}

static int list(struct cell_call *call, void *self, struct search_listing *out)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct cell_arena *arena = cell_arena(call);
	struct indexes *indexes = self;
	struct index *index;
	int r = 0;

	if (!peer->is_owner && strcmp(peer->cell, "telemetry") != 0)
		return refuse_caller(call, "list the indexes");
	indexes_flush(call, indexes);
	list_walk(index, &indexes->all, struct index, link) {
		const struct copy *copy = index->filling ?: index->serving;

		r = r
			    ?: cell_append(
				       call, out->n_indexes, out->indexes,
				       (struct search_index){
					       .store =
						       cell_arena_strdup(arena, index->store),
					       .table =
						       cell_arena_strdup(arena, index->table),
					       .cell = cell_arena_strdup(arena, index->cell),
					       .language = cell_arena_strdup(
						       arena,
						       index->wanted->declaration.language),
					       .state = state_of(index),
					       .rows = copy ? copy->n_rows : 0,
					       .builds = index->n_builds,
					       .searches = index->n_searches,
					       .trouble = trouble_of(index, arena),
				       });
	}
	return r;
}

static int rebuild(struct cell_call *call, void *self, const struct table_table_ref *in)
{
	cell_cleanup(index_unrefp) struct index *index = NULL;
	int r = cell_call_peer(call)->is_owner ? index_named(self, call, in, &index)
					       : refuse_caller(call, "rebuild an index");

	if (index)
		index_restart(index, true);
	return r;
}

const struct search_handlers search_handlers = { .find = find,
						 .list = list,
						 .rebuild = rebuild };
