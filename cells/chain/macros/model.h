/* A contract's ABI, checked. Pure. All memory is that of gen_run(). */
#pragma once

#include <cell/chain.h>
#include <jansson.h>

/* A parameter, a member of a tuple, or the item of an array or a list. */
struct model_type {
	struct cell_abi_type row; /* without the layout in C; its name is a member's */
	const char *canonical;    /* as in a signature: "(address,uint256)[]" */
	const char *label;        /* for names in C: "order_list" */
	uint64_t n_values;        /* in its struct, where a list counts as one */
	size_t n_parts;
	struct model_type *parts;
};

enum model_kind { MODEL_FUNCTION, MODEL_EVENT, MODEL_ERROR };

struct model_entry {
	struct model_entry *next;
	enum model_kind kind;
	const char *name;      /* "balanceOf" */
	const char *signature; /* "balanceOf(address)" */
	const char *identity;  /* the same; an event adds which inputs are indexed */
	unsigned n_topics;     /* of an event */
	bool is_view, is_payable, is_anonymous, is_overloaded;
	struct model_type inputs, outputs;
};

/* Read the array ABI. Repeated entries are left out. Returns 0 or CELL_INVALID_ARGUMENT. */
int model_read(const json_t *abi, struct model_entry **ret_first, struct cell_error *err);

/* Read PARAMETERS, an array or NULL, as a tuple. Returns 0 or CELL_INVALID_ARGUMENT. */
int model_parameters_read(const json_t *parameters, struct model_type *tuple,
			  struct cell_error *err);

/* Whether TEXT, which may be NULL, is an identifier of Solidity. */
bool model_is_identifier(const char *text);
/* Such an identifier in lower case, with '_' between its words. */
const char *model_snake(const char *identifier);

/* The string KEY of OBJECT, or FALLBACK. */
static inline const char *model_text(const json_t *object, const char *key,
				     const char *fallback)
{
	return json_string_value(json_object_get(object, key)) ?: fallback;
}
