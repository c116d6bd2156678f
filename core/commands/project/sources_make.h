/*
 * Gets the compile commands from a dry run of the project's makefile, for projects that
 * have not been built yet.
 */
#pragma once

#include "sources.h"

/*
 * Add to ALL what make(1) would let cellc compile in PROJECT, with its words. Nothing is
 * built: make only prints its commands. Without a makefile, or if it does not get that far,
 * nothing is added.
 */
void sources_from_make(struct sources *all, const struct project *project,
		       struct cell_arena *arena);
