/* What the users of proto/ops_inventory.proto share. */
#pragma once

#include <cell/internal/erase.h>
#include <ops_inventory.cell.h>

/* The name in ITEM if that is of KIND: "orders" for "topic orders" and "topic". Else NULL. */
static inline const char *item_name(const char *item, const char *kind)
{
	const char *rest = text_after(item, kind);

	return rest && *rest == ' ' ? rest + 1 : NULL;
}

/* For a handler of Inventory. Returns 0, or an error in CALL. Waits. */
static inline int inventory_check(struct cell_call *call)
{
	return erasure_check(call);
}
