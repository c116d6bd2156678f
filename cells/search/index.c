/*
 * The state folder has `declared`, with one file for each declaration, and `index`, with the
 * files of SQLite. Only the first is worth a backup.
 */
#include "index.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/table/engine.h>
#include <core.cell.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#define INDEXES_MAX     256
#define DECLARATION_MAX (1u << 20)
/* A program may declare its index before its table. */
#define EXPECT_MS 60000
/* The first search after a start waits so long for the changes that were missed. */
#define WARM_MS 2000

static const char *state_path(char ret[static PATH_MAX], const char *name)
{
	(void)snprintf(ret, PATH_MAX, "%s/%s", cell_state_folder(), name);
	return ret;
}

static const char *declared_path(char ret[static PATH_MAX],
				 const struct search_declaration *declaration)
{
	(void)snprintf(ret, PATH_MAX, "%s/declared/%s+%s+%s.index", cell_state_folder(),
		       declaration->cell, declaration->store, declaration->table);
	return ret;
}

/* ---- life ---- */

struct index *index_find(const struct indexes *indexes, const char *cell, const char *store,
			 const char *table)
{
	struct index *index;

	list_walk(index, &indexes->all, struct index, link)
		if (!strcmp(index->table, table) && !strcmp(index->store, store) &&
		    !strcmp(index->cell, cell))
			return index;
	return NULL;
}

struct index *index_ref(struct index *index)
{
	index->n_refs++;
	return index;
}

void index_unrefp(struct index **index)
{
	if (!*index || --(*index)->n_refs)
		return;
	copy_close(&(*index)->copies[0]);
	copy_close(&(*index)->copies[1]);
	layout_free((*index)->wanted);
	free(*index);
}

static void index_remove(struct index *index)
{
	char path[PATH_MAX];

	(void)unlink(declared_path(path, &index->wanted->declaration));
	list_unlink(&index->link);
	if (--index->indexes->n == 0)
		(void)unlink(state_path(path, CELL_DEPLOYED_FILE));
	index->n_refs--; /* the task has another */
}

static void task_run(struct cell_call *call, void *userdata)
{
	cell_cleanup(index_unrefp) struct index *index = userdata;
	bool is_gone;

	index->task = call;
	index->runs_again = false;
	cell_idle_begin(call);
	is_gone = index_feed(index, call);
	cell_idle_end(call);
	index->task = NULL;
	index->has_task = false;
	if (index->runs_again)
		index_restart(index, false);
	else if (is_gone)
		index_remove(index);
}

void index_restart(struct index *index, bool builds)
{
	int r;

	index->wants_build |= builds;
	index->runs_again = true;
	/* It is about to end, so nobody may trust what it has seen. */
	index->reader.is_following = false;
	if (index->task)
		cell_task_cancel(index->task);
	if (index->has_task ||
	    !index_find(index->indexes, index->cell, index->store, index->table))
		return;
	r = cell_spawn_task(index->indexes->root, task_run, index_ref(index));
	index->has_task = r == 0;
	index->n_refs -= r < 0;
	if (r < 0) {
		(void)cell_fail(&index->trouble, r, "its task cannot start");
		index->n_failures = INDEX_FAILURES_REPORTED;
	}
}

/* Several nodes may use one PostgreSQL server, and each has its own copies there. */
static void copies_name(struct index *index)
{
	const struct facts *engine = table_engine_of_cell(index->cell);
	const bool is_embedded = !table_engine_has(engine, ENGINE_TEXT_SEARCH);
	const char *source = engine == table_engine_default() ? "" : index->cell;
	char text[512], hex[25];
	uint8_t hash[12];

	(void)snprintf(text, sizeof text, "%s/%s/%s", index->store, index->table,
		       is_embedded ? source : index->indexes->node);
	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)text, strlen(text), NULL,
				 0);
	(void)sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
	for (int i = 0; i < 2; i++) {
		index->copies[i].engine = is_embedded ? &sqlite_engine : &postgres_engine;
		(void)snprintf(index->copies[i].name, sizeof index->copies[i].name, "%s_%d",
			       hex, i);
	}
}

