/* Mesh.Sign and Mesh.Verify. SELF is the struct federation. */
#pragma once

#include "mesh.cell.h"

int federation_sign(struct cell_call *call, void *self, const struct mesh_signed *in,
		    struct mesh_signed *out);
int federation_verify(struct cell_call *call, void *self, const struct mesh_signed *in,
		      struct mesh_signer *out);
