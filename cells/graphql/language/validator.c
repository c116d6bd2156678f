#include "validator.h"

#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <errno.h>

void gql_past_limit(struct gql_validator *v, struct gql_location location, const char *what,
		    int limit)
{
	if (v->status)
		return;
	gql_invalid(v, location, "%s passes the limit of %d.", what, limit);
	v->status = CELL_RESOURCE_EXHAUSTED;
}

void gql_unknown(struct gql_validator *v, struct gql_location location, const char *owner,
		 const char *noun, const char *name, const struct gql_fields *fields)
{
	struct guess guess = { .word = name };

	for (size_t i = 0; i < fields->n; i++)
		guess_try(&guess, fields->items[i]->name);
	if (guess.best)
		gql_invalid(v, location, "\"%s\" has no %s \"%s\". Did you mean \"%s\"?",
			    owner, noun, name, guess.best);
	else
		gql_invalid(v, location, "\"%s\" has no %s \"%s\".", owner, noun, name);
}

void gql_names_add(struct gql_validator *v, struct gql_names *names, const char *name,
		   struct gql_location location, void *node)
{
	struct gql_name *item = array_push(&v->scratch, names->items, names->n);

	if (item)
		*item = (struct gql_name){ .name = name, .location = location, .node = node };
	else
		v->status = -ENOMEM;
}

static int compare_items(const void *left, const void *right)
{
	const struct gql_name *a = left, *b = right;
	int order = strcmp(a->name, b->name);

	if (order)
		return order;
	if (a->location.line != b->location.line)
		return (int)a->location.line - (int)b->location.line;
	return (int)a->location.column - (int)b->location.column;
}

void gql_names_sort(struct gql_names *names)
{
	if (names->n > 1)
		qsort(names->items, names->n, sizeof *names->items, compare_items);
}

struct gql_names gql_names_of_values(struct gql_validator *v, struct gql_value *values)
{
	struct gql_names names = { 0 };

	for (struct gql_value *value = values; value; value = value->next)
		gql_names_add(v, &names, value->name, value->name_location, value);
	gql_names_sort(&names);
	return names;
}

void gql_names_check_unique(struct gql_validator *v, const struct gql_names *names,
			    const char *noun)
{
	for (size_t i = 1; i < names->n; i++)
		if (strcmp(names->items[i - 1].name, names->items[i].name) == 0)
			gql_invalid(v, names->items[i].location,
				    "The %s \"%s\" appears twice.", noun,
				    names->items[i].name);
}

static int compare_name(const void *name, const void *item)
{
	return strcmp(name, ((const struct gql_name *)item)->name);
}

void *gql_names_find(const struct gql_names *names, const char *name)
{
	const struct gql_name *item;

	if (!names->n)
		return NULL;
	item = bsearch(name, names->items, names->n, sizeof *names->items, compare_name);
	return item ? item->node : NULL;
}
