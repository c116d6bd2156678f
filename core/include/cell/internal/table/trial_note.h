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

/*
 * Two more notes have neither writes nor a read.
 *
 * One has Request.origin. Its mark begins with the position up to which the hold has the
 * commit's writes. The scan of its range has this limit if there is a hold.
 */
#define TRIAL_RANGE_HOLDS 1u

/* The other has Request.asks_traits. Its mark begins with a byte of these, as they were. */
#define TRIAL_TRAIT_BITS(traits)                                                             \
	((uint8_t)((traits).changes_rows | (traits).compares_loosely << 1 |                  \
		   (traits).changes_others << 2 | (traits).cascades << 3 |                   \
		   (traits).follows << 4 | (traits).hides_defaults << 5))
/*
 * With this limit, it only says what WRITE_FLAG_PLAIN does. Its byte has all bits, so that an
 * older cell lets it pass.
 */
#define TRIAL_NOTE_PLAIN 8u
