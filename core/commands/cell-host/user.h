/*
 * The user of a call, for the program and for the calls that it makes.
 *
 * Every runtime passes a handler's values on. So the host tells the user in values, and adds
 * the ticket as one more, sealed. It takes these values out of the program's own requests,
 * and puts the ticket in where [uses] says so. So the program never holds a ticket.
 */
#pragma once

#include <cell/call.h>
#include <cell/internal/frame.h>
#include <cell/internal/list.h>

struct users {
	uint8_t key[32];     /* seals the tickets */
	uint64_t n_sealed;   /* each has its number as the nonce */
	struct list streams; /* open ones, whose tickets may be renewed */
};

/* One call in the program. */
struct user_call {
	struct list node;
	const struct cell_call *call;
	uint64_t number; /* of its sealed ticket; 0 = it has none */
};

/* Returns 0, or -EIO if there is no randomness. */
int users_init(struct users *users, struct cell_error *err);

/*
 * Set the values of METADATA: those of the handler's CALL, and its user. A caller cannot send
 * values of our names. Returns 0, CELL_RESOURCE_EXHAUSTED or -ENOMEM.
 */
int user_tell(struct users *users, struct user_call *ret_user, struct cell_call *call,
	      struct frame_metadata *metadata);

/* Between these two, the program's calls for USER get the stream's newest ticket. */
void user_stream_begin(struct users *users, struct user_call *user);
void user_stream_end(struct user_call *user);

/*
 * HEADER and BODY are the first frame of a request by the program. Take our values out, and
 * put the ticket in if WITH_TICKET. The frame never grows. A bad one stays as it is.
 */
void user_pass_on(const struct users *users, struct frame *header, uint8_t *body,
		  bool with_ticket);
