/* A program logs these warnings once. The call succeeds, but its result may surprise. */
#pragma once

#include <cell/nested.h>

/* The query TEXT stays outside the transaction around it. */
void table_warn_outside(const char *text);
/* The result NUMBER of the query TEXT was NULL, and is a list without `has_x`. */
void table_warn_null_list(const char *text, uint32_t number);
/* MEMBER of the nested column SHAPE was null, and has no `has_x`. */
void table_warn_null_member(const struct cell_nested *shape,
			    const struct cell_nested *member);
/* An INSERT gave NULL for the required COLUMN of TABLE, which got its default. */
void table_warn_null_default(const char *table, const char *column);