static struct index *index_add(struct indexes *indexes,
			       const struct search_declaration *declaration)
{
	struct index *index = calloc(1, sizeof *index);

	if (!index)
		return NULL;
	index->indexes = indexes;
	index->n_refs = 1;
	(void)snprintf(index->cell, sizeof index->cell, "%s", declaration->cell);
	(void)snprintf(index->store, sizeof index->store, "%s", declaration->store);
	(void)snprintf(index->table, sizeof index->table, "%s", declaration->table);
	index->reader =
		(struct table_reader){ index->cell, index->store, .name = index->table };
	copies_name(index);
	list_append(&indexes->all, &index->link);
	indexes->n++;
	return index;
}

static int declaration_save(const struct layout *layout, struct cell_error *err)
{
	char path[PATH_MAX];
	int r = path_put(declared_path(path, &layout->declaration), layout->bytes.at,
			 layout->bytes.len, 0600, PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER)
			?: path_put(state_path(path, CELL_DEPLOYED_FILE), "", 0, 0644, PUT_SYNC_NAME);

	return r < 0 ? path_fail(err, r, "write", path) : 0;
}

int index_declare(struct indexes *indexes, struct layout *layout, struct cell_error *err)
{
	cell_cleanup(layout_freep) struct layout *own = layout;
	const struct search_declaration *declaration = &layout->declaration;
	struct index *index = index_find(indexes, declaration->cell, declaration->store,
					 declaration->table);
	bool is_news = !index || !layout_equal(index->wanted, layout);
	int r;

	if (!index && indexes->n >= INDEXES_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "this node has %d indexes already", INDEXES_MAX);
	r = is_news ? declaration_save(layout, err) : 0;
	if (r < 0)
		return r;
	index = index ?: index_add(indexes, declaration);
	if (!index)
		return no_memory(err, "an index");
	if (is_news) {
		layout_free(index->wanted);
		index->wanted = cell_steal(&own);
	}
	/* One that has no copy in work may be pausing, or about to go. */
	if (is_news || !index->filling) {
		index->expected_until_ms = cell_now_ns() / 1000000 + EXPECT_MS;
		index_restart(index, false);
	}
	return is_news;
}

/* A program declares its index again when it searches, so a damaged file is only removed. */
static int declaration_load(struct indexes *indexes, const char *folder, const char *name)
{
	struct cell_error *err = cell_error_slot(indexes->root);
	struct cell_arena *arena = cell_arena(indexes->root);
	const char *path = cell_arena_printf(arena, "%s/%s", folder, name) ?: "";
	struct layout *layout = NULL;
	struct index *index;
	char *bytes;
	size_t len;
	int r = path_read(path, DECLARATION_MAX, arena, &bytes, &len, err)
			?: layout_new(&layout,
				      (struct cell_bytes){ .at = (uint8_t *)bytes,
							   .len = len },
				      err);

	if (r == CELL_INVALID_ARGUMENT) {
		cell_log(CELL_LOG_WARN, "index", "declaration_removed",
			 "file=%s reason=\"%s\"", name, err->text);
		return path_remove(path, err);
	}
	index = r < 0 ? NULL : index_add(indexes, &layout->declaration);
	if (!index) {
		layout_free(layout);
		return r ?: no_memory(err, "an index");
	}
	index->wanted = layout;
	index_restart(index, false);
	return 0;
}

int indexes_open(struct indexes *indexes, struct cell_call *root)
{
	struct cell_error *err = cell_error_slot(root);
	struct core_node_status status;
	char folder[PATH_MAX];
	const char **names;
	size_t n = 0;
	int r;

	*indexes = (struct indexes){ .root = root };
	list_init(&indexes->all);
	if (!cell_state_folder())
		return cell_refuse(root, CELL_FAILED_PRECONDITION,
				   "no state folder: start it with `cell run search`");
	r = core_status(root, &status)
		    ?: folder_create(state_path(folder, "cell-index"), err)
		    ?: folder_create(state_path(folder, "declared"), err)
		    ?: folder_list(folder, "*.index", cell_arena(root), &names, &n, err);
	indexes->node = r == 0 ? status.node : "";
	for (size_t i = 0; r == 0 && i < n; i++)
		r = declaration_load(indexes, folder, names[i]);
	return r;
}

