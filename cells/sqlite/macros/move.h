/*
 * The tables of a renamed cell move to its new store together with their file. Both stores
 * find the file while its catalog changes, and then its folder gets the new name.
 */
#pragma once

#include "../sqlite.h"

/* Before the transaction: if the N declarations in ALL take tables of another store, give
 * their store that file. Refuses unless they take all of its tables. Waits. */
int move_begin(struct driver_provision *all, size_t n);
