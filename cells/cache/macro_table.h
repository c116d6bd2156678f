/* cache::table. These are the functions of a macro of cell/kit.h. */
#pragma once

#include <cell/kit.h>
#include <reader.cell.h>

int table_check(struct cell_macro_work *work, const struct macro_attribute *mine, void *,
		struct cell_wrapper *);
int table_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const void *);
int table_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *);

/* In an expansion: what the database says of the struct. 0, or negative after a refusal. */
int table_facts(struct cell_macro_work *work, const struct macro_attribute *mine,
		struct reader_facts *ret_facts);
