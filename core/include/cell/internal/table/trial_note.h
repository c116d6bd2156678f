/*
 * A get or a scan behind writes, for the commit to repeat. It is a range as that of a query:
 * see Queries.Run in query.proto. Its Request.limit is not a limit, but has these bits.
 */
#pragma once

/* Its writes come behind those of the note before it. Else they are the first ones. */
#define TRIAL_NOTE_CONTINUES 1u
/*
 * The get has had no trial. The mark begins with the row's version, or 0 if there was no row.
 * If that is wrong, the commit is ABORTED with a Violation of no kind.
 */
#define TRIAL_NOTE_GUESSED 2u
/* It has no read. Its last write must fail with ALREADY_EXISTS, and is then left out. */
#define TRIAL_NOTE_CONFLICTS 4u

#define TRIAL_MARK_SIZE 32
