/* What only `cell health` needs of <cell/internal/old_libcell.h>. */
#pragma once

#include <cell/internal/old_libcell.h>

/* Of the one file PATH. Blocks. */
enum libcell_age libcell_age_of_file(const char *path);
