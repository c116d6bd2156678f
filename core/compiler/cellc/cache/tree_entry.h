/*
 * Encodes libclang's result for the tree cache. Offsets are stored as those of the outline, so
 * an entry fits every text with the same outline. Pure.
 */
#pragma once

#include "../source/outline.h"
#include "entry.h"

/* Append TREE to OUT. Returns false if one of its offsets has no place in OUTLINE. */
bool tree_entry_put(struct strbuf *out, const struct clang_tree *tree,
		    const struct outline *outline);

/* Read the rest of IN. The tree lives in its arena and its bytes. False if it is damaged. */
bool tree_entry_take(struct entry_input *in, const struct outline *outline,
		     struct clang_tree *ret);
