/*
 * Records the declarations that programs use: from their starts, and from the versions that
 * their requests name. Programs outlive their engine, so the record is a file.
 */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/caller.h>
#include <cell/internal/clock.h>
#include <cell/internal/deployed_mark.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/hash.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/table/macros.h>
#include <cell/macro.h>
#include <core.cell.h>
#include <stdlib.h>
#include <string.h>

/* Some 10,000 declarations. The loop waits while the file is copied. */
#define FILE_BYTES_MAX (4 << 20)
#define SEEN_MAX       16384
/* A start waits so long for the look at its tables. */
#define START_MS 500
#define LOOK_MS  10000
/* Between two looks at a table for a process outside, since another node may change it. */
#define PAUSE_MS 1000

/* ---- the file ---- */

static const char *uses_path(struct cell_call *call)
{
	return cell_arena_printf(cell_arena(call), "%s/" CELL_RUNNING_FILE,
				 cell_state_folder())
		       ?: "";
}

/* A power cut may damage the file, but also ends all its programs. */
static struct running_tables uses_load(struct cell_call *call)
{
	struct cell_arena *arena = cell_arena(call);
	struct running_tables all;
	char *bytes;
	size_t len;

	if (path_read(uses_path(call), FILE_BYTES_MAX, arena, &bytes, &len, NULL) < 0 ||
	    running_tables_type.decode(&all, (uint8_t *)bytes, len, 0, arena, NULL) < 0)
		return (struct running_tables){ 0 };
	return all;
}

static int uses_save(struct cell_call *call, const struct running_tables *all)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &running_tables_type, all);

	if (!bytes.at || bytes.len >= FILE_BYTES_MAX)
		return -ENOMEM;
	return path_put(uses_path(call), bytes.at, bytes.len, 0600, PUT_ONLY_WRITER);
}

/* All pages as one. */
static int instances_read(struct cell_call *call, struct core_instance_page *all)
{
	struct core_list_request in = { 0 };
	struct core_instance_page page = { .more = true };
	int r = 0;

	while (r == 0 && page.more) {
		r = core_list_instances(call, &in, &page);
		for (size_t i = 0; r == 0 && i < page.n_instances; i++) {
			in.after = page.instances[i].instance;
			if (page.instances[i].state <= CORE_INSTANCE_STATE_DRAINING)
				r = cell_append(call, all->n_instances, all->instances,
						page.instances[i]);
		}
	}
	return r;
}

/* Each start of the node uses the same ids, so the times must fit too. */
static bool instance_runs(const struct core_instance_page *all, uint64_t asked_ms,
			  const struct running_table *table)
{
	for (size_t i = 0; i < all->n_instances; i++) {
		const struct core_instance_info *it = &all->instances[i];

		if (it->instance == table->instance && strcmp(it->cell, table->program) == 0)
			return table->at_ms + it->started_ms_ago + 1 >= asked_ms &&
			       table->at_ms <= clock_ms(CLOCK_MONOTONIC);
	}
	return false;
}

/* It reads the file after its last wait, so the caller may replace that. */
int rules_uses_read(struct cell_call *call, struct running_tables *ret)
{
	const uint64_t asked_ms = clock_ms(CLOCK_MONOTONIC);
	struct core_instance_page instances = { 0 };
	int r = instances_read(call, &instances);
	const struct running_tables all = uses_load(call);

	*ret = (struct running_tables){ 0 };
	for (size_t i = 0; r == 0 && i < all.n_tables; i++)
		if (!all.tables[i].instance ||
		    instance_runs(&instances, asked_ms, &all.tables[i]))
			r = cell_append(call, ret->n_tables, ret->tables, all.tables[i]);
	return r;
}

static bool uses_have(const struct running_tables *all, const struct running_table *table)
{
	for (size_t i = 0; i < all->n_tables; i++) {
		const struct running_table *it = &all->tables[i];

		if (it->instance == table->instance && it->present == table->present &&
		    it->n_body == table->n_body &&
		    memcmp(it->body, table->body, it->n_body) == 0)
			return true;
	}
	return false;
}

static int instance_record(struct cell_call *call, const struct running_table *tables,
			   size_t n)
{
	struct running_tables all;
	int r = rules_uses_read(call, &all);
	const size_t n_before = all.n_tables;

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct running_table table = tables[i];

		table.at_ms = clock_ms(CLOCK_MONOTONIC);
		if (!uses_have(&all, &table))
			r = cell_append(call, all.n_tables, all.tables, table);
	}
	if (r < 0 || all.n_tables == n_before)
		return r;
	return uses_save(call, &all);
}

/* Nothing tells when a program outside ends. So a table keeps its last such use. */
static int outside_record(struct cell_call *call, struct running_table table,
			  const struct history *history)
{
	const bool is_present = table.body == history->at->body.at;
	const struct running_tables all = uses_load(call);
	struct running_tables kept = { 0 };
	int r = 0;

	/* The alarm must return after a restart of the node. */
	if (!is_present && !deployed_mark_exists())
		(void)deployed_mark_put(NULL);
	table.present = history->at->version;
	if (uses_have(&all, &table))
		return 0;
	for (size_t i = 0; r == 0 && i < all.n_tables; i++)
		if (!rules_history_find(history, all.tables[i].present))
			r = cell_append(call, kept.n_tables, kept.tables, all.tables[i]);
	if (r < 0 || (is_present && kept.n_tables == all.n_tables))
		return r;
	if (!is_present)
		r = cell_append(call, kept.n_tables, kept.tables, table);
	return r ?: uses_save(call, &kept);
}

/* ---- requests ---- */

/* A version of a table that a process has named. */
struct seen {
	struct hash_link link; /* by version ^ process */
	uint64_t due_ms;       /* of the next look; UINT64_MAX: never */
	uint64_t n_provisions; /* at the last look */
	uint64_t present;      /* the table's version then */
};

