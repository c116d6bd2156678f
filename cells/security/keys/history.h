/* All records of one name, and the conclusions from them. Pure. */
#pragma once

#include "record.h"

struct history {
	struct record *records; /* in no order */
	size_t n;
};

/* The record of KIND with ID, or NULL. */
const struct record *history_find(const struct history *history, enum record_kind kind,
				  uint64_t id);

/* The record of KIND with the highest generation, and then the highest id; or NULL. */
const struct record *history_latest(const struct history *history, enum record_kind kind);

/* Whether RECORD would add nothing. */
bool history_has(const struct history *history, const struct record *record);

/* Whether RECORD, of a backup, is a key or a tombstone that is unknown here and still counts.
 */
bool history_lacks(const struct history *history, const struct record *record);

/* Whether TOMBSTONE would erase keys that are all younger. They may be a new person's. */
bool history_began_after(const struct history *history, const struct record *tombstone);

/* The lowest generation that is not forgotten. */
uint32_t history_first_live(const struct history *history);

/* Whether the subject is forgotten, and no new person has its id. */
bool history_is_forgotten(const struct history *history);

/* The key with which MAKER seals, or NULL. */
const struct record *history_key_of(const struct history *history, uint64_t maker);

/* The hash key, or NULL. If there are two, this is the one that this node had first. */
const struct record *history_hash_key(const struct history *history);
bool history_has_two_hash_keys(const struct history *history);

/* A record that expects a key which is not here, or NULL. */
const struct record *history_missing(const struct history *history);
