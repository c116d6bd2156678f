/*
 * The methods of proto/gateway.proto that concern NAT traversal. The caller checks rights.
 */
#pragma once

#include "../gateway.h"
#include "gateway.cell.h"

/* OUT lives in the arena of CALL. */
int nat_rpc_status(struct cell_call *call, struct gateway *gateway,
		   struct gateway_nat_status *out);

/* These change the settings and follow them. They do not store them. */
int nat_rpc_set_options(struct cell_call *call, struct gateway *gateway,
			const struct gateway_nat_options *in);
int nat_rpc_add_rendezvous(struct cell_call *call, struct gateway *gateway,
			   const struct gateway_rendezvous_request *in);
int nat_rpc_remove_rendezvous(struct cell_call *call, struct gateway *gateway,
			      const struct gateway_rendezvous_request *in);

/* Wait until each rendezvous has given its first answer, but a second at most. */
int nat_rpc_await_answers(struct cell_call *call, const struct gateway *gateway);
