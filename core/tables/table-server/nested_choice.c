/* The alternatives and enumerators of a nested column that another version cannot read. */
#include <cell/internal/table/nested.h>

#include <cell/cell.h>

static bool is_choice(const struct cell_nested *entry)
{
	return entry->form == CELL_NESTED_ALTERNATIVE || entry->form == CELL_NESTED_LABEL;
}

struct comparison {
	const struct cell_nested *shape;
	const struct value *value; /* or NULL */
};

/* The value has CHOICE if it cannot be read while CHOICE has no name. */
static bool is_used(const struct comparison *it, struct cell_nested *choice)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct cell_nested was = *choice;
	struct value copy = *it->value;
	int r;

	choice->name = "";
	choice->former = NULL;
	r = nested_finish(it->shape, &copy, NESTED_SKIP, &scratch, NULL);
	*choice = was;
	return r < 0;
}

/* A reader skips a plain member that it lacks, with all choices in it. */
static const char *lost_find(const struct comparison *it, struct cell_nested *a,
			     const struct cell_nested *b)
{
	for (struct cell_nested *m = a + 1; m < nested_next(a); m += 1 + m->n_below) {
		const struct cell_nested *other = nested_find(b, m->name);
		const char *inner = other ? lost_find(it, m, other) : NULL;

		if (inner)
			return inner;
		if (!other && is_choice(m) && (!it->value || is_used(it, m)))
			return m->name;
	}
	return NULL;
}

const char *nested_lost_choice(const struct table_column *a, const struct table_column *b,
			       const struct value *value, struct cell_arena *arena)
{
	struct comparison it = { .value = value };
	const struct cell_nested *other;

	if (!column_is_nested(a) || !column_is_nested(b) ||
	    nested_shape(&it.shape, a, arena, NULL) < 0 ||
	    nested_shape(&other, b, arena, NULL) < 0)
		return NULL;
	/* An engine refuses a value that A cannot read, and says why. */
	if (value &&
	    (value->kind != VALUE_TEXT ||
	     nested_finish(it.shape,
			   &(struct value){ .bytes = value->bytes, .len = value->len },
			   NESTED_SKIP, arena, NULL) < 0))
		return NULL;
	return lost_find(&it, (struct cell_nested *)it.shape, other);
}
