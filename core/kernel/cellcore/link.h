/*
 * Open connections, and whose quota they use. Each counts until its server closes it. Pure.
 */
#pragma once

#include "kernel.h"

/* Add a link, and charge it to QUOTA even if that is full. NULL without memory. */
struct kernel_link *link_add(struct kernel *kernel, uint64_t id, struct kernel_asker *client,
			     struct kernel_instance *server, struct quota *quota, bool is_stream);

/* Whether INSTANCE may serve one more. */
bool link_has_room(const struct kernel_instance *instance);

/* NULL: it has ended. */
struct kernel_link *link_find(const struct kernel *kernel, uint64_t id);

/* ASKER has closed its side. False if it has no such connection. */
bool link_closed(struct kernel *kernel, struct kernel_asker *asker, uint64_t id);
/* The client has closed. The link stays charged until the server closes, too. */
void link_close_client(struct kernel_link *link);

/* It could not be made, or its server ended. */
void link_drop(struct kernel *kernel, struct kernel_link *link);
