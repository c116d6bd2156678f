/* Which faults last, and who must be told. It counts rounds, and so needs no clock. Pure. */
#pragma once

#include "observation.h"

#include <cell/internal/alert.h>

/* A fault lasts once it is seen in so many rounds. */
#define ROUNDS_TO_FIRE (ALERT_PAUSES + 1)
/* The count begins anew once it is missing in so many in a row. One that has paused ends so.
 */
#define ROUNDS_TO_FORGET ROUNDS_TO_FIRE
/* It waits for younger faults until then, so that one cause gives one alert. */
#define ROUNDS_TO_FIRE_MAX (2 * ALERT_PAUSES + 1)
/* It has ended once it is missing in so many. */
#define ROUNDS_TO_RESOLVE 3
/* Beyond these, the oldest notice is dropped. */
#define NOTICES_MAX 32

struct step {
	const struct alert_settings *settings;
	const struct observation *seen;
	const char *id; /* new, and of letters and digits; the ids of notices begin with it */
	int64_t now_us;
	struct cell_arena *arena;
};

/* LEDGER, or an empty one for NULL. */
struct alert_ledger ledger_or_empty(const struct alert_ledger *ledger);

/* SENDER takes over. After a gap, pending faults must last anew. Returns 0 or -ENOMEM. */
int ledger_take_over(struct alert_ledger *ledger, const char *sender,
		     struct cell_arena *arena);

/* One round. LEDGER then points into the step's arena. Returns 0 or -ENOMEM. */
int ledger_step(struct alert_ledger *ledger, const struct step *step);

/* The oldest notice that RECEIVER lacks, or NULL. */
const struct alert_notice *ledger_next_notice(const struct alert_ledger *ledger,
					      const char *receiver);

/* RECEIVER has got that notice. Returns 0 or -ENOMEM. */
int ledger_note_delivery(struct alert_ledger *ledger, const char *receiver,
			 struct cell_arena *arena);
