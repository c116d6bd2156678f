/* What the files of this folder share. */
#pragma once

#include "members.h"
#include "round.h"

/* What a node that is no member knows of the leader. */
struct hint {
	char node[FOUND_NODE_MAX]; /* "" = nothing */
	uint64_t term;
	uint8_t cluster[16]; /* of that term; it stays when NODE is forgotten */
	bool knows_cluster;
	uint64_t asked_ms; /* when the last search began */
	uint64_t n_begun;  /* searches, which are numbered so */
	uint64_t heard;    /* the last one in which a member was in contact */
	uint64_t failed;   /* the last one in which none was */
	bool has_cluster;  /* a node has told of one in that search */
	bool has_member;   /* one of them is a member */
	bool has_voter;    /* one of them votes */
};

struct members {
	struct members_config config;
	uint64_t instance; /* of this cell, as cellcore counts */
	struct found found;
	struct groups *groups; /* NULL = this node never was a member */
	struct group *store;
	struct hint hint;
	struct condition asked; /* others may have changed what found.h says */
	struct list admissions; /* nodes that are being added */
	bool has_followed;      /* a leader, since it was last told that it is removed */
};

extern const struct consensus_handlers members_handlers;

/* Carry out what found.h has decided: write the record, and open what a member has. */
int members_settle(struct members *members, struct cell_error *err);
/* Whether this node is to be a member, and the cell starts with it. */
int members_set_wanted(struct members *members, bool is_wanted, struct cell_error *err);
/* Look whether the owner has deployed the cell here. */
void members_check_wanted(struct members *members);
/* The other nodes of the mesh; found.h is told, too. */
int members_learn_nodes(struct members *members, struct cell_call *call,
			struct nodes *ret_nodes);

/* announce.c, on the leader: tell all nodes of the mesh that there is a cluster. */
void announce_task(struct cell_call *call, void *userdata);

/* contact.c: keep TROUBLE_MINORITY up to date, and look for a successor of the cluster. */
void contact_task(struct cell_call *call, void *userdata);
/* Why the other members may work on although this one reaches none; NULL = no such reason. */
const char *contact_doubt(const struct members *members, struct cell_call *call);
/* For a round, with the members as USERDATA: NODE may be in such a successor. */
void contact_hear(void *userdata, const char *node,
		  const struct consensus_standing *standing);

/* admit.c: add NODE in the background, if this member leads. */
void admit_seeker(struct members *members, const char *node);
/* On the leader: tell the cluster if its node was renamed. */
int admit_own_name(struct members *members, struct cell_call *call);
