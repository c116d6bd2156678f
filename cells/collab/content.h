/* The content of a document: in its worker, and in its log. Only its task calls these. */
#pragma once

#include "document.h"

/* Start its worker, unless it has one. CELL_DATA_LOSS if it is damaged, and CELL_NOT_FOUND
 * if its subject is forgotten. */
int content_load(struct document *document, struct cell_call *call);
void content_unload(struct document *document);

/*
 * Do WORK on the loaded document, and store its changes with EDIT_ID, which may be NULL.
 * *ret_result is in CALL. If a failure has changed the worker's copy, that is unloaded.
 * CELL_ABORTED: the worker has died. CELL_OUT_OF_RANGE: the document would be too large.
 */
int content_run(struct document *document, struct cell_call *call,
		const struct collab_work *work, const uint8_t *edit_id,
		struct collab_result *ret_result);

/* Whether the loaded document has stored this edit. */
bool content_has_edit(const struct document *document, const uint8_t *edit_id);
