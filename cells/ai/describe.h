/*
 * Describes a function's parameters as JSON, from which client/inputs.c makes values. Pure.
 *
 * Each type has `kind` and `size`. The parameters are laid out as one struct.
 *
 *	signed, unsigned, float   may have `min`, `max` and `one_of`
 *	bool, call
 *	zero       stays zero
 *	string     may have `length`, `characters`, `email` and `one_of`
 *	chars      the same in an array
 *	array      `n` times `item`
 *	pointer    to one `item`; may be `optional`
 *	count      the number of items of lists; may have `length`
 *	list       points to `item`s; `count` is the index of the member that counts them
 *	struct     has `members`, each with `name` and `offset`; parameters also have `type`
 *
 * `length` and `characters` have `min` and `max`. A pointer, string or list may be
 *`writable`.
 */
#pragma once

#include <cell/macro.h>
#include <jansson.h>

/*
 * The result is the caller's, or NULL without memory. If no value of some type can be made,
 * it has only `unsupported`, which names that type.
 */
json_t *describe_parameters(struct cell_macro_work *work);
