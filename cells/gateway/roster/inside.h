/* What the files of the roster share; for nobody else. See roster.h. */
#pragma once

#include "roster.h"

#include <cell/bytes.h>
#include <string.h>

/* To let a node in so much later than anybody here has heard of is no accident. */
#define ROSTER_LEAP_MAX 1000
/* If somebody uses them up all the same, a removal still counts, and is the last word. */
#define ROSTER_VERSION_MAX INT32_MAX

struct roster {
	const struct identity *identity;
	struct roster_member **members; /* by key */
	size_t n, capacity;
	size_t n_votes;
	struct roster_appointment *appointments;
	size_t n_appointments, appointments_capacity;
	uint64_t revision;
	bool is_joining;
	bool has_stored_self; /* by roster_restore() */
	char old_name[ROSTER_NAME_SIZE]; /* what was stored of ourselves says it; "": no other */
	uint8_t former[IDENTITY_KEY_SIZE]; /* this node's key before its last rotation */
	roster_change_fn *on_change;
	void *userdata;
	uint8_t record[ROSTER_RECORD_MAX]; /* the answer that is being written */
};

/* ---- roster.c -------------------------------------------------------------- */

static inline bool keys_are_equal(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, IDENTITY_KEY_SIZE) == 0;
}

static inline bool member_is_active(const struct roster_member *member)
{
	return member && !member->statement.is_removed;
}

/* Of what is said of MEMBER next. */
static inline uint32_t version_next(const struct roster_member *member)
{
	uint32_t version = member->statement.version;

	return version < ROSTER_VERSION_MAX ? version + 1 : ROSTER_VERSION_MAX;
}

/* Its time: not before MEMBER joined, even if our clock is behind. */
static inline uint64_t time_next(const struct roster_member *member, uint64_t now_ms)
{
	return now_ms > member->statement.changed_ms ? now_ms : member->statement.changed_ms;
}

/* As roster_find() and roster_find_name(), to change them. */
struct roster_member *roster_entry(const struct roster *roster,
				   const uint8_t key[IDENTITY_KEY_SIZE]);
struct roster_member *roster_named(const struct roster *roster, const char *name);
/* Find KEY, or make an entry for it that says nothing yet (version 0, removed). */
struct roster_member *roster_get(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE],
				 struct cell_error *err);
/* Say what STATEMENT's fields say in our own name. */
void roster_state(struct roster *roster, struct roster_member *member, uint32_t version,
		  bool is_removed, uint64_t changed_ms);
/* MEMBER has changed: count it, and tell who asked. */
void roster_changed(struct roster *roster, enum roster_change change,
		    const struct roster_member *member);
/* Know this node alone. */
void roster_forget_others(struct roster *roster);
/* Be in INVITER's mesh, on its word, and in no other. 0 or -ENOMEM. */
int roster_begin_anew(struct roster *roster, const struct roster_member *inviter,
		      const struct roster_member *self, struct cell_error *err);

/* ---- vote.c ---------------------------------------------------------------- */

/* This node's statement that MEMBER is removed. */
struct roster_member vote_sign(const struct roster *roster,
			       const struct roster_member *member, uint64_t now_ms);
/* Whether SAID counts against MEMBER (may be NULL), and we do not have it yet. */
bool vote_is_news(const struct roster_member *member, const struct roster_member *said);
/* Keep SAID as pending, in place of its signer's last vote on MEMBER. NULL: no room. */
struct roster_vote *vote_put(struct roster *roster, struct roster_member *member,
			     const struct roster_member *said);
/* MEMBER has a new version, but has not joined anew: our owner's vote on it still holds. */
void vote_renew(struct roster *roster, struct roster_member *member);
/* The member NAME, if that is not this node. Errors as roster_remove(). */
int roster_find_other(struct roster *roster, const char *name,
		      struct roster_member **ret_member, struct cell_error *err);
/* The signature of REMOVED counts no more, so we sign for the nodes that it let in. */
void roster_vouch_instead(struct roster *roster, const struct roster_member *removed);
/* See roster_keep(). */
int vote_withdraw(struct roster *roster, struct roster_member *member,
		  struct cell_error *err);
/* Remove the members that have enough votes. Returns whether there were any. */
bool votes_count(struct roster *roster);
void votes_free(struct roster *roster, struct roster_member *member);

/* ---- exchange.c ------------------------------------------------------------ */

/* A record with only the statement of SAID. Returns its bytes. */
size_t statement_record(const struct roster_member *said, uint8_t out[ROSTER_RECORD_MAX]);

/* ---- merge.c --------------------------------------------------------------- */

/* In what order the statements of an answer are looked at; see merge.c. */
enum turn { TURN_ADDED, TURN_ALL, TURN_DOUBTS };
enum heard { HEARD = 0, HEARD_LATER = 1 /* its turn has not come */ };

/* What another says of a node. HEARD, HEARD_LATER, or -EPROTO. */
int roster_hear(struct roster *roster, const struct roster_member *said, enum turn turn,
		uint64_t now_ms, struct cell_error *err);
/* The same for a signature under a pending removal. */
int roster_hear_vote(struct roster *roster, const struct roster_member *said, enum turn turn,
		     struct cell_error *err);
/* What a node says of itself. 0 or -EPROTO. */
int roster_hear_card(struct roster *roster, const struct roster_member *said,
		     struct cell_error *err);

/* ---- servers.c ------------------------------------------------------------- */

/* Keep APPOINTMENT in place of the last one of its key. 0 or -ENOMEM. */
int servers_put(struct roster *roster, const struct roster_appointment *appointment,
		struct cell_error *err);
/* KEY is no server from now on, if it was one. */
void servers_end(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE]);
/* The signature of REMOVED counts no more, so we sign for the servers that it appointed. */
void servers_vouch_instead(struct roster *roster, const struct roster_member *removed);
/* As roster_hear(). */
int servers_hear(struct roster *roster, const struct roster_appointment *said, enum turn turn,
		 struct cell_error *err);

/* ---- record.c -------------------------------------------------------------- */

/* Items of a record. A statement or vote has key, name and statement, a card key and card. */
enum item { ITEM_STATEMENT = 1, ITEM_CARD = 2, ITEM_VOTE = 3, ITEM_APPOINTMENT = 4 };
/* Bytes of the longest item. */
#define ITEM_SIZE_MAX                                                                        \
	(2 + IDENTITY_KEY_SIZE + 8 + 64 + ROSTER_ADDRESSES_MAX * ROSTER_ADDRESS_SIZE)

void item_write(struct cell_writer *writer, enum item item,
		const struct roster_member *member);
/* 0 or -EPROTO; what the item has not stays as it is. It takes no appointment. */
int item_read(struct cell_reader *reader, enum item *ret_item,
	      struct roster_member *ret_member, struct cell_error *err);

/* The same for an appointment. */
bool appointment_is_next(struct cell_reader reader);
void appointment_write(struct cell_writer *writer,
		       const struct roster_appointment *appointment);
int appointment_read(struct cell_reader *reader, struct roster_appointment *ret_appointment,
		     struct cell_error *err);

void appointment_sign(struct roster_appointment *appointment,
		      const struct identity *identity);
bool appointment_verify(const struct roster_appointment *appointment);
void statement_sign(struct roster_member *member, const struct identity *identity);
bool statement_verify(const struct roster_member *member);
void card_sign(struct roster_member *member, const struct identity *identity);
bool card_verify(const struct roster_member *member);
/* Of the name and the time, which two nodes may state in the same version. */
uint32_t statement_sum(const struct roster_member *member);
