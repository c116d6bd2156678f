#include <cell/internal/xdg.h>

#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct {
	const char *variable, *below_home;
} folders[] = {
	[XDG_CONFIG] = { "XDG_CONFIG_HOME", ".config" },
	[XDG_CACHE] = { "XDG_CACHE_HOME", ".cache" },
	[XDG_DATA] = { "XDG_DATA_HOME", ".local/share" },
};

/* The specification says to ignore relative paths. Others must leave room for what is below.
 */
static bool is_usable(const char *path)
{
	return path && path[0] == '/' && strlen(path) < PATH_MAX - NAME_MAX;
}

char *xdg_base(char out[static PATH_MAX], enum xdg_folder folder)
{
	const char *base = getenv(folders[folder].variable), *home = getenv("HOME");

	if (is_usable(base))
		(void)snprintf(out, PATH_MAX, "%s", base);
	else if (is_usable(home))
		(void)snprintf(out, PATH_MAX, "%s/%s", home, folders[folder].below_home);
	else
		return NULL;
	return out;
}

char *xdg_path(char out[static PATH_MAX], enum xdg_folder folder, const char *name)
{
	size_t len;

	if (!xdg_base(out, folder)) {
		const struct passwd *user = getpwuid(getuid());

		(void)snprintf(out, PATH_MAX, "%s/%s",
			       user && is_usable(user->pw_dir) ? user->pw_dir
							       : "/nonexistent",
			       folders[folder].below_home);
	}
	len = strlen(out);
	(void)snprintf(out + len, PATH_MAX - len, "/cell/%s", name);
	return out;
}
