/* More of cell/personal_message.h, for our own cells and commands. */
#pragma once

#include <cell/internal/descriptor.h>
#include <cell/internal/strbuf.h>
#include <cell/personal_message.h>

#define PERSONAL_FIELD      19055
#define PERSONAL_KEYS_BATCH 128 /* that one call fetches */

/* The subject of encrypted members that are sealed too. No table has this kind. */
#define PERSONAL_ENCRYPTED_KIND "cell_encrypted"

/* The header of a record whose value has no room for its sealed members, as in Avro. */
#define PERSONAL_HEADER "cell-sealed"

/*
 * In a delivery, this byte follows the sealed members. Opening removes it. It is no
 * valid tag, so a library that cannot open them fails, and does not take them for absent.
 */
#define PERSONAL_MUST_OPEN "\x07"

/* A field that is sealed, or a message with such fields. */
struct personal_field {
	const char *name;
	uint32_t number;
	enum field_type type;
	bool is_audited;
	const char *store; /* of an encrypted member, which has no subject; else NULL */
	const struct cell_personal_plan *inner; /* NULL: the field itself is sealed */
};

struct cell_personal_plan {
	const char *name;
	const struct personal_field *fields;
	size_t n_fields;
	struct personal_field id; /* its number is 0 if the message names no subject */
	const char *of;           /* "STORE/KIND"; NULL if the id is the whole subject */
	uint32_t digest;          /* only of the outermost message */
};

/* ---- the bytes; these are pure ---- */

void personal_varint_put(struct strbuf *out, uint64_t value);
/* Take a varint off the front of *BYTES. */
bool personal_varint_take(struct cell_bytes *bytes, uint64_t *ret_value);
/* VALUE is without its length. */
void personal_field_put(struct strbuf *out, uint32_t number, uint32_t wire,
			struct cell_bytes value);
void personal_member_put(struct strbuf *members, const struct cell_personal_member *member);
/* The reverse of cell_personal_members_take(). False without memory. */
bool personal_members_prepend(struct cell_arena *arena, struct cell_bytes members,
			      struct cell_bytes *message);
/* The same, with PERSONAL_MUST_OPEN. */
bool personal_delivery_make(struct cell_arena *arena, struct cell_bytes members,
			    struct cell_bytes *message);

static inline struct cell_bytes personal_bytes_of(const struct strbuf *buf)
{
	return (struct cell_bytes){ .at = (const uint8_t *)buf->text, .len = buf->len };
}

static inline struct cell_bytes personal_value_of(struct part part)
{
	return (struct cell_bytes){ .at = part.at, .len = part_len(&part) };
}

/* ---- with a call ---- */

/* For a command: open *MESSAGE, or else put "(secret)" in the place of each sealed text. */
int personal_message_show(struct cell_call *call, bool shows_secrets,
			  struct cell_bytes *message);

/* The plan of the message NAME of SET. STORE completes a kind that has none. */
int personal_plan_for_store(struct cell_call *call, struct cell_bytes set, const char *name,
			    const char *store, struct cell_arena *arena,
			    const struct cell_personal_plan **ret_plan);

/* As cell_personal_plan_of_reply(). */
int personal_plan_of_request(struct cell_call *call,
			     const struct cell_personal_plan **ret_plan);

/* The same as cell_personal_plan_described(), but it is made once for each address KEY. */
int personal_plan_cached(struct cell_call *call, const void *key, struct cell_bytes set,
			 const char *name, const struct cell_personal_plan **ret_plan);

/* Open the REQUEST of a delivery. An error has MARK_NO_KEY unless the message is to blame. */
int personal_request_open(struct cell_call *call, struct cell_bytes *request);

/* Remember TEXT for cell_personal_redact(). */
void personal_text_note(struct cell_call *call, struct cell_bytes text);
/* The same for the texts of a table's opened envelope, if CALL is a delivery. */
void personal_column_note(struct cell_call *call, struct cell_bytes fields);
