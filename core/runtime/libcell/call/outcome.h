/*
 * A reply or an error may bring headers, trailers, details and a long text. Each
 * of these parts travels in a context frame. They are not in an arena, because they may
 * arrive or be set between a mark and its rewind.
 */
#pragma once

#include "client.h"

#include <cell/context.h>

struct served;

/* --- the caller ---------------------------------------------------------------------- */

/* Keep the part in this context frame. Returns 0, -EPROTO or -ENOMEM. */
int parts_take(struct pending *pending, const struct frame *frame, const uint8_t *body,
	       struct cell_error *err);
void parts_free(struct parts *parts);

static inline void pending_free_parts(struct pending *pending)
{
	if (CELL_UNLIKELY(pending->parts != NULL))
		parts_free(cell_steal(&pending->parts));
}

/* Whether the headers have come. PARTS may be NULL, here and below. */
bool parts_have_headers(const struct parts *parts);
/* Copy headers and trailers to ROOT's arena, for *METADATA unless that is NULL. 0 or -ENOMEM.
 */
int parts_deliver(const struct parts *parts, struct call_root *root,
		  struct cell_metadata *metadata);

/* Make the failure of PENDING, with all its parts, the error of ROOT. Returns its status. */
int outcome_fail(struct call_root *root, const struct pending *pending);

/* What a peer would send of CALL's error, if STATUS is that, and of METADATA. Or NULL. */
struct parts *parts_of_call(struct cell_call *call, int status,
			    const struct cell_metadata *metadata);

/* --- branches ------------------------------------------------------------------------ */

/* Take the headers and trailers that ROOT has set, into its arena. 0 or -ENOMEM. */
int outcome_take_metadata(struct call_root *root, struct cell_metadata *ret_metadata);
/* The branch FROM has ended with STATUS: TO gets these, and its error. Returns TO's status. */
int outcome_move(struct cell_call *to, struct call_root *from, int status);

/* --- the handler --------------------------------------------------------------------- */

/* As call_refuse(). */
int outcome_refuse(struct call_root *root, int code, const char *format, va_list args)
	__attribute__((format(printf, 3, 0)));

/* The error that ROOT was just given counts as its handler's own. */
void outcome_claim(struct call_root *root);
bool outcome_is_claimed(const struct call_root *root);

/* Send the headers that the handler of ROOT has set, unless they have left. */
void outcome_send_headers(struct call_root *root);
/* Give the reply of ROOT the headers and trailers that PENDING has. The headers leave now. */
void outcome_relay(struct call_root *root, const struct pending *pending);
/* Send all unsent parts, before the frame that ends the call with STATUS. */
void outcome_send(struct served *served, int status);
void outcome_free(struct call_root *root);
