/*
 * The tables of `until`. Each process watches them with its own rights, and tells the cell
 * the names of changed rows. So the cell needs no right to any table, and one process that
 * hangs keeps no other from hearing. A process also tells its own writes, before they return.
 */
#include "process.h"
#include "name.h"

#include <cell/cell.h>
#include <cell/facts.h>
#include <cell/memoized.h>
#include <stdlib.h>

#define RECORD_PREFIX  "table "
#define INCREMENT_HEAD 13 /* see Write.Kind in table.proto */
/* A commit with more names in one table invalidates the whole table. */
#define REPORT_NAMES_MAX 1024

struct report {
	struct cache_changes changes;
	uint64_t names[REPORT_NAMES_MAX];
};

/* --- the program's tables -------------------------------------------------------------- */

static bool table_decode(const struct cell_provision *record, struct cell_arena *arena,
			 struct table_table *ret_table)
{
	return table_table_type.decode(ret_table, record->body, record->body_len, 0, arena,
				       NULL) == 0;
}

static bool fact_has(const char *cell, const char *section, const char *key, const char *word)
{
	const struct cell_method shipped = { .flags = CELL_METHOD_SHIPPED };
	const char *words = cell_fact(cell, &shipped, section, key);

	return words && strstr(words, word);
}

bool memo_engine_has(const struct cell_provision *record, const char *feature)
{
	return fact_has(record->cell, "tables", "features", feature);
}

/* A user's provider may have the name of an engine, and declares other things. */
static bool is_of_namesake(const struct cell_provision *record)
{
	struct table_table table;
	struct cell_arena arena;
	bool is_table;

	if (fact_has(record->cell, "cell", "reserved", "name"))
		return false;
	cell_arena_init(&arena, 0);
	is_table = table_decode(record, &arena, &table) && table.n_columns;
	cell_arena_deinit(&arena);
	return !is_table;
}

static const struct cell_provision *table_record(const struct cell_linked *linked)
{
	const struct cell_provision *record = (const void *)linked;

	if (linked->kind != CELL_LINKED_PROVISION)
		return NULL;
	if (strncmp(record->name, RECORD_PREFIX, strlen(RECORD_PREFIX)) != 0)
		return NULL;
	if (!fact_has(record->cell, "cell", "roles", "table-keeper") ||
	    is_of_namesake(record))
		return NULL;
	return record;
}

/* Copies of a gossip table agree only in the end. */
bool memo_has_local_table(struct cell_call *call)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++) {
		const struct cell_provision *record = table_record(*at);
		struct table_table table;

		if (record && !memo_engine_has(record, "same-rows") &&
		    (!table_decode(record, cell_arena(call), &table) ||
		     (!strstr(table.schema, "=raft") && !strstr(table.schema, "=sharded"))))
			return true;
	}
	return false;
}

static const struct cell_provision *record_find(const char *name, size_t len)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++) {
		const struct cell_provision *record = table_record(*at);
		const char *its = record ? record->name + strlen(RECORD_PREFIX) : "";

		if (strlen(its) == len && memcmp(its, name, len) == 0)
			return record;
	}
	return NULL;
}

/* --- reports --------------------------------------------------------------------------- */

static void report_init(struct report *report, const struct memo_watch *watch, uint64_t at)
{
	report->changes = (struct cache_changes){ .session = watch->session,
						  .table = watch->name,
						  .names = report->names,
						  .at = at };
}

static void report_all(struct report *report)
{
	report->names[0] = report->changes.table;
	report->changes.n_names = 1;
}

static void report_row(struct report *report, const struct memo_watch *watch,
		       const uint8_t *row, size_t len)
{
	size_t *n = &report->changes.n_names;
	struct memo_names names;

	if (*n && report->names[0] == watch->name)
		return;
	if (!memo_row_names(&watch->table, row, len, &names) ||
	    *n + names.n > REPORT_NAMES_MAX) {
		report_all(report);
		return;
	}
	/* The table's own name is in the report once, and so is a row that keeps its key. */
	if (*n && report->names[*n - 1] == names.items[names.n - 1])
		return;
	for (size_t i = *n != 0; i < names.n; i++)
		report->names[(*n)++] = names.items[i];
}

static int report_post(struct cell_call *call, void *userdata)
{
	struct memo *memo = cell_slot_find(call, &memo_slot);

	if (cache_report_post(cell_within_ms(call, MEMO_ANSWER_MS), userdata) < 0)
		memo_close(memo, call);
	return 0;
}