void indexes_flush(struct cell_call *call, void *userdata)
{
	struct indexes *indexes = userdata;

	/* By number, since the list may change during a wait. */
	for (size_t i = 0; i < indexes->n; i++) {
		cell_cleanup(index_unrefp) struct index *held = NULL;
		struct index *index;
		struct copy *copy;
		size_t k = 0;

		list_walk(index, &indexes->all, struct index, link)
			if (k++ == i)
				held = index_ref(index);
		copy = held ? held->serving : NULL;
		if (copy && task_lock_take(&copy->lock, call) == 0)
			(void)index_leave(held, copy, copy_flush(copy, call));
	}
}

void indexes_close(struct indexes *indexes)
{
	struct index *index;

	while ((index = list_first(&indexes->all, struct index, link))) {
		list_unlink(&index->link);
		index_unrefp(&index);
	}
}

/* ---- searching ---- */

static int catch_up(struct index *index, struct cell_call *call)
{
	int r;

	while ((r = table_reader_sync(&index->reader, call)) == CELL_ABORTED)
		index_restart(index, false);
	return r;
}

static int flush(struct cell_call *call, void *copy)
{
	return copy_flush(copy, call);
}

/* Whether COPY lacks changes that it has failed to store, as on a full disk. */
static bool is_unwritten(const struct copy *copy)
{
	return copy && copy->write_error.code;
}

static int refuse_unready(const struct index *index, struct cell_call *call)
{
	if (index->n_failures)
		return cell_refuse(call, CELL_UNAVAILABLE, "the index of '%s' is stalled: %s",
				   index->table, index->trouble.text);
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"the index of '%s' is not ready; `cell search` shows how far it is",
		index->table);
}

static int copy_lock(struct index *index, struct cell_call *call, bool is_declared,
		     struct copy **ret)
{
	int r = 0;

	while (r == 0) {
		struct copy *copy = index->serving;

		if (!copy || (is_declared && !layout_equal(copy->layout, index->wanted))) {
			r = condition_wait(&index->changed, call);
		} else if ((r = task_lock_take(&copy->lock, call)) == 0) {
			*ret = copy;
			if (copy == index->serving)
				return 0;
			task_lock_release(&copy->lock);
		}
	}
	return r;
}

int index_enter(struct index *index, struct cell_call *call, bool waits, bool is_declared,
		struct copy **ret)
{
	struct cell_call *patient = cell_within_ms(call, INDEX_WAIT_MS);
	int r = 0;

	while (r == 0 && !index->serving)
		r = condition_wait(&index->changed, patient);
	/* A stalled index may lack any number of changes. */
	while (r == 0 && index->n_failures >= INDEX_FAILURES_REPORTED &&
	       !index->reader.is_following)
		r = condition_wait(&index->reader.progress, patient);
	if (r == 0 && waits)
		r = catch_up(index, patient);
	else if (r == 0 && (index->is_cold || is_unwritten(index->serving)))
		(void)catch_up(index, cell_within_ms(call, WARM_MS));
	index->is_cold = false;
	r = r ?: copy_lock(index, patient, is_declared, ret);
	if (r < 0)
		return r == CELL_DEADLINE_EXCEEDED ? refuse_unready(index, call) : r;
	/* A caller that gives up must not cut the write short. */
	r = cell_call_apart(call, flush, *ret);
	if (r < 0)
		index_restart(index, r == CELL_DATA_LOSS);
	else if (!is_unwritten(*ret))
		return 0;
	task_lock_release(&(*ret)->lock);
	if (r == CELL_DATA_LOSS || !is_unwritten(*ret))
		return r;
	return cell_refuse(call, CELL_UNAVAILABLE, "the index of '%s' cannot be written: %s",
			   index->table, (*ret)->write_error.text);
}

int index_await_build(struct index *index, struct cell_call *call)
{
	struct cell_call *patient = cell_within_ms(call, INDEX_WAIT_MS);
	int r = 0;

	while (r == 0 && index->wants_build)
		r = condition_wait(&index->changed, patient);
	return r == CELL_DEADLINE_EXCEEDED ? refuse_unready(index, call) : r;
}

int index_leave(struct index *index, struct copy *copy, int r)
{
	task_lock_release(&copy->lock);
	/* Its file may be damaged, or its tables gone. */
	if (r < 0 && !error_passes(r) && r != CELL_RESOURCE_EXHAUSTED && !index->wants_build)
		index_restart(index, r == CELL_DATA_LOSS);
	return r;
}
