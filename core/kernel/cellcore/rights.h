/* The rights that manifests and node.conf grant. Pure. */
#pragma once

#include "kernel.h"

/*
 * Whether REQUEST's asker may connect to the cell that it names. On success, sets
 * request->channels. Else request->err says what is missing, and where to add it.
 */
int rights_connect(struct kernel *kernel, struct kernel_request *request);

/*
 * Whether the cell NAME serves AS_CELL of another MESH ("mesh:acme"). AS_CELL NULL: any
 * caller there. A cell that plays a part for the node serves no other mesh, whatever its
 * manifest says.
 */
bool rights_exports(const struct kernel *kernel, const char *name, const char *mesh,
		    const char *as_cell);

/* May ASKER spawn and retire? The node's owner may, and cells that node.conf names. */
bool rights_spawn(const struct kernel *kernel, const struct kernel_asker *asker);

/* After rights_connect(): whether INSTANCE's own revision lets the client in, too. */
bool rights_admit(const struct kernel_instance *instance,
		  const struct kernel_request *request);
