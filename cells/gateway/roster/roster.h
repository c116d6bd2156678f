/*
 * Who belongs to the mesh. Every member keeps the same list, and changes it by telling the
 * others. Pure, but for what identity.h computes.
 *
 * That a node belongs, or was removed, is another member's signed word (a statement); where
 * it listens is its own (a card). A statement counts if who signed it is a member now, or
 * ourselves. Of two about one node the higher version counts, of the same version the
 * removal. One member can let a node in. Removing a member takes its own signature, or those
 * of a majority (vote.c). Until then it keeps its name, and no other key gets that
 * name.
 *
 * Some members are servers. That is another server's signed word (an appointment; servers.c).
 *
 * Two members meet by digests: each tells what it has, and is sent what it lacks. All
 * messages may come in any order, and more than once.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/identity.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Nodes, removed ones included: they are remembered, lest they come back. */
#define ROSTER_MAX 1024
/* Bytes of a name, and of an address ("[2001:db8::5]:7411"), with the NUL. */
#define ROSTER_NAME_SIZE     64
#define ROSTER_ADDRESS_SIZE  64
#define ROSTER_ADDRESSES_MAX 4
/* Signatures for removals, pending or done. */
#define ROSTER_VOTES_MAX 4096
/* Servers at a time. */
#define ROSTER_SERVERS_MAX 32
/* Bytes of one message. */
#define ROSTER_RECORD_MAX (32 * 1024)

/* Where a node listens. */
struct roster_addresses {
	size_t n;
	char at[ROSTER_ADDRESSES_MAX][ROSTER_ADDRESS_SIZE];
};

/* Text without anything that a terminal, a log or a shell would take for something else. */
bool roster_addresses_are_valid(const struct roster_addresses *addresses);
bool roster_name_is_valid(const char *name);

struct roster_statement {
	uint32_t version; /* from 1 */
	bool is_removed;
	uint64_t changed_ms;           /* wall time: when it joined, or was removed */
	uint8_t by[IDENTITY_KEY_SIZE]; /* who says so */
	uint8_t signature[64];
};

struct roster_card {
	/* About when it was signed. 0: the addresses come from another node. */
	uint64_t version;
	struct roster_addresses addresses;
	uint8_t signature[64];
};

/* One member's signature for the removal of a node. */
struct roster_vote {
	struct roster_vote *next;
	char name[ROSTER_NAME_SIZE]; /* of that node, as it was signed */
	struct roster_statement statement;
	bool is_proof; /* that removal is done; else it is pending */
};

struct roster_member {
	uint8_t key[IDENTITY_KEY_SIZE];
	char name[ROSTER_NAME_SIZE]; /* letters, digits and "-_." */
	struct roster_statement statement;
	struct roster_card card;
	struct roster_vote *votes; /* the roster's; valid until it changes */
	bool is_blocked;           /* a member that our owner has cut off from this node */
};

/* That a node is a server, or is one no more. */
struct roster_appointment {
	uint8_t key[IDENTITY_KEY_SIZE];
	uint32_t version; /* from 1; it rises when a former server is appointed again */
	bool has_ended;
	uint8_t by[IDENTITY_KEY_SIZE];
	uint8_t signature[64];
};

enum roster_change {
	ROSTER_ADDED,
	ROSTER_REMOVED, /* perhaps ourselves */
	ROSTER_MOVED    /* has other addresses */
};

/* Called within the functions below that change the roster; must not change it. */
typedef void roster_change_fn(void *userdata, enum roster_change change,
			      const struct roster_member *member);

struct roster;

/*
 * A mesh of one node: this one. IDENTITY must outlive the roster; times are wall time in ms
 * since 1970. ON_CHANGE may be NULL. 0, CELL_INVALID_ARGUMENT (the name), -ENOMEM.
 */
int roster_new(struct roster **ret_roster, const struct identity *identity, const char *name,
	       uint64_t now_ms, roster_change_fn *on_change, void *userdata,
	       struct cell_error *err);
void roster_free(struct roster *roster);

/* ---- looking -------------------------------------------------------------------- */

