/*
 * Planned against expanded, for the provider itself and for the macro cell, which believes
 * nobody. Pure.
 */
#pragma once

#include <cell/error.h>
#include <macro.cell.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * A wrapper's rank is an entry of PlannedWrap.after: "rank 100". No namespace has such a
 * name. So a macro cell that knows no ranks asks for an order, and never picks a wrong one.
 */
#define MACRO_RANK "rank "

/*
 * Whether CODE adds what PLAN says and nothing else, both of one provider for REQUEST: names
 * that its text declares are planned or start with cell_ or CELL_, each planned field, wrapper,
 * body and fact is there, states that it depends on were to be read.
 *
 * Returns 0, or CELL_INTERNAL naming macro and symbol.
 */
int cell_macro_check(const struct macro_plan_request *request, const struct macro_plan *plan,
		     const struct macro_generated_code *code, struct cell_error *err);

/*
 * Whether PIECE, of whichever provider, declares what PLAN (which may be of all providers
 * together) names for REQUEST, and no other name. Returns 0, or CELL_INTERNAL: "MACRO: line …".
 */
int cell_macro_check_names(const struct macro_plan_request *request, const struct macro_plan *plan,
			   const struct macro_piece *piece, struct cell_error *err);

/* 0 if the wrapper of MINE can have a variable NAME; else it refuses MINE. */
struct cell_macro_work;
int macro_need_name(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const char *name);

/* The field that member I of TYPE is part of: "x" of has_x and n_x, else the member's name.
 */
const char *macro_field_name(const struct macro_type *type, size_t i);
/* 0, unless MINE stands at a has_x or an n_x; then it refuses MINE. */
int macro_need_field(struct cell_macro_work *work, const struct macro_attribute *mine);
/* Whether MEMBER has cell::secret. */
bool macro_is_secret(const struct macro_member *member);

/* "order_line" as the name of a message or method: "OrderLine". NULL without memory. */
const char *macro_camel(struct cell_macro_work *work, const char *name);

/*
 * Among the features that are off: cellc --locked wants the text of the releases before
 * marks. Only macros of those releases look at it.
 */
#define MACRO_MARKS "cellc:marks"
bool macro_is_without_marks(const struct cell_macro_work *work);

/* The same for later changes of generated text. cellc turns them off one by one, newest
 * first. */
#define MACRO_ABSENT_BYTES "cellc:absent-bytes"
#define MACRO_QUIET_KEYS   "cellc:quiet-keys"
bool macro_is_without(const struct cell_macro_work *work, const char *change);

/* The namespace of the guards. Its attributes stay when its feature is off. */
#define MACRO_GUARDS "auth"

/* Whether the macros of NS open handlers to the web. */
static inline bool macro_makes_routes(const char *ns)
{
	return strcmp(ns, "http") == 0 || strcmp(ns, "graphql") == 0;
}

/* Whether NS::NAME is a guard. */
static inline bool macro_is_guard(const char *ns, const char *name)
{
	return strcmp(ns, MACRO_GUARDS) == 0 && strcmp(name, "role") != 0 &&
	       strcmp(name, "handler") != 0;
}

/* Whether the macros of READER see that NS::NAME stands at file scope. */
static inline bool macro_sees_access(const char *reader, const char *ns, const char *name)
{
	if (strcmp(ns, "http") == 0 && strcmp(name, "rpc") == 0)
		return strcmp(reader, "graphql") == 0;
	return macro_makes_routes(reader) && macro_is_guard(ns, name);
}

#ifdef __cplusplus
}
#endif
