#include <cell/internal/zone.h>

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define FOLDER     "/usr/share/zoneinfo/"
#define NAME_BYTES 64
#define LETTERS    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/_+-"

/* libc takes an unknown zone for UTC, without a word. */
int zone_check(const char *zone, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char path[sizeof FOLDER + NAME_BYTES], *bytes;
	size_t len = strlen(zone);

	if (!len)
		return 0;
	(void)snprintf(path, sizeof path, FOLDER "%s", zone);
	if (len <= NAME_BYTES && strspn(zone, LETTERS) == len &&
	    path_read(path, 1 << 20, &arena, &bytes, &len, NULL) == 0 &&
	    strncmp(bytes, "TZif", 4) == 0)
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT, "there is no time zone \"%.64s\"; %s",
			 zone,
			 path_exists(FOLDER "UTC") ? "write one of " FOLDER
						     ", such as \"Europe/Oslo\""
						   : "install the package tzdata");
}

int32_t zone_offset(const char *zone, int64_t at_s)
{
	static char current[sizeof ":" FOLDER + NAME_BYTES];
	const size_t at_name = sizeof ":" FOLDER - 1;
	const time_t at = at_s;
	struct tm local;

	if (!*zone)
		return 0;
	if (strcmp(current + at_name, zone) != 0) {
		(void)snprintf(current, sizeof current, ":" FOLDER "%s", zone);
		(void)setenv("TZ", current, 1);
		tzset();
	}
	return localtime_r(&at, &local) ? (int32_t)local.tm_gmtoff : 0;
}
