/*
 * The address of a repository: an absolute path, a file://, ssh:// or https:// URL, or
 * [USER@]HOST:PATH for ssh. Pure.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

#define ADDRESS_MAX 1024

#define ADDRESS_HAS_SECRET                                                                   \
	"the address contains a user or a password; leave them to a git credential helper"

/* Returns 0, or CELL_INVALID_ARGUMENT with the cause. */
int address_check(const char *address, struct cell_error *err);

/* ADDRESS without a password, and for https without a user, which may be a token. */
const char *address_without_secrets(const char *address);

/*
 * What to tell users, if the publisher wrote WRITTEN and git's insteadOf makes it REWRITTEN.
 * A rule that stays on one host is only the publisher's way in, such as ssh for https.
 */
const char *address_for_users(const char *written, const char *rewritten);

/* The folder that ADDRESS names; NULL if it is on a server. */
const char *address_folder(const char *address);

/* Whether a user who types TEXT means a folder. The path may be relative. */
bool address_is_path(const char *text);
