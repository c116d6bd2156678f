/* cache::borrow. These are the functions of a macro of cell/kit.h. */
#pragma once

#include <cell/kit.h>

int borrow_check(struct cell_macro_work *work, const struct macro_attribute *mine, void *,
		 struct cell_wrapper *);
int borrow_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *);
int borrow_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *);
