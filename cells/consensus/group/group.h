/*
 * Carries out what Raft says, for all groups of this member: what one turn of the loop
 * brought is written with one sync and sent together; entries are applied in order by their
 * owner, once they are on this member's disk, too.
 */
#pragma once

#include "peers.h"
#include "../raft/raft.h"
#include "../wal/wal.h"

#include <cell/cell.h>

struct groups;
struct group;

/* The state machine of a group. */
struct group_owner {
	void *self;
	/*
	 * ENTRY is committed. ASKER is what group_propose() was given for it, NULL if nobody
	 * here waits. Anything but 0 stops this member, with the reason as its health.
	 */
	int (*apply)(void *self, const struct consensus_entry *entry, void *asker,
		     struct cell_error *err);
	/* Up to where its state is on the disk, and the term of that entry. */
	uint64_t (*durable)(void *self, uint64_t *ret_term);
	/* The leader changed, 0 = none; LEADS: it is this member, and all that was committed
	 * is applied. */
	void (*on_leader)(void *self, uint64_t leader, bool leads);
	/* A snapshot for another member. As kv.h has it. */
	int (*snapshot)(void *self, struct peers_source *ret_source, uint64_t *ret_index,
			uint64_t *ret_term, struct cell_error *err);
};

int groups_new(struct groups **ret_groups, struct cell_call *call, struct wal *wal,
	       struct cell_error *err);
/* Before the first group; the callbacks below are for its configuration. */
void groups_set_peers(struct groups *groups, struct peers *peers);
/* Who waits hears CELL_UNAVAILABLE. NULL is fine. */
void groups_free(struct groups *groups);

/*
 * The group NUMBER, which the log has, or which begins with MEMBERS. MEMBER is this one's id.
 */
int group_open(struct groups *groups, uint64_t number, uint64_t member,
	       const struct consensus_members *members, const struct group_owner *owner,
	       struct group **ret_group, struct cell_error *err);

/*
 * For handlers: propose DATA, and wait until the owner has applied it. 0; CELL_ABORTED: not
 * done, this member does not lead; CELL_UNAVAILABLE: it may be done or not.
 */
int group_propose(struct group *group, struct cell_call *call, const void *data, size_t len,
		  void *asker);
/* Nobody waits for it. 0 or the same statuses. */
int group_post(struct group *group, const void *data, size_t len);
/* Wait until a read of the owner's state is linearizable. 0, CELL_ABORTED or the call's end.
 */
int group_read(struct group *group, struct cell_call *call);

/* Wait for the change of members, or of the leader. */
int group_change(struct group *group, struct cell_call *call,
		 const struct consensus_members *members);
int group_transfer(struct group *group, struct cell_call *call, uint64_t member);

void group_get_status(const struct group *group, struct raft_status *ret_status);
bool group_get_progress(const struct group *group, uint64_t member,
			struct raft_progress *ret_progress);
uint64_t group_applied(const struct group *group);

/* For peers_config; USERDATA is the groups. All of a packet is one turn. */
void groups_on_packet(void *userdata, const struct consensus_packet *packet);
void groups_on_unreachable(void *userdata, uint64_t member);
void groups_on_sent(void *userdata, uint64_t group, uint64_t member, uint64_t index);

/*
 * A snapshot from elsewhere took the place of the owner's state, durably: the log goes on
 * behind INDEX. For members.c, once the owner has it.
 */
int group_installed(struct group *group, uint64_t index, uint64_t term,
		    const struct consensus_members *members, struct cell_error *err);
