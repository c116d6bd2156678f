/* The argument `orders` of a query. Each order makes a statement of its own. */
#pragma once

#include <cell/internal/table/signature.h>

/* Check the argument, and take the enum that picks an order off the statement's parameters.
 */
int signature_orders_read(struct signature *q);
/* Step `order` to the next one, or to the first if it is NULL. False after the last. */
bool signature_order_next(struct signature *q);
/* The statement with the current order, if it has any. NULL without memory. */
const char *signature_order_text(struct signature *q);
