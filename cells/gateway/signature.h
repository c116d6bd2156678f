/* Signatures of the node's key for other programs, such as `cell deploy`. */
#pragma once

#include "gateway.h"

#include "gateway.cell.h"

/* Gateway.Sign and Gateway.Verify. The results live in CALL. */
int signature_make(struct cell_call *call, const struct gateway *gateway,
		   const struct gateway_signed *in, struct gateway_signed *ret_signed);
int signature_check(struct cell_call *call, const struct gateway *gateway,
		    const struct gateway_signed *in, const char **ret_node);
