/* One recorded call as JSON, and back. test-macros(7) has the format. Pure. */
#pragma once

#include <cell/hook.h>
#include <jansson.h>

/* A new entry with OUTGOING's cell, method, key and request. NULL: the error is in CALL. */
json_t *cell_test_entry_new(struct cell_call *call, const struct cell_outgoing *outgoing);

/* Add how OUTGOING has ended: with ERR and the error of CALL, which stays. 0, or why not. */
int cell_test_entry_end(json_t *entry, struct cell_call *call,
			const struct cell_outgoing *outgoing, int err,
			struct cell_error *why);

/*
 * End OUTGOING as ENTRY says, which may hold any JSON. Returns the recorded status, with its
 * text in CALL. *RET_IS_BROKEN: the error is instead that ENTRY makes no sense.
 */
int cell_test_entry_play(const json_t *entry, struct cell_call *call,
			 struct cell_outgoing *outgoing, bool *ret_is_broken);
