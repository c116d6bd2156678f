/*
 * The deployed cells whose releases declare a topic hold its settings. They may differ, as
 * during a rollout. The topic then has the settings that suit all of them, on every node.
 * Pure.
 */
#pragma once

#include "stream.cell.h"

/*
 * Change SETTINGS so that they also keep and allow all that OTHER does. New lists are in
 * ARENA. False without memory.
 */
bool settings_widen(struct stream_settings *settings, const struct stream_settings *other,
		    struct cell_arena *arena);

/* The longer one. 0 is for ever. */
uint64_t retention_longer(uint64_t a_ms, uint64_t b_ms);

bool holders_have(const struct stream_topic *topic, const char *cell);

/*
 * Let CELL hold TOPIC with SETTINGS, or with NULL no longer. *RET_MERGED is what all holders
 * then need, or NULL if there are none. False without memory.
 */
bool holders_put(struct stream_topic *topic, const char *cell,
		 const struct stream_settings *settings, struct cell_arena *arena,
		 struct stream_settings **ret_merged);
