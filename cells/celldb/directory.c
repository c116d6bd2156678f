#include "directory.h"

#include "dispatch.h"
#include "move/mover.h"
#include "split/plan.h"
#include "storage/reader.h"

#include <cell/cell.h>
#include <cell/internal/table/rules.h>
#include <cell/internal/table/tapped.h>
#include <replica.cell.h>
#include <sodium.h>
#include <stdlib.h>

/*
 * A version is the hash of a declaration, which says its mode. So it never changes its mode,
 * and what is remembered here is never out of date. One that is pushed out is searched again.
 */
#define SLOTS 4096

struct directory {
	struct slot {
		uint64_t version;
		enum table_mode mode;
		bool is_plain; /* a replicated table without a secret */
	} slots[SLOTS][2];
};

const enum table_mode directory_order[TABLE_MODES] = { TABLE_LOCAL, TABLE_GOSSIP, TABLE_RAFT,
						       TABLE_SHARDED };

struct directory *directory_new(void)
{
	return calloc(1, sizeof(struct directory));
}

void directory_free(struct directory *directory)
{
	free(directory);
}

static void remember(struct directory *directory, uint64_t version, enum table_mode mode,
		     const struct table_table *table)
{
	struct slot *pair = directory->slots[version % SLOTS];

	if (pair[0].version != version)
		pair[1] = pair[0];
	pair[0] = (struct slot){ version, mode, table && !table_has_secret(table) };
}

void directory_note(struct celldb *celldb, const struct macro_declared *declared,
		    enum table_mode mode)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	uint8_t digest[LAYOUT_DIGEST];

	(void)crypto_generichash(digest, sizeof digest, declared->body, declared->n_body,
				 NULL, 0);
	(void)schema_new(&schema, declared->body, declared->n_body, NULL);
	remember(celldb->directory, cell_load_u64(digest), mode,
		 schema ? schema->told : NULL);
}

static bool is_plain(void *self, const struct table_table_ref *ref)
{
	struct celldb *celldb = self;
	const struct slot *pair = celldb->directory->slots[ref->version % SLOTS];
	const struct slot *slot = &pair[pair[0].version != ref->version];
	const struct catalog_table *local;
	const struct view *view;

	if (slot->version == ref->version && slot->is_plain)
		return true;
	if (reader_view(celldb->modes.local->reader, &view, NULL) < 0)
		return false;
	local = catalog_by_ref(view->catalog, ref);
	return local && !table_has_secret(local->schema->told);
}

bool directory_guard_tap(void *celldb, const struct cell_method *method,
			 struct cell_bytes request)
{
	return table_request_is_plain(method, request, is_plain, celldb);
}

/* 1 if MODE has REF, which is then remembered. */
static int ask(struct celldb *celldb, struct cell_call *call,
	       const struct table_table_ref *ref, const struct request *request,
	       enum table_mode mode)
{
	struct replica_found found = { 0 };
	struct request find = { .op = OP_FIND,
				.peer = REQUEST_OWNER,
				.max_age_ms = request->max_age_ms,
				.is_causal = request->is_causal && mode == TABLE_RAFT,
				.in = ref,
				.out = &found };
	int r = modes_has(&celldb->modes, mode, call);

	if (r <= 0)
		return r;
	r = celldb_serve(celldb, mode, call, &find);
	/* No watch announces a table that another node has just made. */
	if (r >= 0 && !found.table && find.is_causal) {
		find.is_causal = false;
		r = celldb_serve(celldb, mode, call, &find);
	}
	if (r >= 0 && found.table && ref->version)
		remember(celldb->directory, ref->version, mode, found.table);
	return r < 0 ? r : found.table != NULL;
}

static int search(struct celldb *celldb, struct cell_call *call,
		  const struct table_table_ref *ref, const struct request *request,
		  enum table_mode *ret_mode)
{
	const enum table_mode *modes = directory_order;

	for (size_t i = 1; i < TABLE_MODES; i++) {
		int r = ask(celldb, call, ref, request, modes[i]);

		if (r > 0)
			*ret_mode = modes[i];
		/*
		 * A program that hears "provision it again" says which mode it means. So a
		 * new local or gossip table needs no cluster, and no majority.
		 */
		if (ref->version && (r == CELL_FAILED_PRECONDITION || r == CELL_UNAVAILABLE))
			return 0;
		if (r)
			return r > 0 ? 0 : r;
	}
	return 0;
}

int directory_find_for(struct celldb *celldb, struct cell_call *call,
		       const struct table_table_ref *ref, const struct request *request,
		       enum table_mode *ret_mode)
{
	struct slot *pair = celldb->directory->slots[ref ? ref->version % SLOTS : 0];
	const struct view *view;
	int r;

	*ret_mode = TABLE_LOCAL;
	if (!ref || table_is_fence(ref))
		return 0;
	if (ref->version &&
	    (pair[0].version == ref->version || pair[1].version == ref->version)) {
		*ret_mode = pair[pair[0].version != ref->version].mode;
		rules_note_use(call, ref, *ret_mode);
		return mover_admit(celldb->mover, call, *ret_mode);
	}
	r = reader_view(celldb->modes.local->reader, &view, cell_error_slot(call));
	if (r < 0)
		return r;
	if (!catalog_by_ref(view->catalog, ref))
		r = search(celldb, call, ref, request, ret_mode);
	else if (ref->version)
		remember(celldb->directory, ref->version, TABLE_LOCAL, NULL);
	if (r == 0)
		rules_note_use(call, ref, *ret_mode);
	return r;
}