/* The cell reads it before any later question of this process. */
static void report_send(struct report *report, struct memo *memo, struct cell_call *call)
{
	for (size_t i = 0; i < report->changes.n_names; i++)
		memo_forget(memo, report->names[i]);
	/* The watch repeats each own commit that has a point. */
	if ((report->changes.is_watched || !report->changes.at) &&
	    memo_watch_find(memo, report->changes.table)->is_purged)
		memo->purge(memo->purger, report->names, report->changes.n_names);
	if (memo->session && memo->session == report->changes.session)
		(void)cell_call_apart(call, report_post, &report->changes);
}

/* --- the process's own writes ---------------------------------------------------------- */

static bool follows_deletions(const struct table_table *table)
{
	for (size_t i = 0; i < table->n_references; i++)
		if (table->references[i].on_delete != TABLE_ON_DELETE_RESTRICT)
			return true;
	return false;
}

static void report_write(struct report *report, const struct memo_watch *watch,
			 const struct table_table_ref *to, const struct table_write *write)
{
	const size_t head = write->kind == TABLE_WRITE_KIND_INCREMENT ? INCREMENT_HEAD : 0;
	const bool deletes = write->kind == TABLE_WRITE_KIND_DELETE ||
			     write->kind == TABLE_WRITE_KIND_REMOVE;

	if (strcmp(to->store, watch->table.store) != 0)
		return;
	/* Only the database knows which rows went with that one. */
	if (deletes && follows_deletions(&watch->table))
		report_all(report);
	else if (strcmp(to->name, watch->table.name) == 0)
		report_row(report, watch, write->row + head, write->n_row - head);
}

static void on_commit(struct cell_call *call, const char *cell,
		      const struct table_commit_request *request, uint64_t at)
{
	struct memo *memo = cell_slot_find(call, &memo_slot);
	struct report report;

	if (!memo)
		return;
	for (struct memo_watch *watch = memo->watches; watch; watch = watch->next) {
		if (!watch->feed.has_task || strcmp(watch->record->cell, cell) != 0)
			continue;
		report_init(&report, watch, at);
		if (!request)
			report_all(&report);
		for (size_t i = 0; request && i < request->n_writes; i++)
			report_write(&report, watch,
				     &request->tables[request->writes[i].table],
				     &request->writes[i]);
		if (report.changes.n_names)
			report_send(&report, memo, call);
	}
}

/* --- the writes of all ----------------------------------------------------------------- */

struct table_table_ref memo_watch_ref(const struct memo_watch *watch)
{
	return (struct table_table_ref){ .store = watch->table.store,
					 .name = watch->table.name,
					 .version = cell_load_u64(watch->record->digest) };
}

static struct table_tables_watch_cursor watch_open(const struct memo_watch *watch,
						   struct cell_call *call,
						   const uint64_t *after)
{
	const struct table_table_ref ref = memo_watch_ref(watch);
	const struct table_watch_request request = { .table = &ref,
						     .has_after = after != NULL,
						     .after = after ? *after : 0 };

	call = cell_with_value(call, CELL_MEMOIZED_WATCH, "1");
	return table_tables_watch(cell_to(call, watch->record->cell, 0), &request);
}

static bool point_get(const struct memo_watch *watch, struct cell_call *call,
		      uint64_t *ret_now)
{
	struct table_tables_watch_cursor cursor =
		watch_open(watch, cell_within_ms(call, MEMO_ANSWER_MS), NULL);
	const struct table_changes *first = table_tables_watch_next(&cursor);

	if (first)
		*ret_now = first->at;
	(void)table_tables_watch_end(&cursor);
	return first != NULL;
}

static void changes_take(struct memo_watch *watch, struct cell_call *call,
			 const struct table_changes *item)
{
	struct report report;

	report_init(&report, watch, item->at);
	report.changes.is_watched = true;
	for (size_t i = 0; i < item->n_changes; i++) {
		const struct table_change *change = &item->changes[i];

		if (change->n_before)
			report_row(&report, watch, change->before, change->n_before);
		if (change->n_row)
			report_row(&report, watch, change->row, change->n_row);
		watch->memo->received_bytes += 16 + change->n_before + change->n_row;
	}
	if (item->n_changes)
		report_send(&report, watch->memo, call);
}

