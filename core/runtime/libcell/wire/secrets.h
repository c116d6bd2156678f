/* Which fields of a process's messages are secret, and how to blank them in a copy. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/message.h>

struct secrets;

/* Read the schemas of N SERVICES, which must outlive the result. NULL without memory. */
struct secrets *secrets_new(struct cell_arena *arena,
			    const struct cell_service *const *services, size_t n);

enum secrets_flag {
	SECRETS_REPLY = 1, /* it is what the method gives, not what it takes */
	SECRETS_OPAQUE =
		2, /* it does not begin with the message: blank all of it, or nothing */
	SECRETS_BYTES = 4 /* all bytes, conditions and SQL count as secret */
};

/*
 * Overwrite the secret values in the first LEN bytes of a message of METHOD (a full name).
 * The message stays valid, and keeps its length. If METHOD is NULL, all bytes are blanked.
 */
void secrets_blank(const struct secrets *secrets, const char *method, unsigned flags,
		   uint8_t *bytes, size_t len);
