/* The parts of ml::model, for its row in the kit. See ml-model(7). */
#pragma once

#include <cell/kit.h>

extern const struct cell_kit_argument model_arguments[];

int model_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		void *arguments, struct cell_wrapper *wrapper);
int model_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
	       const void *arguments);
int model_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments);
