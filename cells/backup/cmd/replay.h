/* cell restore --to: the base of a chain, and then its rounds up to a time. All block. */
#pragma once

#include "mesh.h"

struct replay {
	json_t *rounds; /* the `nodes` of each, with their offsets in FD */
	int fd;         /* has the files of those rounds, one after the other */
	uint64_t base_ms, time_ms;
	uint64_t unnoted_ms; /* up to then, a lone server may have run schedules; or 0 */
	json_t *schedules;   /* of the last of those rounds, or NULL; see schedules.h */
	/* The newest round that was read. It names the key file, and the forgotten subjects.
	 */
	json_t *newest;
	int newest_fd;
};

/* PATH is a folder of --continuous, or one of its full backups. */
int replay_restore(struct command *command, const struct backup_options *options,
		   const char *path);

/* Warn if the backup at PATH has changes beside it, which a restore without --to leaves out.
 */
void replay_warn_unused(struct command *command, const char *secret, const char *path);

/* Whether the restored data is newer than the full backup. REPLAY may be NULL. */
bool replay_has_rounds(const struct replay *replay);

/* Add to STEP what N_SERVERS must know of schedules. REPLAY may be NULL, also for the next.
 */
void replay_describe(const struct replay *replay, size_t n_servers, json_t *step);
/* Say which times of schedules may lack their run. */
void replay_warn_schedules(struct command *command, const struct replay *replay,
			   size_t n_servers);

/* The time of the data that is restored: by REPLAY, or if that is NULL by CONTENTS. */
const char *replay_time(struct command *command, const struct replay *replay,
			const json_t *contents);

/* Give the rounds to MAIN, whose stage has the base. REPLAY may be NULL. */
int replay_send(const struct replay *replay, struct servers *servers, struct server *main,
		struct bar *bar);

/* ---- part_replay.c: the two steps of that, with the stage as the current folder ---- */

/* Unpack one part of a round from the session's file, and collect its changes. */
int part_replay_take(struct part *part);
/* Carry out the collected changes. */
int part_replay_apply(struct part *part);
