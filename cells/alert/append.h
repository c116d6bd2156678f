/* Lists of messages that grow in an arena. Pure. */
#pragma once

#include <cell/internal/array.h>
#include <errno.h>

/* As array_push(), also for constant ITEMS. False without memory. */
#define APPEND(arena, n, items, item)                                                        \
	({                                                                                   \
		const __typeof__(*(items)) *item_ = &(item);                                 \
		void *slot_ = array_push_((arena), (void *)&(items), &(n), sizeof *item_);   \
                                                                                             \
		if (slot_)                                                                   \
			memcpy(slot_, item_, sizeof *item_);                                 \
		slot_ != NULL;                                                               \
	})
