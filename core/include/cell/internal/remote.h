/*
 * --env NAME: a command runs on a server of that environment, through the user's ssh.
 *
 * The server's login shell gets `cell --remote MODE WORD...`. The words are encoded, so that
 * no shell can take them for anything but text. The first is the environment's name, and the
 * others are the arguments of `cell`.
 */
#pragma once

#include <cell/internal/app_file.h>
#include <cell/internal/command.h>

#define REMOTE_OPTION "--remote"
/* The modes. With the second, standard input is a tar file, and the command runs in it. */
#define REMOTE_RUN        "run"
#define REMOTE_WITH_FILES "unpack"

/* On a server, it has the name of the environment for which the command was sent. */
#define REMOTE_VARIABLE "CELL_REMOTE_ENV"

/*
 * The first argument of `cell` is this and USER@HOST, and a later one is the real --env. So an
 * older server ignores the sender. A newer one puts it into the variable.
 */
#define REMOTE_SENDER_PREFIX   "--env=sender:"
#define REMOTE_SENDER_VARIABLE "CELL_REMOTE_SENDER"
/* The application whose file has named the environment follows the sender, in the same way. */
#define REMOTE_APP_PREFIX   "--env=app:"
#define REMOTE_APP_VARIABLE "CELL_REMOTE_APP"

/* Whether COMMAND has --env, and has not reached a server of that environment yet. */
bool remote_is_wanted(const struct command *command);

/*
 * Run `cell` with the WORDS, which end with NULL, on the first server of ENV that answers.
 * Unless FILES is -1, it is a descriptor of a compressed tar file, which the command gets
 * as its folder. Blocks. Reports its own failures, and returns an exit code.
 */
int remote_run(struct command *command, const struct app_env *env, char *const *words,
	       int files);

/* The server's side: ARGS follow REMOTE_OPTION, and end with NULL. Returns an exit code. */
int remote_serve(char **args);

/* ---- pure ---- */

/* WORD in characters that are plain in every shell. NULL without memory. */
const char *remote_word_encode(struct cell_arena *arena, const char *word);

/* Decode WORD in place. False if remote_word_encode() has not made it. */
bool remote_word_decode(char *word);
