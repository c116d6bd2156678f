/* Counts, lists and drops whole tables, for struct rules_engine. */
#include "inside.h"

#include <cell/internal/table/rules.h>

/* An engine reads each row that it counts. */
#define COUNT_MAX 100000

static int rows_count(struct driver_session *s, const struct driver_view *view,
		      struct rules_count *ret)
{
	const struct driver_scan scan = { .view = view,
					  .key = view->schema->keys,
					  .limit = COUNT_MAX };
	int r = s->driver->ops->count(s, &scan, &ret->n_rows);

	ret->may_be_more = ret->n_rows == COUNT_MAX;
	return r;
}

int driver_table_count(struct cell_call *call, void *self, enum table_mode, const char *store,
		       const char *name, struct rules_count *ret)
{
	DRIVER_SESSION s = { .call = call, .driver = self, .is_passive = true };
	DRIVER_VIEW *view = NULL;
	struct driver_record record;
	bool may_hide;
	int r = driver_open(&s) ?: driver_current(&s, store, name, &record);

	*ret = (struct rules_count){ 0 };
	if (!r)
		r = driver_view_of(call, &record, NULL, &view);
	if (r)
		return r;
	ret->is_adopted = record.is_adopted;
	r = driver_bind(&s, view);
	/* Another tool has dropped or changed the table. */
	if (r == CELL_FAILED_PRECONDITION) {
		ret->may_be_more = true;
		return 0;
	}
	if (r)
		return r;
	r = driver_check_visible(&s, view);
	if (r && r != CELL_FAILED_PRECONDITION)
		return r;
	may_hide = r != 0;
	r = rows_count(&s, view, ret);
	if (r || !may_hide)
		return r;
	ret->may_be_more = true;
	/* Callers take a count of 0 for an empty table, so that must be certain. */
	return ret->n_rows ? 0 : driver_check_visible(&s, view);
}

int driver_table_list(struct cell_call *call, void *self, enum table_mode, const char *store,
		      const char *const **ret, size_t *ret_n)
{
	DRIVER_SESSION s = { .call = call, .driver = self, .is_passive = true };
	const struct driver_filter filter = { .store = store, .only_current = true };
	struct driver_record *records;
	size_t n = 0;
	int r = driver_open(&s) ?: driver_list(&s, &filter, &records, &n);

	*ret_n = 0;
	for (size_t i = 0; !r && i < n; i++)
		r = cell_append(call, *ret_n, *ret, records[i].name);
	return r;
}

/* An engine with has_references refuses by itself. */
static int referrers_check(struct driver_session *s, const struct driver_record *table)
{
	const struct driver_filter filter = { .store = table->store,
					      .word = table->name,
					      .only_current = true };
	struct driver_record *others = NULL;
	size_t n = 0;
	int r = s->driver->ops->has_references ? 0 : driver_list(s, &filter, &others, &n);

	for (size_t i = 0; i < n; i++) {
		const struct table_table *other = others[i].table;

		for (size_t k = 0; k < other->n_references; k++)
			if (strcmp(other->references[k].table, table->name) == 0 &&
			    strcmp(other->name, table->name) != 0)
				return cell_refuse(s->call, CELL_FAILED_PRECONDITION,
						   "table '%s' refers to table '%s'",
						   other->name, table->name);
	}
	return r;
}

int driver_drop_check(struct driver_session *s, const struct driver_record *record)
{
	struct driver_record now;
	int r = driver_current(s, record->store, record->name, &now);

	if (r)
		return r;
	if (now.version != record->version)
		return cell_refuse(s->call, CELL_ABORTED, "table '%s' has changed meanwhile",
				   record->name);
	return referrers_check(s, record);
}

int driver_table_drop(struct cell_call *call, void *self, enum table_mode, const char *store,
		      const char *name, bool only_empty)
{
	DRIVER_SESSION s = { .call = call, .driver = self, .is_command = true };
	struct driver_record record;
	int r = driver_open(&s) ?: driver_current(&s, store, name, &record);

	if (r)
		return r;
	if (record.is_adopted)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"table %s was adopted, and Cell drops only what it has made",
			driver_place(call, s.driver, record.table));
	r = driver_deployed_check(&s, store);
	if (r)
		return r;
	r = s.driver->ops->provision->drop(&s, &record, only_empty);
	driver_forget(s.driver, NULL, NULL);
	driver_plans_forget(s.driver, store, name);
	return r;
}
