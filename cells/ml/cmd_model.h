/* The verbs of `cell ml` for ONNX models. Each returns 0, or an error for command_end(). */
#pragma once

#include <cell/internal/show.h>

/* PLACE is a folder, a URL or "system"; NULL shows the setting. TOKEN_SECRET may be NULL. */
int cmd_runtime(struct command *command, const char *place, const char *token_secret,
		bool allow_personal);

/* Show TRAININGS as HOW says, and this node's ONNX models with them. Takes TRAININGS. */
int cmd_list_with(struct command *command, json_t *trainings, const struct show *how);

/* Show the loaded versions of the ONNX model NAME, or CELL/NAME. */
int cmd_show_loaded(struct command *command, const char *name);
