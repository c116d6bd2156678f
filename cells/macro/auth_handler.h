/* auth::handler of cell-auth-handler(7). Its code calls cells/issue/client/handler.c. */
#pragma once

#include <cell/macro.h>

extern const struct cell_macro_argument auth_handler_arguments[];

int auth_handler_plan(struct cell_macro_work *work, const struct macro_attribute *mine);
int auth_handler_expand(struct cell_macro_work *work, const struct macro_attribute *mine);
