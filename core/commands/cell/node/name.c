#include "name.h"

#include <cell/internal/file.h>
#include <cell/internal/identity.h>
#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATH_SIZE (PATH_MAX + 32)

int name_check(const char *name, struct cell_error *err)
{
	size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789._-");

	if (len > 0 && len < SETUP_NAME_SIZE && !name[len] && name[0] != '.')
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "'%.60s' is not a valid node name: letters, digits, '.', '_' and "
			 "'-', at most 63",
			 name);
}

static char *path_of(const struct setup *setup, const char *name, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/%s", setup->statedir, name);
	return out;
}

static bool stored_find(const struct setup *setup, char out[SETUP_NAME_SIZE])
{
	char path[PATH_SIZE];

	if (file_read(path_of(setup, OWN_NAME, path), out, SETUP_NAME_SIZE) <= 0)
		return false;
	out[strcspn(out, "\n")] = '\0';
	return true;
}

static bool own_key_find(const struct setup *setup, char out[IDENTITY_TEXT_SIZE])
{
	struct identity identity;
	struct cell_error ignored;
	char path[PATH_SIZE];

	if (!path_exists(path_of(setup, "gateway/key", path)) ||
	    identity_load(&identity, path, &ignored) < 0)
		return false;
	identity_print(out, identity.key);
	identity_wipe(&identity);
	return true;
}

/* The name on the line with this node's key. */
static bool listed_find(const struct setup *setup, char out[SETUP_NAME_SIZE])
{
	char path[PATH_SIZE], own[IDENTITY_TEXT_SIZE], key[64], *line = NULL;
	bool is_found = false;
	size_t size = 0;
	FILE *file;

	if (!own_key_find(setup, own))
		return false;
	file = fopen(path_of(setup, "gateway/members", path), "re");
	if (!file)
		return false;
	while (!is_found && getline(&line, &size, file) > 0)
		is_found =
			sscanf(line, "%63s %*s %63s", out, key) == 2 && strcmp(key, own) == 0;
	free(line);
	(void)fclose(file);
	return is_found;
}

bool name_find_in_state(const struct setup *setup, char out[SETUP_NAME_SIZE])
{
	return stored_find(setup, out) || listed_find(setup, out);
}

bool name_find(const struct setup *setup, char out[SETUP_NAME_SIZE])
{
	return setup_conf_name(setup, out) || name_find_in_state(setup, out);
}

int name_store(const struct setup *setup, const char *name, struct cell_error *err)
{
	char path[PATH_SIZE], text[SETUP_NAME_SIZE + 1];
	int len = snprintf(text, sizeof text, "%s\n", name);
	int r = setup_make_own_folder(setup, err);

	if (r < 0)
		return r;
	r = path_put(path_of(setup, OWN_NAME, path), text, (size_t)len, 0644,
		     PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? path_fail(err, r, "write", path) : 0;
}

int name_recover(const struct setup *setup, struct cell_error *err)
{
	char name[SETUP_NAME_SIZE];

	if (setup_conf_name(setup, name) || stored_find(setup, name) ||
	    !listed_find(setup, name))
		return 0;
	return name_store(setup, name, err);
}
