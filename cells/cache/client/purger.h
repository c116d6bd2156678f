/*
 * The task that turns the changes of one process into purges, and stores them in the outbox.
 *
 * A CDN may keep a reply only while a process watches its tables. So a process purges all
 * replies of its cell when it stops, and whenever its watches begin: it cannot know what has
 * changed before, or what a crashed process had not stored yet.
 */
#pragma once

#include "process.h"

/* Whether the changes that MEMO hears of now will reach a CDN. */
bool purger_is_ready(const struct memo *memo);
