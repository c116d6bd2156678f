/* For each line "ZONE|CRON|SECONDS|N" of its input, it prints the next N due times. */
#include "jobs/cron.h"

#include <cell/internal/zone.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int main(void)
{
	char line[512];

	while (fgets(line, sizeof line, stdin)) {
		char *rest = line;
		const char *zone = strsep(&rest, "|"), *text = strsep(&rest, "|");
		struct cell_error err;
		struct cron cron;
		size_t offset;
		int64_t at_s;

		if (!rest)
			return 2;
		if (zone_check(zone, &err) < 0 ||
		    cron_parse(&cron, text, &offset, &err) < 0) {
			printf("error: %s\n", err.text);
			continue;
		}
		at_s = strtoll(strsep(&rest, "|"), NULL, 10);
		for (long n = rest ? strtol(rest, NULL, 10) : 1; n > 0; n--) {
			at_s = cron_next(&cron, at_s, zone_offset, zone);
			printf("%" PRId64 " ", at_s);
		}
		printf("\n");
	}
	return 0;
}
