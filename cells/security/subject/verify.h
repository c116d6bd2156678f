/* Whether the keys open the sealed values of this node. The value of a forgotten subject
 * passes. These wait. */
#pragma once

#include "../keys/keys.h"

#include "security.cell.h"

#include <cell/cell.h>

/* Check all tables, and that no key is missing. REPORT has the faults as `unfinished`. */
int verify_node(struct cell_call *call, struct keys *keys, struct security_report *report);

/* These add to *N_OPENED. The error names the subject. */
int verify_envelope(struct cell_call *call, struct cell_bytes envelope, uint64_t *n_opened);
/* For a column of an own table, which may have sealed members or be an envelope. */
int verify_message(struct cell_call *call, struct cell_bytes bytes, uint64_t *n_opened);
