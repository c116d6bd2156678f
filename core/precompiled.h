/* What most sources include. gcc reads it once for the whole build; see optimize.mk. */
#include <cell/cell.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
