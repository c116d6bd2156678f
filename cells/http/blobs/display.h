/* How a browser may show an object. A stranger may have chosen its bytes and type. Pure. */
#pragma once

#include <cell/arena.h>

/* Whether no browser runs the scripts of an object of TYPE in our origin. */
bool display_is_passive(const char *type);

/* The Content-Type: TYPE, unless a page could load the object as its code or style. */
const char *display_type(const char *type);

/* The Content-Disposition that saves an object as NAME, by RFC 6266. NULL without memory. */
const char *display_attachment(struct cell_arena *arena, const char *name);