/* It goes on where the reports of other processes end, because those may hang. */
static void watch_from(struct memo_watch *watch, struct cell_call *call, uint64_t after,
		       uint64_t now)
{
	struct table_tables_watch_cursor cursor = watch_open(watch, call, &after);
	const struct table_changes *item;
	struct report report;

	/*
	 * Changes from before arrive ahead of this answer. Callers go on when we wait again.
	 */
	if (after == now || point_get(watch, call, &now))
		memo_feed_opened(watch->memo, &watch->feed);
	while (watch->feed.is_open && (item = table_tables_watch_next(&cursor)))
		changes_take(watch, call, item);
	watch->memo->losses++;
	watch->feed.is_open = false;
	memo_forget(watch->memo, watch->name);
	(void)table_tables_watch_end(&cursor);
	report_init(&report, watch, 0);
	report_all(&report);
	report.changes.is_lost = true;
	/* A process that ends has missed nothing. */
	if (!cell_call_is_cancelled(call))
		report_send(&report, watch->memo, call);
}

static void watch_run(struct cell_call *call, void *userdata)
{
	struct memo_watch *watch = userdata;
	struct cache_watcher watcher = { .session = watch->memo->session,
					 .table = watch->name };
	struct cache_point point;

	memo_feed_begin(&watch->feed, call);
	watch->session = watcher.session;
	/* The first watcher invalidates the table. That must not drop the first new entry. */
	if (cell_on_commit(call, on_commit) == 0 && point_get(watch, call, &watcher.now) &&
	    cache_join(cell_within_ms(call, MEMO_ANSWER_MS), &watcher, &point) == 0 &&
	    memo_reach(watch->memo, call, point.position))
		watch_from(watch, call, point.after, watcher.now);
	memo_feed_end(watch->memo, &watch->feed, watch->record->name);
}

static struct memo_watch *watch_new(struct memo *memo, const char *name, size_t len)
{
	struct memo_watch *watch = calloc(1, sizeof *watch);

	if (!watch)
		return NULL;
	watch->memo = memo;
	watch->next = memo->watches;
	memo->watches = watch;
	cell_arena_init(&watch->arena, 0);
	watch->record = record_find(name, len);
	if (watch->record && !table_decode(watch->record, &watch->arena, &watch->table))
		watch->record = NULL;
	if (!watch->record && name[len] == ':')
		cell_log(CELL_LOG_WARN, "cache", "not_caching",
			 "table=%.*s reason=\"this program does not declare it\"", (int)len,
			 name);
	return watch;
}

/* No tag has a NUL. */
static uint64_t watch_name(const char *table, size_t len)
{
	return memo_name_add(memo_name_add(MEMO_NAME_EMPTY, table, len), "", 1);
}

bool memo_watch(struct memo *memo, struct cell_call *call, const char *name,
		struct memo_names *names)
{
	const size_t len = strcspn(name, ":,");
	const uint64_t all = watch_name(name, len);
	struct memo_watch *watch = memo_watch_find(memo, all);

	if (!watch)
		watch = watch_new(memo, name, len);
	if (!watch)
		return false;
	watch->name = all;
	if (!watch->record)
		return name[len] != ':';
	names->items[names->n++] = all;
	return memo_feed_need(memo, &watch->feed, call, watch_run, watch);
}

bool memo_watch_named(struct memo *memo, struct cell_call *call, uint64_t name)
{
	for (const struct cell_linked *const *at = __start_cell_linked;
	     at != __stop_cell_linked; at++) {
		const struct cell_provision *record = table_record(*at);
		const char *table = record ? record->name + strlen(RECORD_PREFIX) : NULL;

		if (table && watch_name(table, strlen(table)) == name)
			return memo_watch(memo, call, table, &(struct memo_names){ 0 });
	}
	return true;
}

struct memo_watch *memo_watch_find(const struct memo *memo, uint64_t name)
{
	for (struct memo_watch *watch = memo->watches; watch; watch = watch->next)
		if (watch->name == name)
			return watch;
	return NULL;
}

void memo_watches_stop(struct memo *memo)
{
	for (struct memo_watch *watch = memo->watches; watch; watch = watch->next) {
		watch->feed.is_open = false;
		if (watch->feed.task)
			cell_task_cancel(watch->feed.task);
	}
}

void memo_watches_free(struct memo *memo)
{
	while (memo->watches) {
		struct memo_watch *watch = memo->watches;

		memo->watches = watch->next;
		cell_arena_deinit(&watch->arena);
		free(watch);
	}
}
