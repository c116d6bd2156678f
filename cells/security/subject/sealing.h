/* The key file outlasts a restore, so it knows that accounts must be sealed. */
#pragma once

#include "subjects.h"

/*
 * Ask the cell of the accounts, if it runs, and set `sealing_trouble`. Returns an error if
 * there is trouble or no answer. Waits.
 */
int sealing_check(struct cell_call *call, struct subjects *subjects);
