#include "home.h"

#include "memory.h"

#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

static const char *find(const char *variable, const char *fallback, const char *name)
{
	const char *base = getenv(variable), *home = getenv("HOME");

	/* The specification says to ignore relative paths. */
	if (base && base[0] == '/')
		return string_format("%s/cell/%s", base, name);
	if (!home || home[0] != '/') {
		const struct passwd *user = getpwuid(getuid());

		home = user ? user->pw_dir : "/nonexistent";
	}
	return string_format("%s/%s/cell/%s", home, fallback, name);
}

const char *home_config(const char *name)
{
	return find("XDG_CONFIG_HOME", ".config", name);
}

const char *home_cache(const char *name)
{
	return find("XDG_CACHE_HOME", ".cache", name);
}

const char *home_data(const char *name)
{
	return find("XDG_DATA_HOME", ".local/share", name);
}
