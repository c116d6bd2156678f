#include "table_exec_trigger.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <string.h>

#define REFUSAL "a BEFORE INSERT trigger of %s %s: "
#define ADVICE  "get the row in a transaction, and then insert or update it"

static int refuse(struct cell_call *call, const struct cell_table *table,
		  const struct known_traits *traits, const char *why)
{
	/* Only an engine with holds has queries that write. */
	if (!traits->holds)
		return call_refuse(call, CELL_FAILED_PRECONDITION, REFUSAL ADVICE,
				   table->name, why);
	return call_refuse(call, CELL_FAILED_PRECONDITION,
			   REFUSAL "use %s::query, or " ADVICE, table->name, why,
			   table->ref->cell);
}

int exec_trigger_check_conflict(struct cell_call *call, const struct cell_table *table,
				const struct known_traits *traits)
{
	if (!traits->acts_on_inserts)
		return 0;
	return refuse(call, table, traits, "may write, but an exec skips it on a conflict");
}

int exec_trigger_refuse_key(struct cell_call *call, const struct cell_table *table,
			    const struct known_traits *traits)
{
	return refuse(call, table, traits, "changes a key that ON CONFLICT compares");
}

static bool fires_alike(const struct known_traits *traits, const struct exec_counts *counts)
{
	const uint32_t on_update =
		traits->statement_triggers & 1u << TABLE_WRITE_KIND_INCREMENT;
	const uint32_t on_kind = traits->statement_triggers & 1u << counts->kind;

	if (!counts->upserts)
		return !on_kind || counts->n_rows;
	if (!on_kind && !on_update)
		return true;
	/* An upsert fires the triggers of both kinds, around all its rows. */
	if (counts->n_rows != 1)
		return false;
	if (counts->n_updated)
		return !on_kind && !traits->sees_inserts;
	return !on_update;
}

int exec_trigger_check_statement(struct cell_call *call, const struct cell_table *table,
				 const struct known_traits *traits,
				 const struct exec_counts *counts)
{
	if (fires_alike(traits, counts))
		return 0;
	return call_refuse(
		call, CELL_FAILED_PRECONDITION,
		"an exec %s would not fire the statement triggers of %s as plain SQL "
		"does: run it with %s::query, outside of a transaction",
		counts->n_rows ? "with DO UPDATE" : "that writes no row", table->name,
		table->ref->cell);
}

/* The user's rows come before the place that is meant, and may have these words too. */
static const char *last_find(const char *text, const char *words)
{
	const char *last = NULL;

	for (const char *at = text; (at = strstr(at, words)); at++)
		last = at;
	return last;
}

/* Put TEXT up to END. No value of DO UPDATE is computed: its WHERE may guard a division. */
static void values_disable(struct strbuf *out, const char *text, const char *end)
{
	static const char head[] = ", CASE WHEN ", tail[] = " IS NOT NULL THEN (";
	const char *list = strstr(text, "SELECT excluded.\"");
	const char *first = list ? strstr(list, head) : NULL;
	const char *last = first ? strstr(first, tail) : NULL;

	for (const char *at = last ? first : NULL; at && at < end;
	     at = strstr(at + 1, head)) {
		if (strncmp(at, first, (size_t)(last - first) + strlen(tail)) != 0)
			continue;
		strbuf_put(out, "%.*s%s1 = 0 AND ", (int)(at - text), text, head);
		text = at + strlen(head);
	}
	strbuf_put(out, "%.*s", (int)(end - text), text);
}

/* The condition ends the text: see do_nothing_put() and do_update_put() in exec_select.c. */
int exec_trigger_skipped_text(struct cell_call *call, const char *text, bool upserts,
			      const char **ret)
{
	const char *at = last_find(text, upserts ? " AS excluded LEFT JOIN "
						 : " AS excluded WHERE NOT EXISTS (");
	struct strbuf out = strbuf_new(cell_arena(call));

	*ret = NULL;
	if (at)
		at = strstr(at, upserts ? " WHERE 1 = 1 AND " : " WHERE ");
	if (!at)
		return 0;
	at += strlen(" WHERE ");
	values_disable(&out, text, at);
	strbuf_put(&out, "(%s) IS NOT TRUE", at);
	*ret = strbuf_text(&out);
	return *ret ? 0 : no_memory(cell_error_slot(call), "a statement");
}
