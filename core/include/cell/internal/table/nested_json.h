/*
 * The members that a shape describes, as JSON and back. Pure. libcell links no JSON library,
 * and with a shape there is no need for a tree of values.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/nested.h>
#include <string.h>

/* Structs within structs. */
#define NESTED_DEPTH_MAX 16
/* The structs of one value. A short text such as [{},{}] can stand for large ones. */
#define NESTED_MEMORY_MAX ((size_t)64 << 20)

/* The entry behind MEMBER and all that it contains. */
static inline const struct cell_nested *nested_next(const struct cell_nested *member)
{
	return member + 1 + member->n_below;
}

/* Whether TYPE is a tagged union. Its JSON is an object with at most one member. */
static inline bool nested_is_oneof(const struct cell_nested *type)
{
	return type->n_below && type[1].form == CELL_NESTED_ALTERNATIVE;
}

/* Whether MEMBER reads a null as zero or empty. */
static inline bool nested_hides_null(const struct cell_nested *member)
{
	return member->form == CELL_NESTED_ONE || member->form == CELL_NESTED_ARRAY ||
	       member->form == CELL_NESTED_LIST || member->form == CELL_NESTED_MAP;
}

/* The member or enumerator of TYPE that has or had NAME; or NULL. */
static inline const struct cell_nested *nested_find(const struct cell_nested *type,
						    const char *name)
{
	for (const struct cell_nested *m = type + 1; m < nested_next(type);
	     m = nested_next(m))
		if (strcmp(m->name, name) == 0 || (m->former && strcmp(m->former, name) == 0))
			return m;
	return NULL;
}

/*
 * Write the member SHAPE of the struct PARENT to OUT, and return the length. Without OUT it
 * returns an upper bound. That is too large for a message if there is a nested_hidden_list().
 */
size_t nested_write(const struct cell_nested *shape, const void *parent, uint8_t *out);
/* A list in that member which has items, while its `has_x` is false; or NULL. */
const struct cell_nested *nested_hidden_list(const struct cell_nested *shape,
					     const void *parent);

enum nested_unknown {
	NESTED_SKIP,   /* members that the shape lacks are left out */
	NESTED_REFUSE, /* unless they are zero or empty, they are an error */
	/*
	 * As NESTED_SKIP. But a number or a bool in quotes is CELL_FAILED_PRECONDITION,
	 * unless nested_write() writes it so.
	 */
	NESTED_SKIP_TYPED,
	/* As NESTED_SKIP. But a number in quotes must keep its text: "00100" is an error. */
	NESTED_SKIP_EXACT,
};

struct nested_path {
	char text[160];
};

/* "items.price" for MEMBER of SHAPE. A long one is cut. */
struct nested_path nested_path_of(const struct cell_nested *shape,
				  const struct cell_nested *member);

/* MEMBER of SHAPE has read a null as zero or empty. */
typedef void nested_hidden_fn(const struct cell_nested *shape,
			      const struct cell_nested *member);

/*
 * Fill the member SHAPE of PARENT, which is zeroed, from JSON. Missing members and null are
 * zero, and maps are sorted by their keys. All that it points to is in ARENA. Returns 0,
 * -ENOMEM, or CELL_INVALID_ARGUMENT: "items.price: expected a whole number". No error shows a
 * value. ON_HIDDEN may be NULL.
 */
int nested_read(const struct cell_nested *shape, void *parent, const uint8_t *json,
		size_t len, enum nested_unknown unknown, nested_hidden_fn *on_hidden,
		struct cell_arena *arena, struct cell_error *err);

/* Make the texts of that member "" instead of NULL. */
void nested_clear(const struct cell_nested *shape, void *parent);
