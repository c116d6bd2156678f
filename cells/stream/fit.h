/*
 * Whether a subscriber's message fits that of its topic. Pure.
 *
 * Fields are matched by name. Two programs may give one field different numbers, as each has
 * a lock of its own. Delivery then translates the numbers.
 */
#pragma once

#include "names.h"

#include <cell/codec.h>

/* Deeper fields, and those of messages that contain themselves, are not compared. */
#define FIT_DEPTH_MAX  6
#define FIT_FIELDS_MAX 2048

struct fields {
	size_t n;
	const struct stream_field *items;
};

#define FIELDS_OF(message) ((struct fields){ (message)->n_fields, (message)->fields })

/* Add the field NAME, which is inside PREFIX ("" or "items."). Returns 0 or -ENOMEM. */
int fields_add(struct cell_call *call, struct fields *fields, const char *prefix,
	       const char *name, bool is_repeated, const char *kind);
/* Say of the field that was added last whether it IS_SEALED. */
void fields_seal_last(struct fields *fields, bool is_sealed);
/* Add all fields of TYPE. */
int fields_add_message(struct cell_call *call, struct fields *fields, const char *prefix,
		       const struct schema_message *type, unsigned depth);
/* Add those of OTHERS that FIELDS lacks. */
int fields_merge(struct cell_call *call, struct fields *fields, struct fields others);

/* The first sealed field of TOPIC; with OWN, one that OWN has and does not seal. Or NULL. */
const struct stream_field *fields_find_sealed(struct fields topic, const struct fields *own);
/* Each of FIELDS that OWN has, too, becomes sealed or not as it is there. */
int fields_seal_as(struct cell_call *call, struct fields *fields, struct fields own);

/*
 * 0 if TOPIC has each of READ with the same kind; else CELL_FAILED_PRECONDITION. With
 * MAY_BE_NEW, TOPIC may lack some.
 */
int fit_check(struct fields topic, struct fields read, bool may_be_new,
	      struct cell_error *err);

/*
 * READ, whose message and former names are NAMES, as TOPIC knows them. A field that TOPIC
 * lacks takes a former name that TOPIC has. Returns 0 or -ENOMEM.
 */
int fields_as_known(struct cell_call *call, struct fields topic, struct fields read,
		    const struct names *names, struct fields *ret_fields);

/*
 * A field of B that has another number in A; NULL if there is none. Then A's is *RET_NUMBER.
 */
const struct schema_field *fit_find_moved(const struct schema_message *a,
					  const struct schema_message *b,
					  uint32_t *ret_number);

/*
 * Whether OWN is a version of TOPIC: it has the same full name, and gives none of TOPIC's
 * numbers to another field. Its new fields then read as unset. False if either is NULL.
 */
bool fit_is_version(const struct schema_message *topic, const struct schema_message *own);

/*
 * Whether TOPIC has each field and enumerator of OWN, with its name and number. OWN can then
 * read the topic's bytes as they are.
 */
bool fit_is_subset(const struct schema_message *topic, const struct schema_message *own);

/*
 * 0 if a publisher's message OWN numbers its enumerators as TOPIC does; else
 * CELL_FAILED_PRECONDITION. With MAY_RENAME, a number may get a new name.
 */
int fit_check_enums(const struct names *topic, const struct schema_message *own,
		    bool may_rename, struct cell_error *err);
