/*
 * The address of a repository: an absolute path, a file://, ssh:// or https:// URL, or
 * [USER@]HOST:PATH for ssh. Pure.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

#define ADDRESS_MAX 1024

/* Returns 0, or CELL_INVALID_ARGUMENT with the cause. */
int address_check(const char *address, struct cell_error *err);

/* The folder that ADDRESS names; NULL if it is on a server. */
const char *address_folder(const char *address);

/* Whether a user who types TEXT means a folder. The path may be relative. */
bool address_is_path(const char *text);
