/* On the leader: carries out what member/voters.h decides. */
#pragma once

struct checks;
struct consensus;

/* This node has become a member. 0 or -ENOMEM. */
int staffing_start(struct consensus *consensus);

/* The owner has taken NODE's vote. It gets no new one for ten minutes. */
void staffing_spare(struct consensus *consensus, const char *node);

/* On the leader: report five servers that have fewer voters. It waits. */
int staffing_check(struct checks *checks, const struct consensus *consensus);
