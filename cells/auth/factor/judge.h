/* Whether a code counts, and what it changes in the factor's row. No I/O. */
#pragma once

#include "../store.h"

#define RECOVERY_CODES 10
#define RECOVERY_CHARS 16 /* of base32: 80 bits, which nobody can guess */

/* After so many wrong codes in a row comes the first wait. Each further one doubles it. */
#define FAILURES_FREE 5
#define WAIT_FIRST_S  60
#define WAIT_MAX_S    86400

/* The row must be stored before anybody learns of VERDICT_RIGHT or VERDICT_WRONG. */
enum verdict {
	VERDICT_RIGHT,
	VERDICT_WRONG,
	VERDICT_USED, /* it is right, but this or a later code was accepted */
	VERDICT_WAIT, /* see factor_wait_s() */
	VERDICT_NO_MEMORY
};

/* CODE is an app's, or a recovery code. Case, blanks and dashes do not count. */
enum verdict factor_judge(struct factor_row *factor, const char *code, cell_time now,
			  struct cell_arena *arena);

/* Whether CODE has the form of a recovery code. */
bool code_is_recovery(const char *code);

/* Whole seconds until an app's code is looked at. 0: now. */
unsigned factor_wait_s(const struct factor_row *factor, cell_time now);

/* The tables were restored at RESTORED, unless that is 0. Any code until then may be used. */
void factor_note_restore(struct factor_row *factor, cell_time restored);

/* Replace the recovery codes by those of RANDOM. They are in ARENA. False without memory. */
bool recovery_make(struct factor_row *factor,
		   const uint8_t random[RECOVERY_CODES * RECOVERY_CHARS],
		   const char *ret_codes[RECOVERY_CODES], struct cell_arena *arena);

/* How many are unused. */
unsigned recovery_count(const struct factor_row *factor);
