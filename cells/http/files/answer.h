/* The answer to a request for a file, by RFC 9110. Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* The headers of a request; NULL or 0 for one that it lacks. Times are seconds since 1970. */
struct conditions {
	const char *if_match, *if_none_match, *if_range, *range;
	int64_t if_modified_since, if_unmodified_since, if_range_time;
};

struct answer {
	unsigned status; /* 200, 206, 304, 412 or 416 */
	uint64_t offset, len;
};

struct answer answer_choose(const struct conditions *asked, const char *etag,
			    int64_t modified_s, uint64_t size);

/* Whether HEADER, an Accept-Encoding, names CODING with a weight above 0. */
bool answer_accepts(const char *header, const char *coding);

/* The Content-Type for the end of PATH. */
const char *answer_type(const char *path);