/* Members keep their place in memory until roster_join(). Removed ones count. */
size_t roster_count(const struct roster *roster);
const struct roster_member *roster_at(const struct roster *roster, size_t i);
const struct roster_member *roster_self(const struct roster *roster);

/* How many belong to the mesh besides this node. */
size_t roster_others(const struct roster *roster);

/* By key, removed or not; by name, only who belongs to the mesh now. NULL: nobody. */
const struct roster_member *roster_find(const struct roster *roster,
					const uint8_t key[IDENTITY_KEY_SIZE]);
const struct roster_member *roster_find_name(const struct roster *roster, const char *name);
/* Whether a link with KEY is welcome: it is another member, and not blocked. A node that
 * was given up welcomes nobody. */
bool roster_trusts(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE]);

/* How many signatures a removal needs, and how many are pending for MEMBER's. */
size_t roster_majority(const struct roster *roster);
size_t roster_signed(const struct roster_member *member);
/* Votes on all nodes, proofs included. */
size_t roster_count_votes(const struct roster *roster);
/* What VOTE says of MEMBER: key, name and statement. */
struct roster_member roster_vote_said(const struct roster_member *member,
				      const struct roster_vote *vote);

/* Grows with every change: what is stored is old if it was stored at another one. */
uint64_t roster_revision(const struct roster *roster);

/* ---- changing: the owner's word ------------------------------------------------- */

/*
 * KEY belongs to the mesh. ADDRESSES replace those that are known, until it tells its own.
 * *ret_member may be NULL.
 * CELL_ALREADY_EXISTS: another member has NAME, or this key another name (a member that
 * is added again is kept: roster_keep()); CELL_INVALID_ARGUMENT; CELL_RESOURCE_EXHAUSTED.
 */
int roster_add(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE], const char *name,
	       const struct roster_addresses *addresses, uint64_t now_ms,
	       const struct roster_member **ret_member, struct cell_error *err);

/*
 * Sign NAME's removal, and block it. It is removed when a majority has signed; the nodes that
 * it let in stay. CELL_NOT_FOUND; CELL_FAILED_PRECONDITION: it is this node; -ENOMEM.
 */
int roster_remove(struct roster *roster, const char *name, uint64_t now_ms,
		  const struct roster_member **ret_member, struct cell_error *err);

/*
 * Remove the N NAMES for good, without a majority (lost.c). Errors as above;
 * FAILED_PRECONDITION also if this node is no server.
 */
int roster_give_up(struct roster *roster, const char *const *names, size_t n, uint64_t now_ms,
		   struct cell_error *err);
/* MEMBER may be NULL, or this node. */
bool roster_is_given_up(const struct roster_member *member);
/* The record that tells such a MEMBER so. Returns its bytes. */
size_t roster_dismissal(const struct roster *roster, const struct roster_member *member,
			uint64_t now_ms, uint8_t out[ROSTER_RECORD_MAX]);

/* Refuse NAME's links, and nodes that it admits later. Local only. Errors as above. */
int roster_block(struct roster *roster, const char *name,
		 const struct roster_member **ret_member, struct cell_error *err);

/* Undo both, while NAME is a member. Errors as above, and CELL_RESOURCE_EXHAUSTED. */
int roster_keep(struct roster *roster, const char *name,
		const struct roster_member **ret_member, struct cell_error *err);

/* Where this node listens. Nothing happens if that is known. CELL_INVALID_ARGUMENT. */
int roster_move(struct roster *roster, const struct roster_addresses *addresses,
		uint64_t now_ms, struct cell_error *err);

/* ---- servers -------------------------------------------------------------------- */

/* Whether KEY is a member that is appointed, and not blocked. It may be our own. */
bool roster_is_server(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE]);
/* A server, blocked or not; NULL if the mesh has none. */
const struct roster_member *roster_any_server(const struct roster *roster);

/* Ended ones included. They are valid until the roster changes. NULL: KEY never had one. */
size_t roster_count_appointments(const struct roster *roster);
const struct roster_appointment *roster_appointment_at(const struct roster *roster, size_t i);
const struct roster_appointment *roster_appointment(const struct roster *roster,
						    const uint8_t key[IDENTITY_KEY_SIZE]);

