#include "trip.h"

#include <cell/cell.h>
#include <string.h>

void trip_add(struct committing *c, struct trip *trip, enum step_kind kind, size_t index,
	      const char *text, const struct pg_value *values, size_t n)
{
	trip->steps[trip->n++] = (struct step){ .kind = kind, .index = index };
	pg_add(c->session, text, values, n);
}

/* A column, a table or a type that is not there: somebody else has changed them. */
static bool is_missing(const struct committing *c)
{
	return pg_fault_is(c->session, "42703") || pg_fault_is(c->session, "42P01") ||
	       pg_fault_is(c->session, "42704");
}

/* KEY names the row of TABLE. */
static int explain_row(struct committing *c, int r, const struct driver_view *table,
		       const char *key)
{
	const struct pg_fault *fault = pg_fault(c->session);

	/* The server's detail has values: of an index, or of the whole row. */
	for (size_t i = 0; i < table->now->schema->n_columns; i++)
		if (table->now->columns[i].told->secret)
			return cell_refuse(c->call, r, "%s with %s: %s", table->name, key,
					   pg_fault_is(c->session, "22")
						   ? "a value does not fit its column"
						   : fault->message);
	if (strcmp(fault->sqlstate, "23505") == 0 && strcmp(fault->table, table->name) == 0) {
		/* "Key (owner)=(Ada) already exists." */
		return cell_refuse(c->call, r, "%s with %s: %s", table->name, key,
				   *fault->detail ? fault->detail : fault->message);
	}
	return cell_refuse(c->call, r, "%s with %s: %s%s%s", table->name, key, fault->message,
			   *fault->detail ? ": " : "", fault->detail);
}

int trip_explain_rows(struct committing *c, int r, const struct driver_view *view)
{
	c->commit->is_stale |= is_missing(c);
	if (!*pg_fault(c->session)->sqlstate || r == CELL_ABORTED || r == CELL_UNAVAILABLE)
		return r;
	return explain_row(c, r, view, "several rows");
}

int trip_explain_end(struct committing *c, int r)
{
	c->commit->is_stale |= pg_fault_is(c->session, "22012"); /* add_nested_checks() */
	if (!c->end ||
	    (!pg_fault_is(c->session, "55000") && !pg_fault_is(c->session, "53200")))
		return r;
	return cell_refuse(
		c->call, r,
		"PostgreSQL prepares no %stransactions: set max_prepared_transactions to more "
		"than %s in its postgresql.conf, and restart it",
		pg_fault_is(c->session, "53200") ? "more " : "",
		pg_fault_is(c->session, "53200") ? "it is" : "0");
}

static int explain(struct committing *c, int r, const struct trip *trip)
{
	const struct pg_fault *fault = pg_fault(c->session);
	const struct step *step =
		fault->statement < trip->n ? &trip->steps[fault->statement] : &trip->steps[0];

	if (!*fault->sqlstate)
		return r;
	if (step->kind == STEP_READ && strcmp(fault->sqlstate, "22012") == 0)
		return trip_explain_read(c, step->index);
	c->commit->is_stale |= is_missing(c);
	if (step->kind == STEP_WRITE && r != CELL_ABORTED && r != CELL_UNAVAILABLE)
		return explain_row(c, r, c->commit->writes[step->index].view,
				   driver_write_print(c->commit,
						      &c->commit->writes[step->index]));
	return r;
}

int trip_run(struct committing *c, struct trip *trip, const struct pg_result *const **results)
{
	int r = pg_run(c->call, c->session, results);

	if (r)
		r = explain(c, r, trip);
	return r;
}
