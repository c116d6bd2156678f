/* What db:: and postgres:: tell other providers about a table: reader.Facts. */
#pragma once

#include "declare.h"

#define ANSWER_FACT "table"

/* Remember the table that READ plans, for table_answer(). Returns 0 or -ENOMEM. */
int answer_remember(const struct read *read);

/* Give the fact of READ, which is DECLARED. Returns 0 or -ENOMEM. */
int answer_give(const struct read *read, const struct declared *declared);
