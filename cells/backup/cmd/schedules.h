/*
 * The schedules of programs in a continuous backup. Their rows are local, so no round has
 * them. But servers note in consensus which times are taken, and which runs are unfinished or
 * have failed. The main part of a round saves these keys. All functions block.
 *
 * Its member SCHEDULES_MEMBER is an object with each key, and the value as a string. Its
 * cursor then has `schedules`: an array of those that have taken a time during the snapshots.
 */
#pragma once

#include "mesh.h"

#define SCHEDULES_MEMBER "online/schedules.json"
/* In the stage: that of the last round. */
#define SCHEDULES_NEWEST SCHEDULES_MEMBER ".newest"

/* Before the snapshots: read the keys. *RET_KEYS is new, or NULL if this part saves none. */
int schedules_begin(struct saving *saving, json_t **ret_keys);
/* After them: read the keys again, and save both readings. KEYS may be NULL. */
int schedules_save(struct saving *saving, json_t *keys);

/* Give consensus the keys of the last round, which are in the file PATH. */
int schedules_restore_keys(struct command *command, const char *path);
