/*
 * Counts how often a subject's own row was made since its last forget. Pure.
 *
 * A note is stored as a key that seals nothing. So each release copies, saves and erases it.
 */
#pragma once

#include "history.h"

/* The `maker` of a note. That of a real key is a digest of 64 bits. */
enum note_kind {
	NOTE_BIRTH = 1,
	NOTE_WITHDRAWAL = 2 /* its id is the complement of the id that it withdraws */
};

/* The new KEY is for a program that notes births. Any other key may stand for a birth. */
void births_exempt_key(struct record *key);

/* Whether RECORD tells of a row, and is not withdrawn. */
bool births_include(const struct history *history, const struct record *record);

/* MAKER's key that tells of a program without notes, unless it is withdrawn. Or NULL. */
const struct record *births_find_old_key(const struct history *history, uint64_t maker);

size_t births_count(const struct history *history);

/* The new NOTE of a birth also says that all earlier records are of this person. */
void births_mark_confirmed(struct record *note);

enum birth_evidence {
	BIRTH_UNSEEN,     /* a row, if there is one, came before any note of it */
	BIRTH_OLD_WRITER, /* a program that leaves no notes may have made the row again */
	BIRTH_NOTED,
	BIRTH_CONFIRMED
};

enum birth_evidence births_evidence(const struct history *history);

/* Whether the subject takes no more notes. Its count is then unknown. */
bool births_are_full(const struct history *history);
