/*
 * Reads a FileDescriptorSet in place. Pure.
 *
 * An element (a set, file, message, field, enum, service or method) is a struct part that
 * points into the set. Any bytes are safe to read, but a walk ends where they are malformed.
 * So call descriptor_is_valid() first if a missing element or mark would allow something.
 */
#pragma once

#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/part.h>
#include <cell/message.h>

/* ---- elements ---- */

/* LEN bytes as an element. BYTES may be NULL if there are none. */
struct part descriptor_of(const void *bytes, size_t len);

/*
 * Whether each element of SET and its options can be read to the end, have the right wire
 * types, and keep to DESCRIPTOR_NESTING_MAX. It does not check names or the values of marks.
 */
bool descriptor_is_valid(struct part set);

/*
 * Take the next field NUMBER off the front of REST; 0 takes any. Returns false if there is
 * none. Then REST is empty, unless it is malformed.
 */
bool descriptor_next(struct part *rest, uint32_t number, struct part *ret);

/* A loop over each field NUMBER of OUTER. It declares the struct part ITEM. */
#define descriptor_walk(item, outer, number)                                                 \
	for (struct part item, item##_rest = (outer);                                        \
	     descriptor_next(&item##_rest, number, &(item));)

/* The last field NUMBER of ELEMENT. If there is none, it is empty and its `field` is 0. */
struct part descriptor_get(struct part element, uint32_t number);

/* The same as a string in ARENA. Returns 0, CELL_INVALID_ARGUMENT (no text) or -ENOMEM. */
int descriptor_text(struct part element, uint32_t number, struct cell_arena *arena,
		    const char **ret_text, struct cell_error *err);

/* Find the first field NUMBER of OUTER with this NAME. Dots lead into nested messages. */
bool descriptor_named(struct part outer, uint32_t number, const char *name, struct part *ret);

/* Find a message (DESCRIPTOR_FILE_MESSAGE) or a service, such as "cell.bank.v1.Bank". */
bool descriptor_lookup(struct part set, uint32_t number, const char *name, struct part *ret);

/* ---- marks: the options of an element ---- */

/* Options may come in pieces, and all count. For options without an element, set `piece`. */
struct descriptor_marks {
	struct part element, piece; /* the unread rest of each */
	uint32_t number;
};

/* NUMBER is the field of ELEMENT that has its options, such as DESCRIPTOR_METHOD_OPTIONS. */
static inline struct descriptor_marks descriptor_marks(struct part element, uint32_t number)
{
	return (struct descriptor_marks){ .element = element, .number = number };
}

/* As descriptor_next() and descriptor_get(). */
bool descriptor_next_mark(struct descriptor_marks *rest, uint32_t number, struct part *ret);
struct part descriptor_mark(struct descriptor_marks marks, uint32_t number);

/*
 * Merge all marks NUMBER, which are a TYPE, into RET_MESSAGE and ARENA. Returns 1; 0 if there
 * is none (RET_MESSAGE then has the defaults); CELL_INVALID_ARGUMENT; -ENOMEM.
 */
int descriptor_decode_mark(struct descriptor_marks marks, uint32_t number,
			   const struct cell_message_type *type, void *ret_message,
			   struct cell_arena *arena, struct cell_error *err);

/* Whether the MARKS of a field have (cell.secret) or debug_redact. */
bool descriptor_is_secret(struct descriptor_marks marks);
