/* For helpers that also run outside of Check. */
#pragma once

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

/* Unless OK, print WHAT and errno, and abort. */
static inline void must(bool ok, const char *what)
{
	if (ok)
		return;
	perror(what);
	abort();
}
