/* Messages of any type. Results live in CALL. Every failure aborts, and the driver reports it. */
#pragma once

#include <cell/cell.h>

/* SIZE_BYTES zeros. */
void *zeros_new(struct cell_call *call, size_t size_bytes);

/* A deep copy, for keeping an item of a stream. */
void message_copy(struct cell_call *call, const struct cell_message_type *type, const void *message,
		  void *ret_copy);

/* Wait for the driver's next message on stdin. Returns false at the end. */
bool message_read(struct cell_call *call, const struct cell_message_type *type, void *ret_message);

/* Send MESSAGE to the driver on stdout. */
void message_write(struct cell_call *call, const struct cell_message_type *type,
		   const void *message);
