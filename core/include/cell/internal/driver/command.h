/* The actions that the commands of all driver cells have. Both know --json. */
#pragma once

struct command;

int driver_command_status(struct command *command, const char *cell);
int driver_command_rotate_key(struct command *command, const char *cell);
