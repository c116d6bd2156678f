/* Reports the tables that have rows on an outside server. `cell deploy` finds them by this.
 */
#include "inside.h"

#include <cell/internal/checks.h>
#include <cell/internal/table/engine.h>

/* A table that cannot be read may have some. */
static bool may_have_rows(struct driver_session *s, const struct driver_record *record)
{
	DRIVER_VIEW *view = NULL;
	uint64_t n = 0;
	int r = driver_view_of(s->call, record, NULL, &view) ?: driver_bind(s, view);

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
	struct checks checks;
	size_t n;
	int r = checks_begin(&checks, call, out) ?: driver_open(&s) ?: driver_list(&s, &filter, &records, &n);

	if (r)
		return r;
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
