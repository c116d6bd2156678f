/*
 * Personal members of encoded messages. See cell_personal_message(3).
 *
 * Sealing takes each personal member out of a message, and puts its envelope into one field
 * at the front. The result is still a message of its type, in which those members are absent.
 * Opening needs no schema.
 *
 * A function that changes *MESSAGE points it to new bytes in CALL. It leaves the old bytes as
 * they are. Each returns 0 or an error in CALL.
 */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>
#include <cell/linked.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The personal members of a type, at any depth. NULL: it has none, and names no subject. */
struct cell_personal_plan;

/* The plan of TYPE, by the marks from BEGIN to END. It is made once for each cell_open(). */
int cell_personal_plan_linked(struct cell_call *call, const struct cell_message_type *type,
			      const struct cell_linked *const *begin,
			      const struct cell_linked *const *end,
			      const struct cell_personal_plan **ret_plan);

/* The same by this program's marks. TYPE may be NULL. */
static inline int cell_personal_plan(struct cell_call *call,
				     const struct cell_message_type *type,
				     const struct cell_personal_plan **ret_plan)
{
	return cell_personal_plan_linked(call, type, __start_cell_linked, __stop_cell_linked,
					 ret_plan);
}

/* The plan of the message NAME of the FileDescriptorSet SET. It lives in ARENA. */
int cell_personal_plan_described(struct cell_call *call, struct cell_bytes set,
				 const char *name, struct cell_arena *arena,
				 const struct cell_personal_plan **ret_plan);

/* The plan of the reply of the handler that CALL serves. */
int cell_personal_plan_of_reply(struct cell_call *call,
				const struct cell_personal_plan **ret_plan);

/* A number that changes when a member gets or loses its mark; 0 without any. It is stored. */
uint32_t cell_personal_plan_digest(const struct cell_personal_plan *plan);

enum cell_personal_mode {
	CELL_PERSONAL_SEAL,         /* a member without a subject is an error */
	CELL_PERSONAL_SEAL_OR_OMIT, /* such a member is left out, and the log says so */
	CELL_PERSONAL_OMIT          /* all personal members are left out; it needs no key */
};

/* Members of a forgotten subject are left out. May wait for keys. */
int cell_personal_seal_message(struct cell_call *call, const struct cell_personal_plan *plan,
			       enum cell_personal_mode mode, struct cell_bytes *message);

/* The same for a message of this program's TYPE. */
static inline int cell_personal_seal_typed(struct cell_call *call,
					   const struct cell_message_type *type,
					   enum cell_personal_mode mode,
					   struct cell_bytes *message)
{
	const struct cell_personal_plan *plan = NULL;
	const int err = cell_personal_plan(call, type, &plan);

	if (err || !plan)
		return err;
	return cell_personal_seal_message(call, plan, mode, message);
}

/*
 * Find whose data a stored MESSAGE is: the subject that it names, or else that of its first
 * sealed member. *RET_SUBJECT is NULL if there is none. It needs no key.
 */
int cell_personal_subject_of(struct cell_call *call, const struct cell_personal_plan *plan,
			     struct cell_bytes message, const char **ret_subject);

/* A sealed message begins with the field 19055. Protobuf lets no schema use that number. */
#define CELL_PERSONAL_TAG "\xfa\xa6\x09"

static inline bool cell_personal_message_is_sealed(struct cell_bytes message)
{
	return message.len > 3 && memcmp(message.at, CELL_PERSONAL_TAG, 3) == 0;
}

/*
 * Put the members back. Those of a forgotten subject stay absent. A message that is not
 * sealed stays as it is. May wait for keys; one that is out of reach is an error.
 */
int cell_personal_open_message(struct cell_call *call, struct cell_bytes *message);

/* Open BYTES, and decode them into RET_MESSAGE, a TYPE. */
int cell_personal_decode(struct cell_call *call, const struct cell_message_type *type,
			 struct cell_bytes bytes, void *ret_message);

/* One sealed member, or one item of a list. Its bytes point into the message. */
struct cell_personal_member {
	struct cell_bytes
		path; /* varints: a field and an index for each level, then a field */
	struct cell_bytes name;     /* "buyer.email" */
	uint32_t type;              /* a FieldDescriptorProto.Type */
	uint32_t wire;              /* the wire type of its value */
	struct cell_bytes envelope; /* of cell/personal.h */
};

/* Cut the sealed members off the front of *MESSAGE. They are empty if it has none. */
struct cell_bytes cell_personal_members_take(struct cell_bytes *message);
/* Take the next one off *MEMBERS. After false, *MEMBERS is empty unless it is malformed. */
bool cell_personal_members_next(struct cell_bytes *members, struct cell_personal_member *ret);

/* In TEXT, overwrite with '*' the texts of the messages that CALL has lately opened. */
void cell_personal_redact(const struct cell_call *call, char *text);

#ifdef __cplusplus
}
#endif
