/* Scans order text by its bytes. An index with another collation cannot give that order. */
#pragma once

#include "../postgres.h"

/* Log the index that SCAN lacks, if it does; once for a view. Waits. */
int order_advise(struct driver_session *s, const struct driver_scan *scan);
