/* Facts for `cell health`: reads that convert, and the tables that have rows on an outside
 * server. `cell deploy` finds those by this. */
#include "inside.h"

#include <cell/internal/checks.h>
#include <cell/internal/table/column_note.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/nested.h>
#include <ops_running.cell.h>

static bool has_plain_text(const struct cell_nested *shape)
{
	for (const struct cell_nested *it = shape; shape && it < nested_next(shape); it++)
		if (nested_is_plain_text(it))
			return true;
	return false;
}

static bool hides_null(const struct cell_nested *shape, const char *member)
{
	for (const struct cell_nested *it = shape; shape && it < nested_next(shape); it++)
		if (nested_hides_null(it) &&
		    strcmp(nested_path_of(shape, it).text, member) == 0)
			return true;
	return false;
}

/* A table that cannot be loaded may have been dropped. */
static bool still_converts(struct cell_call *call, struct driver *driver,
			   const struct column_note *note)
{
	const struct table_table_ref ref = { .store = note->store, .name = note->table };
	DRIVER_SESSION s = { .call = call, .driver = driver, .is_passive = true };
	DRIVER_VIEW *view = NULL;

	if (driver_open(&s) || driver_view_load(&s, &ref, &view))
		return false;
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		if (strcmp(view->columns[i].name, note->column) != 0)
			continue;
		if (note->kind == COLUMN_NOTE_BOUNDS)
			return view->columns[i].told->repeated;
		if (note->kind == COLUMN_NOTE_AS_TEXT)
			return has_plain_text(view->schema->columns[i].nested);
		if (note->kind == COLUMN_NOTE_AS_ZERO)
			return hides_null(view->schema->columns[i].nested, note->member);
		return float_is_in(&view->schema->columns[i]);
	}
	return false;
}

static const char *note_print(const struct column_note *note, struct cell_arena *arena)
{
	if (note->kind == COLUMN_NOTE_BOUNDS)
		return cell_arena_printf(
			arena,
			"an array in column '%s' of table %s/%s has another first index than 1, "
			"which a changed or copied list loses; see postgres-macros(7)",
			note->column, note->store, note->table);
	if (note->kind == COLUMN_NOTE_AS_TEXT)
		return cell_arena_printf(
			arena,
			"a text member has read another type in column '%s' of table %s/%s, "
			"which a copy stores as a string; see mongo-macros(7)",
			note->column, note->store, note->table);
	if (note->kind == COLUMN_NOTE_AS_ZERO)
		return cell_arena_printf(
			arena,
			"member '%s' of table %s/%s has read a null as zero, which a copy stores; "
			"see cell-external(7)",
			note->member, note->store, note->table);
	return cell_arena_printf(
		arena,
		"a float has rounded a number in column '%s' of table %s/%s; make it a double",
		note->column, note->store, note->table);
}

static int cautions_warn(struct cell_call *call, const struct driver *driver,
			 struct ops_comparison *out)
{
	const char *at = driver->external.cautions;
	int r = 0;

	while (!r && at && at < driver->external.cautions + driver->external.cautions_len) {
		const char *text = at + strlen(at) + 1;
		const struct ops_table_warning warning = {
			.store = cell_arena_strdup(cell_arena(call), at),
			.engine = driver->provider.cell,
			.text = cell_arena_strdup(cell_arena(call), text),
		};

		if (!warning.store || !warning.text)
			return no_memory(cell_error_slot(call), "a warning");
		r = cell_append(call, out->n_warnings, out->warnings, warning);
		at = text + strlen(text) + 1;
	}
	return r;
}

int driver_warn(struct cell_call *call, void *self, struct ops_comparison *out)
{
	struct driver *driver = self;
	int r = driver_misreads_warn(call, driver, out) ?: cautions_warn(call, driver, out);

	for (const struct column_note *it = column_notes(); !r && it; it = it->next) {
		struct ops_table_warning warning = { .store = it->store,
						     .engine = driver->provider.cell };

		if (!still_converts(call, driver, it))
			continue;
		warning.text = note_print(it, cell_arena(call));
		if (!warning.text)
			return no_memory(cell_error_slot(call), "table %s", it->table);
		r = cell_append(call, out->n_warnings, out->warnings, warning);
	}
	return r;
}

/* A table that cannot be read may have some. */
static bool may_have_rows(struct driver_session *s, const struct driver_record *record)
{
	DRIVER_VIEW *view = NULL;
	uint64_t n = 0;
	int r = driver_view_of(s->call, record, NULL, &view) ?: driver_bind(s, view);

	if (!r)
		r = driver_check_visible(s, view);
	if (!r)
		r = s->driver->ops->count(s,
					  &(struct driver_scan){ .view = view,
								 .key = view->schema->keys,
								 .limit = 1 },
					  &n);
	return r || n > 0;
}

static int on_report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct driver_filter filter = { .only_current = true };
	DRIVER_SESSION s = { .call = call, .driver = self };
	struct driver_record *records;
	struct ops_node_keys *keys;
	struct checks checks;
	size_t n;
	int r = checks_begin(&checks, call, out) ?: driver_open(&s) ?: driver_list(&s, &filter, &records, &n);

	if (r)
		return r;
	keys = cell_arena_calloc(cell_arena(call), 1, sizeof *keys);
	if (!keys)
		return no_memory(cell_error_slot(call), "a report");
	r = driver_keys_report(&s, records, n, keys);
	if (r)
		return r;
	out->keys = keys;
	out->holds_outboxes = true;
	for (size_t i = 0; i < n; i++) {
		const struct ops_resource table = {
			.check = "copies",
			.name = checks_text(&checks, "%s/%s", records[i].store,
					    records[i].name),
			.is_here = true,
		};

		if (may_have_rows(&s, &records[i]))
			checks_add_resource(&checks, table);
	}
	return checks.err;
}

int driver_checks_serve(struct driver *driver)
{
	static const struct ops_checks_handlers handlers = { .report = on_report };

	if (!table_engine_has(table_engine_of_namespace(driver->provider.ns),
			      ENGINE_SAME_ROWS))
		return 0;
	return cell_serve(driver->call, &ops_checks_service, &handlers, driver);
}
