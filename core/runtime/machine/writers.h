/*
 * Who may write to a file or folder that only its owner should change.
 */
#pragma once

#include <stdbool.h>
#include <sys/stat.h>

/*
 * Whether somebody other than the owner may. Many systems give each user a group of their own
 * and a umask of 002: a group of the owner's name without other members is the owner.
 */
bool others_may_write(const struct stat *st);
