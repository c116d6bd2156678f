/* Looks for stored times in another unit, when a declaration first gives them a meaning. */
#include "inside.h"

#include <cell/internal/array.h>

/* A warning is not worth a pass over a large table. */
#define SAMPLE_ROWS 1000

int driver_scan_times(const struct driver_env *env, struct driver_scan *scan,
		      struct time_range range)
{
	const uint16_t column = scan->key->columns[0];
	struct value *from, *to;
	int r = driver_row_new(env, scan->view, &from)
			?: driver_row_new(env, scan->view, &to);

	if (r)
		return r;
	from[column] = (struct value){ .kind = VALUE_INT, .integer = range.first };
	to[column] = (struct value){ .kind = VALUE_INT, .integer = range.last };
	scan->from = from;
	scan->to = to;
	scan->n_from = scan->n_to = 1;
	return 0;
}

int driver_has_times(struct driver_session *s, const struct driver_view *view,
		     struct time_range range, bool *ret)
{
	const struct driver_env env = driver_env_of(s->call, s->driver);
	struct driver_scan scan = {
		.view = view,
		.key = &view->schema->keys[view->schema->expires],
		.limit = 1,
		/* Each range is all in the past, or all in the future. */
		.only_expired = s->driver->ops->has_filters && range.last <= UNIT_COARSE.last,
	};
	uint64_t n = 0;
	int r = 0;

	if (!view->columns[expiry_column(view->schema)].is_date)
		r = driver_scan_times(&env, &scan, range)
			    ?: s->driver->ops->count(s, &scan, &n);
	*ret = n > 0;
	return r;
}

struct sample {
	struct driver_sink sink;
	size_t column;
	struct time_range range;
};

static int sample_take(struct driver_sink *sink, const struct driver_row *rows, size_t n)
{
	const struct sample *sample = cell_container_of(sink, struct sample, sink);

	for (size_t i = 0; i < n; i++)
		if (time_range_has(sample->range, &rows[i].values[sample->column]))
			return DRIVER_ENOUGH;
	return 0;
}

/* Whether one of the first rows has a number of RANGE in COLUMN. */
static int sample_has(struct driver_session *s, const struct driver_view *view, size_t column,
		      struct time_range range, bool *ret)
{
	const struct driver_scan scan = { .view = view,
					  .key = view->schema->keys,
					  .limit = SAMPLE_ROWS };
	struct sample sample = { .sink.take = sample_take, .column = column, .range = range };
	int r = 0;

	if (!view->columns[column].is_date)
		r = s->driver->ops->scan(s, &scan, &sample.sink);
	*ret = r == DRIVER_ENOUGH;
	/* A row that does not fit ends the sample. A read of it will say why. */
	return *ret || r == CELL_FAILED_PRECONDITION ? 0 : r;
}

/* The index that COLUMN had before, or -1. */
static int column_before(const struct driver_provision *p, size_t column)
{
	if (!p->before)
		return -1;
	return schema_column_by_number(p->before, p->after->columns[column].told->number);
}

static bool is_new_time(const struct driver_provision *p, size_t column)
{
	const struct table_column *declared = p->after->columns[column].told;
	const int before = column_before(p, column);

	if (declared->type != TABLE_COLUMN_TYPE_TIME || declared->repeated ||
	    declared->encrypted)
		return false;
	return before < 0 || p->before->columns[before].told->type != TABLE_COLUMN_TYPE_TIME;
}

static int expiry_refuse_unit(struct driver_provision *p, const struct driver_view *view,
			      size_t column, struct time_range range)
{
	struct cell_error error;
	bool has;
	int r;

	/* In a dry pass, the column has no index yet. */
	if (p->is_dry)
		r = sample_has(p->session, view, column, range, &has);
	else
		r = driver_has_times(p->session, view, range, &has);
	if (r || !has)
		return r;
	(void)unit_fail(&error, view, range);
	return driver_provision_refuse(p, view->columns[column].told->name, "expires", "%s",
				       error.text);
}

static int expiry_check(struct driver_provision *p, const struct driver_view *view,
			size_t column)
{
	const struct time_range small = { .first = 1,
					  .last = UNIT_COARSE.first,
					  .unit = "days or durations" };
	int r = expiry_refuse_unit(p, view, column, UNIT_COARSE)
			?: expiry_refuse_unit(p, view, column, UNIT_FINE);

	if (r || !p->is_adopted)
		return r;
	r = expiry_refuse_unit(p, view, column, small);
	if (r || !driver_provision_is_compiling(p))
		return r;
	p->expiry_waits = true;
	return driver_provision_changed(
		p,
		cell_macro_printf(
			p->work,
			"expired rows of %s will be deleted once the program runs; `cell build` with the standard Makefile runs it now",
			view->name));
}

static int time_warn_unit(struct driver_provision *p, const struct driver_view *view,
			  size_t column, struct time_range range)
{
	const char *text;
	bool has;
	int r = sample_has(p->session, view, column, range, &has);

	if (r || !has)
		return r;
	text = cell_macro_printf(
		p->work,
		"'%s' of %s/%s has times that look like %s, but a cell_time counts "
		"microseconds: declare it as int64_t",
		view->columns[column].name, view->store, view->name, range.unit);
	if (!text)
		return no_memory(cell_error_slot(p->call), "a message");
	return cell_append(p->call, p->n_warnings, p->warnings, text);
}

static int time_check(struct driver_provision *p, const struct driver_view *view,
		      size_t column)
{
	struct time_range coarse = UNIT_COARSE;

	/* A birthday may well be in the 1970s. So suspect only their first seven weeks. */
	coarse.last = UNIT_2100_S * 1000;
	return time_warn_unit(p, view, column, coarse)
		       ?: time_warn_unit(p, view, column, UNIT_FINE);
}

int driver_provision_times(struct driver_provision *p)
{
	const struct driver_record record = { .body = p->body, .is_adopted = p->is_adopted };
	DRIVER_VIEW *view = NULL;
	int r = 0;

	if (!p->after->expires)
		p->expiry_waits = false;
	/* A new table has no rows. A dry pass cannot find a table by its new name. */
	if ((!p->before && !p->is_adopted) || (p->is_dry && p->former_name))
		return 0;
	for (size_t i = 0; !r && i < p->after->n_columns; i++) {
		const bool expires = (int)i == expiry_column(p->after) &&
				     expiry_is_new(p->before, p->after);

		if (!expires && !(p->is_adopted && is_new_time(p, i)))
			continue;
		if (!view)
			r = driver_view_of(p->call, &record, NULL, &view)
				    ?: driver_bind(p->session, view);
		if (!r)
			r = expires ? expiry_check(p, view, i) : time_check(p, view, i);
	}
	return r;
}

/* A program that starts shows no warnings, so the log has them too. */
void driver_provision_warn(const struct driver_provision *p)
{
	const struct macro_attribute at = { .id = p->declared->attribute,
					    .ns = p->declared->ns };

	for (size_t i = 0; i < p->n_warnings; i++) {
		cell_macro_warn(p->work, &at, "%s", p->warnings[i]);
		cell_log(CELL_LOG_WARN, "provision", "time_unit", "reason=\"%s\"",
			 p->warnings[i]);
	}
}