/* 0 if this node is a server and there is room for one more; else the error of the next. */
int roster_may_appoint(const struct roster *roster, struct cell_error *err);
/*
 * The member KEY is a server, by our owner's word. CELL_PERMISSION_DENIED: this node is none;
 * CELL_RESOURCE_EXHAUSTED; -ENOMEM.
 */
int roster_appoint(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE],
		   struct cell_error *err);
/* 0 if this node is a server, or the mesh has none; else CELL_FAILED_PRECONDITION. */
int roster_may_be_first(const struct roster *roster, struct cell_error *err);
/* Be the first server. Errors as the last two. */
int roster_be_first(struct roster *roster, struct cell_error *err);
/* Be no server any more, but stay a member. */
void roster_resign(struct roster *roster);

/* ---- joining -------------------------------------------------------------------- */

/*
 * For a node that was just added: that it belongs, and who lets it in; for a server also who
 * the servers are. Returns bytes written, well below ROSTER_RECORD_MAX; 0 if KEY is no
 * member.
 */
size_t roster_welcome(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE],
		      uint8_t out[ROSTER_RECORD_MAX]);

/*
 * Take such a welcome from INVITER, whose key the token has pinned: this node now is in its
 * mesh, and forgets any other that it was in. The rest comes by digests. 0, or
 * CELL_UNAUTHENTICATED if the bytes say anything else.
 */
int roster_join(struct roster *roster, const uint8_t inviter[IDENTITY_KEY_SIZE],
		const uint8_t *bytes, size_t len, struct cell_error *err);

/*
 * The same for a node whose owner wants it to be a server. It takes the inviter's servers for
 * its own. If it is a member of that mesh already, nothing else changes.
 */
int roster_join_as_server(struct roster *roster, const uint8_t inviter[IDENTITY_KEY_SIZE],
			  const uint8_t *bytes, size_t len, struct cell_error *err);

/*
 * Be a mesh of one node again, as at first, and remember nobody, removed ones included: so a
 * list that was full has room. What is written to OUT tells linked members that this node
 * does not belong any more: send it before their links end. Returns its bytes.
 */
size_t roster_leave(struct roster *roster, uint64_t now_ms, uint8_t out[ROSTER_RECORD_MAX]);

/* ---- exchange with a linked member ---------------------------------------------- */

/* One message to the member that is being talked to: at most ROSTER_RECORD_MAX bytes. */
typedef void roster_send_fn(void *userdata, const uint8_t *bytes, size_t len);

/*
 * What this node has. To be sent when a link is up, and to every linked member when
 * roster_revision() has changed. Returns the bytes written.
 */
size_t roster_digest(const struct roster *roster, uint8_t out[ROSTER_RECORD_MAX]);

/*
 * Take a message (a digest, or an answer to one) from a linked member, and answer through
 * SEND. 0, or -EPROTO if it makes no sense or a signature is wrong: drop that link.
 */
int roster_take(struct roster *roster, const uint8_t *bytes, size_t len, uint64_t now_ms,
		roster_send_fn *send, void *userdata, struct cell_error *err);

/* ---- keeping -------------------------------------------------------------------- */

/*
 * From roster_join() until the first exchange has ended, a node believes what it is told: it
 * knows nobody who could vouch. Stored, as it must not begin to doubt half-way.
 */
bool roster_is_joining(const struct roster *roster);
void roster_set_joining(struct roster *roster, bool is_joining);

/*
 * Put back what was stored, into a roster just made; ourselves first or last. Signatures are
 * checked. CELL_DATA_LOSS says what is wrong; CELL_FAILED_PRECONDITION: this node has another
 * name by now, and there are others that know the old one.
 */
int roster_restore(struct roster *roster, const struct roster_member *member,
		   struct cell_error *err);
/* The same for a vote, as roster_vote_said() gave it, after the node that it is about. */
int roster_restore_vote(struct roster *roster, const struct roster_member *said,
			bool is_proof, struct cell_error *err);
/* The same for an appointment. */
int roster_restore_appointment(struct roster *roster, const struct roster_appointment *stored,
			       struct cell_error *err);
