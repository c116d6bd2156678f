#include "home.h"

#include "memory.h"

#include <cell/internal/xdg.h>

static const char *find(enum xdg_folder folder, const char *name)
{
	char path[PATH_MAX];

	return string_copy(xdg_path(path, folder, name));
}

const char *home_config(const char *name)
{
	return find(XDG_CONFIG, name);
}

const char *home_cache(const char *name)
{
	return find(XDG_CACHE, name);
}

const char *home_data(const char *name)
{
	return find(XDG_DATA, name);
}
