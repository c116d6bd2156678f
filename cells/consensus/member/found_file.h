/* What a node has promised, and whose member it is, in the file `member` of its state folder.
 */
#pragma once

#include "found.h"

/*
 * The record of DIR; if there is none, a new one, with random names, that is not written yet.
 * CELL_DATA_LOSS: the file is damaged. CELL_FAILED_PRECONDITION: it has a later format.
 */
int found_load(struct found_record *ret_record, const char *dir, struct cell_error *err);

/* Durable when it returns 0; the old one otherwise. Waits for the disk. */
int found_save(const struct found_record *record, const char *dir, struct cell_error *err);
