/*
 * The Raft groups of this member. They carry out what raft.h says: all that one turn of the
 * loop brought is written with one sync, and sent in one packet to each member. A group's
 * owner applies entries in order, once they are committed and on this member's disk.
 */
#pragma once

#include "../raft/raft.h"
#include "../trouble.h"

#include <cell/internal/condition.h>

/* The members of the store's group are the cluster's. All others follow them, unless placed.
 */
enum { GROUP_STORE = 1, GROUP_CATALOG = 2 };

struct groups;
struct group;
struct shipment;
struct wal;

/* ---- all groups ---- */

struct groups_config {
	struct cell_call *call; /* the root call */
	struct trouble *trouble;
	struct wal *wal;
	uint8_t cluster[16];
	uint64_t member; /* this one's id */
	uint64_t heartbeat_ms, election_ms;
	/* Woken when the cluster's leader, its members or groups_are_cut_off() change. */
	struct condition *news;
};

int groups_new(struct groups **ret_groups, const struct groups_config *config,
	       struct cell_error *err);
/* After the root call is closed. Frees each group, too. NULL is fine. */
void groups_free(struct groups *groups);

/* Send, write and apply what this turn of the loop has brought. True: there is more to do. */
bool groups_end_turn(struct groups *groups);

/* NULL if it is not open. */
struct group *groups_find(const struct groups *groups, uint64_t number);

/* Forget a group's log. If it is open, its waits end with an error, and it stays valid. */
void groups_drop(struct groups *groups, uint64_t number);

/* This member has heard neither the leader nor a majority for an election time-out. */
bool groups_are_cut_off(const struct groups *groups);
/* This member has heard from MEMBER within an election time-out. */
bool groups_hear(const struct groups *groups, uint64_t member);
/* Every group that is not placed has the cluster's members. */
bool groups_are_aligned(const struct groups *groups);
/* Some group is placed. */
bool groups_have_placed(const struct groups *groups);

/* A group that would lose its majority if the member on NODE left now; 0 = none. */
uint64_t groups_needing(const struct groups *groups, const char *node, bool is_replaced);

/* While its disk is nearly full, this member leaves the lead of logs to those with room. */
void groups_set_nearly_full(struct groups *groups, bool is_nearly_full);
/* A dormant member only answers others, once no group counts on it any more. */
void groups_set_dormant(struct groups *groups, bool is_dormant);
/* This member stops for good: it leads, votes and sends no more. */
void groups_halt(struct groups *groups);
/* Give every group another leader, for good. Waits at most an election time-out. */
void groups_resign(struct groups *groups, struct cell_call *call);

/* What the consensus cell of another node sent: 0, or the status for it. */
int groups_receive(struct groups *groups, struct cell_call *call,
		   const struct consensus_packet *packet);
int groups_install(struct groups *groups, struct cell_call *call,
		   const struct consensus_chunk *first, struct consensus_chunk_source *rest);

/* ---- one group ---- */

/* The state machine of a group. Each function may be NULL. */
struct group_owner {
	void *self;
	/* It gets the entries after this one, or after a snapshot that is newer. */
	uint64_t applied;
	/* About so much of the log stays after it is released, for members that were away. */
	size_t keep_bytes;
	/*
	 * ENTRY is committed. ASKER is what group_propose() was given for it, or NULL. An
	 * error stops this member.
	 */
	int (*apply)(void *self, const struct consensus_entry *entry, void *asker,
		     struct cell_error *err);
	/* Entries were applied, or group_leads() has changed. */
	void (*on_progress)(void *self);
	/* Up to which entry its state is on the disk. */
	uint64_t (*durable)(void *self);
	/* Of a named log: how its owner is, and how far it has followed. It steers the lead.
	 */
	enum consensus_owner (*attend)(void *self, uint64_t *ret_index);
	/* Send a snapshot to another member: see shipment.h. */
	int (*ship)(void *self, struct cell_call *call, struct shipment *shipment);
	/*
	 * Take a snapshot from CHUNKS. Returns 0 once its state is durable up to INDEX. A new
	 * leader's may come while an old leader's still waits.
	 */
	int (*install)(void *self, struct cell_call *call, uint64_t index,
		       struct consensus_chunk_source *chunks);
};

