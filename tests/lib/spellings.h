/* The spellings of cell-settings(5), for the test of each file that has such a key. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "test.h"

/* Those of a list mean the same. */
#define SPELLINGS(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define SPELLINGS_YES  SPELLINGS("yes", "Yes", "true", "TRUE", "on")
#define SPELLINGS_NO   SPELLINGS("no", "NO", "false", "False", "off")
#define SPELLINGS_50   SPELLINGS("50", "050", "+50")
#define SPELLINGS_2M   SPELLINGS("2M", "2m", "2MB", "2MiB", "2048K", "2097152")
#define SPELLINGS_6S   SPELLINGS("6s", "6000ms", "0.1m", "0.1min")

/* For each of SPELLINGS, PARSE accepts "KEY = spelling", and then CLAIM holds. */
#define spellings_check(parse, key, spellings, claim)                                        \
	for (const char *const *at = (spellings); *at; at++) {                               \
		char line[128];                                                              \
                                                                                             \
		(void)snprintf(line, sizeof line, "%s = %s\n", key, *at);                    \
		ck_assert_msg((parse)(line) == 0 && (claim), "%s", line);                    \
	}
