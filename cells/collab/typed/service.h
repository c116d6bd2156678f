/* The service Members. Its SELF is the struct collab. */
#pragma once

#include <collab.cell.h>

extern const struct collab_members_handlers members_handlers;
