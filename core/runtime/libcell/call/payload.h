/*
 * Payloads on their way: cell/payload.h is for those who fill and read them.
 */
#pragma once

#include "callstate.h"

struct cell_payload *payload_ref(struct cell_payload *payload);
void payload_unref(struct cell_payload *payload);
/* PAYLOAD ends with ROOT. */
void payload_list(struct call_root *root, struct cell_payload *payload);
void payload_unlist(struct list *node);
/* The same, but the caller gets its descriptor. */
int payload_unlist_descriptor(struct list *node);

/*
 * A payload is sent as a message whose field 1 is its bytes: 0 if TYPE is one, else
 * CELL_INVALID_ARGUMENT in CALL; WHAT names it there.
 */
int payload_check_type(struct cell_call *call, const struct cell_message_type *type,
		       const char *what);

/* Only to be sent on a ring: a copy of the descriptor FD, as it is. NULL, with errno set. */
struct cell_payload *payload_of_descriptor(int fd, size_t size);

/* Send it as the body of FRAME. */
int payload_send(struct connection *conn, struct cell_payload *payload, struct frame *frame,
		 struct cell_error *err);
/* The whole of it, as an encoded message: read-only once sealed. */
const uint8_t *payload_message(const struct cell_payload *payload, size_t *ret_len);
/* What came by reference: FD is taken over. NULL with ERR filled. */
struct cell_payload *payload_map(int fd, uint64_t size, uint64_t max, struct cell_error *err);

/* A memfd to write a payload to that arrives in frames; payload_finish() takes it over. */
int payload_begin(int *ret_fd, struct cell_error *err);
/* 0, or CELL_RESOURCE_EXHAUSTED. */
int payload_append(int fd, uint64_t at, const uint8_t *bytes, size_t len, struct cell_error *err);
struct cell_payload *payload_finish(int fd, uint64_t size, uint64_t max, struct cell_error *err);
