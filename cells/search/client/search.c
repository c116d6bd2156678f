#include "search.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/memoized.h>
#include <cell/row.h>
#include <cell/sealed.h>
#include <search.cell.h>
#include <stdio.h>
#include <string.h>

/* The cell refuses a longer text, so more need not travel. */
#define TEXT_MAX 4096

static int no_room(struct cell_call *call)
{
	return cell_refuse(call, -ENOMEM, "no memory for a search");
}

/* The program has the declaration among those that it provisions. */
static void declaration_find(const struct cell_table *table, struct search_request *in)
{
	char name[160];

	(void)snprintf(name, sizeof name, "index %s/%s", table->store, table->name);
	for (const struct cell_linked *const *at = table->ref->linked;
	     at != table->ref->linked_end; at++) {
		const struct cell_provision *record = (const struct cell_provision *)*at;

		if ((*at)->kind == CELL_LINKED_PROVISION &&
		    strcmp(record->ns, "search") == 0 && strcmp(record->name, name) == 0) {
			in->declaration = record->body;
			in->n_declaration = record->body_len;
		}
	}
}

static int filters_add(struct cell_call *call, const struct cell_search_options *options,
		       struct search_request *in)
{
	for (size_t i = 0; i < options->n_filters; i++) {
		const struct cell_search_filter *from = &options->filters[i];
		const char *value = from->text
					    ?: cell_arena_printf(cell_arena(call), "%" PRId64,
								 from->number);

		if (value && !cell_text_is_valid((const uint8_t *)value, strlen(value)))
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "the value of filter %zu is not UTF-8", i);
		if (!value || cell_append(call, in->n_filters, in->filters,
					  (struct search_filter){
						  from->member, (enum search_test)from->test,
						  value }) < 0)
			return no_room(call);
	}
	return 0;
}

static int hit_take(struct cell_call *call, const struct cell_table *table,
		    const struct search_hit *from, struct cell_search *to)
{
	struct cell_search_hit hit = { .score = from->score };
	void *row = cell_arena_alloc(cell_arena(call), table->row_size);
	int r = row ? cell_table_decode(call, table, from->row, from->n_row, row)
		    : no_room(call);

	if (r == 0)
		r = cell_sealed_open(call, table, row);
	hit.row = row;
	for (size_t i = 0; r == 0 && i < from->n_marks; i++) {
		const struct search_mark *mark = &from->marks[i];

		r = cell_append(call, hit.n_marks, hit.marks,
				(struct cell_search_mark){ mark->member, mark->item,
							   mark->start, mark->end });
	}
	return r ?: cell_append(call, to->n_hits, to->hits, hit);
}

static int ask(struct cell_call *call, const struct cell_table *table,
	       const struct search_request *in, struct search_found *ret)
{
	int r = search_find(cell_to_default(call), in, ret);

	if (r != CELL_FAILED_PRECONDITION)
		return r;
	/* The database may not know the table yet. Any use of it declares it. */
	return cell_table_count(call, table, &(uint64_t){ 0 })
		       ?: search_find(cell_to_default(call), in, ret);
}

/* A change invalidates a memoized result before the index has that change. */
static int ask_fresh(struct cell_call *call, const struct cell_table *table,
		     const struct search_request *in, struct search_found *ret)
{
	struct search_request waiting = *in;
	int r;

	if (in->wait || !cell_call_value(call, CELL_MEMOIZED_LEADS))
		return ask(call, table, in, ret);
	waiting.wait = true;
	r = ask(call, table, &waiting, ret);
	if (r == 0 || cell_call_is_cancelled(call))
		return r;
	/* The index of a sharded table still answers at once. */
	if (cell_memoized_note_lag)
		cell_memoized_note_lag(call);
	(void)cell_refuse(call, 0, "%s", "");
	return ask(call, table, in, ret);
}

struct cell_search cell_search(struct cell_call *call, const struct cell_table *table,
			       const char *text, const struct cell_search_options *options)
{
	static const struct cell_search_options plain;
	const struct cell_search_options *how = options ?: &plain;
	struct search_request in = {
		.table = &(struct table_table_ref){ table->store, table->name,
						    table->version },
		.text = (const uint8_t *)text,
		.n_text = text ? strlen(text) : 0,
		.match = (enum search_match)how->match,
		.prefix = how->prefix,
		.no_typos = how->no_typos,
		.wait = how->wait,
		.limit = how->limit,
		.offset = how->offset,
		.n_facets = how->n_facets,
		.facets = how->facets,
		.n_sort = how->n_sort,
		.sort = how->sort,
		.browse = how->browse,
	};
	struct search_found out = { 0 };
	struct cell_search found = { 0 };
	int r = in.n_text <= TEXT_MAX ? 0
				      : cell_refuse(call, CELL_INVALID_ARGUMENT,
						    "the text's length is %zu, at most %d",
						    in.n_text, TEXT_MAX);

	declaration_find(table, &in);
	r = r ?: filters_add(call, how, &in) ?: ask_fresh(call, table, &in, &out);
	if (r == 0 && (in.n_sort || in.browse) && !out.knows_sort)
		r = cell_refuse(
			call, CELL_UNIMPLEMENTED,
			"the cell search is too old to sort or browse: upgrade its node");
	for (size_t i = 0; r == 0 && i < out.n_hits; i++)
		r = hit_take(call, table, &out.hits[i], &found);
	for (size_t i = 0; r == 0 && i < out.n_facets; i++)
		r = cell_append(call, found.n_facets, found.facets,
				(struct cell_search_facet){ out.facets[i].member,
							    out.facets[i].value,
							    out.facets[i].count });
	found.total = out.total;
	return r < 0 ? (struct cell_search){ .err = r } : found;
}

const struct cell_search_hit *cell_search_next(struct cell_search *found)
{
	return found->n_taken < found->n_hits ? &found->hits[found->n_taken++] : NULL;
}
