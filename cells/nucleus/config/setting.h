/* One setting of the mesh on one node: which value counts there. Pure. */
#pragma once

#include "config.cell.h"

/* Whether `[settings] kind` of the shipped CELL is KIND. */
bool setting_is_kind(const char *cell, const char *kind);

/* Whether NAME is that of the receivers of alerts, which belong to no cell. */
bool setting_is_alert(const char *name);

/* The cell that follows the setting NAME. */
const char *setting_reader(const char *name);

/* One of CELL that has no value. */
struct config_setting setting_empty(const char *cell);

/* That of CELL in COPY; else an empty one. */
struct config_setting setting_find(const struct config_copy *copy, const char *cell);

/* Whether the node obeys its own files, and not the mesh. */
bool setting_is_local(const struct config_setting *setting);

/* Whether it does so without a refusal: the value waits to be shared. */
bool setting_is_pending(const struct config_setting *setting);

/* The node's files did not begin from the mesh's present value. */
bool setting_is_stale(const struct config_setting *setting);

/* The node follows the mesh, and its files must be written. */
bool setting_is_behind(const struct config_setting *setting);

/* What the node obeys. */
const char *setting_in_force(const struct config_setting *setting);

/* The node's files say what `own` and `own_hidden` of NOW have. */
void setting_note_own(struct config_setting *setting, const struct config_setting *now);

/* NODE takes the mesh's part of FROM. */
void setting_take(struct config_setting *setting, const struct config_setting *from,
		  const char *node);

/* The next value of the mesh, if the node's own becomes that. */
struct config_setting setting_from_own(const struct config_setting *setting);

/* Whether the parts that consensus has are equal. */
bool setting_equals(const struct config_setting *a, const struct config_setting *b);

/* Whether the files of two nodes say the same. */
bool setting_own_equals(const struct config_setting *a, const struct config_setting *b);
