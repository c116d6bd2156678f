#include <cell/internal/xdg.h>

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const struct {
	const char *variable, *below_home;
} folders[] = {
	[XDG_CONFIG] = { "XDG_CONFIG_HOME", ".config" },
	[XDG_CACHE] = { "XDG_CACHE_HOME", ".cache" },
	[XDG_DATA] = { "XDG_DATA_HOME", ".local/share" },
};

static const char *home(void)
{
	const char *path = getenv("HOME");
	const struct passwd *user;

	if (path && path[0] == '/')
		return path;
	user = getpwuid(getuid());
	return user ? user->pw_dir : "/nonexistent";
}

char *xdg_path(char out[static PATH_MAX], enum xdg_folder folder, const char *name)
{
	const char *base = getenv(folders[folder].variable);

	/* The specification says to ignore relative paths. */
	if (base && base[0] == '/')
		(void)snprintf(out, PATH_MAX, "%s/cell/%s", base, name);
	else
		(void)snprintf(out, PATH_MAX, "%s/%s/cell/%s", home(),
			       folders[folder].below_home, name);
	return out;
}