/* The group NUMBER. If the log does not have it yet, it begins with MEMBERS. */
int group_open(struct groups *groups, uint64_t number,
	       const struct consensus_members *members, const struct group_owner *owner,
	       struct group **ret_group, struct cell_error *err);

/*
 * A placed group does not follow the cluster's members: see group_steer(). On a member that
 * does not hold it, it sleeps. It still answers, with the term, vote and last entry that it
 * had: if it forgot those, it could elect a leader that lacks committed entries.
 */
void group_place(struct group *group, bool is_placed, bool is_held);
bool group_is_placed(const struct group *group);
/* Named logs slow down when there are hundreds. */
uint64_t group_election_ms(const struct group *group);

/* Its members are good until the next wait. */
struct raft_status group_status(const struct group *group);
/* The latest that the log says of this member; NULL if it is none. Good as long. */
const struct consensus_member *group_find_member(const struct group *group, uint64_t id);
/* "" = no leader is known. Good as long. */
const char *group_leader_node(const struct group *group);
bool group_get_progress(const struct group *group, uint64_t member,
			struct raft_progress *ret_progress);
/* On the leader: MEMBER has nearly all of the log. */
bool group_has_caught_up(const struct group *group, uint64_t member);
/* This member leads, and has applied all that earlier leaders committed. */
bool group_leads(const struct group *group);
/* On the leader: its own disk held up answers within the last election time-out. */
bool group_was_stalled(const struct group *group);
/* It has the cluster's members, or it is placed. */
bool group_is_aligned(const struct group *group);
/* It has exactly these, and that is committed. */
bool group_has_members(const struct group *group, const struct consensus_members *members);
/* On the leader: take the next step towards MEMBERS, if that can be done now. */
void group_steer(struct group *group, const struct consensus_members *members);
/* On the leader: the best other voter whose owner follows; 0 = there is none. */
uint64_t group_successor(const struct group *group);
/* On the leader: the voter that gets the lead, as it can serve better; 0 = the lead stays. */
uint64_t group_next_leader(const struct group *group);
/* On the leader: the voter on NODE, if it would serve as well as any; else 0. */
uint64_t group_fit_voter(const struct group *group, const char *node);
/* The owner chooses who leads, so this group's lead is not evened out. */
void group_note_steered(struct group *group);
/* Whether the owner on this node has no room for more entries. */
void group_set_owner_full(struct group *group, bool is_full);
uint64_t group_applied(const struct group *group);
/* This member has seen it committed up to here, perhaps before its start. */
uint64_t group_seen_committed(const struct group *group);
const struct raft_log *group_log(const struct group *group);
/* Woken when entries were applied, or the leader has changed. */
struct condition *group_news(struct group *group);

/*
 * The functions below are for the leader. They return 0, CELL_ABORTED (not done: this member
 * does not lead), CELL_UNAVAILABLE (it may be done or not), or the statuses of raft_step().
 */

/* Propose DATA, and wait until the owner has applied it. */
int group_propose(struct group *group, struct cell_call *call, const void *data, size_t len,
		  void *asker);
/* The same without a wait. */
int group_post(struct group *group, const void *data, size_t len);
/* Wait until a read of the owner's state is linearizable. */
int group_read(struct group *group, struct cell_call *call);
/*
 * For a read that MEMBER has passed on in its TERM: the index that makes it linearizable. 0 if
 * those two are no majority; group_read() must then ask the others.
 */
uint64_t group_read_for(struct group *group, uint64_t member, uint64_t term);
/* A reader waits until MEMBER has all that is committed now. Cannot fail. */
void group_announce(struct group *group, uint64_t member);
/* Wait until MEMBERS are the group's. */
int group_change(struct group *group, struct cell_call *call,
		 const struct consensus_members *members);
/* Wait until MEMBER leads; 0 = any other. CELL_DEADLINE_EXCEEDED: it did not. */
int group_transfer(struct group *group, struct cell_call *call, uint64_t member);

/* The group's log has a home: see catalog_home_of(). */
void group_note_home(struct group *group);
bool groups_have_home(const struct groups *groups);
#define OLDER_THAN_HOMES                                                                     \
	"%s runs an older release, which cannot keep a log in its region: upgrade Cell there"
