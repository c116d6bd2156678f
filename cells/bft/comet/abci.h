/* The answers to CometBFT's requests. */
#pragma once

#include "../state.h"

#include <bft_abci.cell.h>

/* Encode the response in CALL's memory. Never waits. After an error, CometBFT must restart.
 */
int abci_answer(struct bft *bft, struct cell_call *call, const struct abci_request *request,
		struct cell_bytes *ret_response);
