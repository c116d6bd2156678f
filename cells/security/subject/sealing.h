/* The key file outlasts a restore, so it knows that accounts must be sealed. */
#pragma once

#include "subjects.h"

/*
 * Ask the cell of the accounts, and set `sealing_trouble`. Only a new peer, which may be of
 * an earlier release, makes it start that cell. Returns an error if there is trouble or no
 * answer. Waits.
 */
int sealing_check(struct cell_call *call, struct subjects *subjects);