static struct hash seen_all;
static struct cell_arena seen_arena;
static uint64_t n_provisions;

/* Valid until the next wait. NULL without memory. */
static struct seen *seen_get(uint64_t version, uint64_t process)
{
	struct hash_link *link = hash_first(&seen_all, version ^ process);
	struct seen *it;

	if (link)
		return cell_container_of(link, struct seen, link);
	if (seen_all.n == SEEN_MAX) {
		hash_deinit(&seen_all);
		cell_arena_deinit(&seen_arena);
	}
	it = cell_arena_calloc(&seen_arena, 1, sizeof *it);
	if (!it || hash_add(&seen_all, &it->link, version ^ process) < 0)
		return NULL;
	return it;
}

struct look {
	struct cell_arena arena; /* of the texts */
	const struct table_table_ref *ref;
	enum table_mode mode;
	uint64_t process;
	struct running_table table;
};

/* After a failure, a later request starts another look. */
static void look_record(struct cell_call *call, struct look *look)
{
	const struct table_table_ref *ref = look->ref;
	struct history history;
	struct seen *seen;
	int r = rules_history_read(call, look->mode, ref->store, ref->name, &history);
	const struct past *past = rules_history_find(&history, ref->version);

	if (r < 0 || !past)
		return;
	look->table.body = past->body.at;
	look->table.n_body = past->body.len;
	if (look->table.instance)
		r = instance_record(call, &look->table, 1);
	else
		r = outside_record(call, look->table, &history);
	seen = seen_get(ref->version, look->process);
	if (seen && r == 0 && look->table.instance)
		seen->due_ms = UINT64_MAX;
	if (!seen || seen->present == history.at->version)
		return;
	seen->present = history.at->version;
	if (past != history.at && rules_differ(call, past->body))
		cell_log(CELL_LOG_WARN, "table", "other_rules", "of=%s table=%s",
			 look->table.program, ref->name);
}

static void look_free(struct look *look)
{
	cell_arena_deinit(&look->arena);
	free(look);
}

static void look_run(struct cell_call *call, void *userdata)
{
	struct look *look = userdata;

	/* An earlier release may have made the table. */
	rules_note_tables(call);
	look_record(cell_within_ms(call, LOOK_MS), look);
	look_free(look);
}

static bool caller_is_program(const struct cell_call *call)
{
	return cell_state_folder() && !facts_of_caller(call) &&
	       strcmp(cell_call_peer(call)->cell, rules_engine.tables->cell) != 0;
}

void rules_note_use(struct cell_call *call, const struct table_table_ref *ref,
		    enum table_mode mode)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const uint64_t instance = peer->is_outside ? 0 : peer->instance;
	/* Instances and connections both count from 1. */
	const uint64_t process = instance ?: ~caller_connection(call);
	struct seen *seen;
	struct look *look;

	/* Commands name no version. */
	if (!ref->version || !rules_engine.tables)
		return;
	seen = seen_get(ref->version, process);
	if (!seen || seen->due_ms == UINT64_MAX)
		return;
	if (seen->n_provisions == n_provisions &&
	    clock_ms(CLOCK_MONOTONIC_COARSE) < seen->due_ms)
		return;
	if (!caller_is_program(call)) {
		if (instance)
			seen->due_ms = UINT64_MAX;
		return;
	}
	seen->n_provisions = n_provisions;
	seen->due_ms = clock_ms(CLOCK_MONOTONIC_COARSE) + PAUSE_MS;
	look = malloc(sizeof *look);
	if (!look)
		return;
	*look = (struct look){ .mode = mode, .process = process, .table.instance = instance };
	look->ref = message_clone(&look->arena, &table_table_ref_type, ref);
	look->table.program =
		cell_arena_strdup(&look->arena, *peer->cell ? peer->cell : ref->store);
	if (!look->ref || !look->table.program || cell_spawn_task(call, look_run, look) < 0)
		look_free(look);
}

/* ---- starts ---- */

void rules_note_tables(struct cell_call *call)
{
	const char *path;
	int r = -ENOMEM;

	if (!cell_state_folder())
		return;
	path = cell_arena_printf(cell_arena(call), "%s/" CELL_PROVISIONED_FILE,
				 cell_state_folder());
	if (path && path_exists(path))
		return;
	if (path)
		r = path_put(path, "", 0, 0600, PUT_SYNC_NAME);
	if (r < 0)
		cell_log(CELL_LOG_WARN, "table", "tables_not_marked", "status=%s",
			 cell_status_name(r));
}

void rules_note_start(struct cell_macro_work *work)
{
	struct cell_call *call = cell_macro_call(work);
	struct cell_call *briefly = cell_within_ms(call, START_MS);
	const struct cell_peer *peer = cell_call_peer(call);
	struct running_tables own = { 0 };
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(work, &n);
	int r = 0;

	n_provisions++;
	rules_note_tables(call);
	if (!caller_is_program(call))
		return;
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct cell_bytes body = { .at = all[i]->body, .len = all[i]->n_body };
		const struct running_table table = { .program = peer->cell,
						     .instance = peer->instance,
						     .body = body.at,
						     .n_body = body.len };

		if (rules_differ(briefly, body))
			(void)cell_provision_changed(
				work,
				"%s keeps the rules of another version; see `cell health`",
				all[i]->name);
		r = cell_append(call, own.n_tables, own.tables, table);
	}
	if (r == 0 && !peer->is_outside)
		r = instance_record(call, own.tables, own.n_tables);
	if (r < 0)
		cell_log(CELL_LOG_WARN, "table", "start_not_recorded", "of=%s status=%s",
			 peer->cell, cell_status_name(r));
}
