/*
 * From the message of a reply to what HTTP sends, as its plan says. Results are in ARENA or
 * in the MESSAGE. A failure is the cell's fault, not the client's. Pure.
 */
#pragma once

#include <cell/context.h>
#include <cell/internal/http/exchange.h>
#include "plan.h"

struct reply_head {
	unsigned status;
	const char *type; /* NULL: there is no body */
	bool has_own_type; /* the handler chose it */
	uint64_t len;     /* as a member has it; or EXCHANGE_UNKNOWN */
	const char *etag; /* as a member has it; or NULL */
	struct exchange_header *headers;
	size_t n_headers;
};

/* The status and the headers. No value has a control character. */
int reply_head_make(struct reply_head *head, const struct rest_plan *plan, bool is_https,
		    struct cell_bytes message, struct cell_arena *arena,
		    struct cell_error *err);

/* The event or WebSocket message that carries one reply. */
struct reply_frame {
	const char *id; /* of an event, with percent escapes; or NULL */
	bool is_text;
};

int reply_frame_make(struct reply_frame *frame, const struct rest_plan *plan,
		     struct cell_bytes message, struct cell_arena *arena,
		     struct cell_error *err);

/* Whether the status and headers of HEAD allow the door to compress its body. */
bool reply_may_compress(const struct reply_head *head);

/* The raw member, or one line of JSON, or nothing. */
int reply_body_make(struct cell_bytes *ret_body, const struct rest_plan *plan,
		    struct cell_bytes message, struct cell_arena *arena,
		    struct cell_error *err);

/*
 * Add the headers that the handler gave to cell_set_header(), but not the server's own. A
 * member's header wins. With IS_ERROR, those that describe or cache a body are left out.
 * Returns 0 or -ENOMEM.
 */
int reply_head_add(struct reply_head *head, struct cell_entries headers, bool is_error,
		   struct cell_arena *arena, struct cell_error *err);
