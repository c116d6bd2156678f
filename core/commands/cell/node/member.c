#include "member.h"

#include "name.h"

#include <cell/error.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int member_check_name(const struct setup *setup, const char *name, struct cell_error *err)
{
	char path[PATH_MAX + 32], own[SETUP_NAME_SIZE], member[SETUP_NAME_SIZE], state[16];
	char *line = NULL;
	bool is_member = false;
	unsigned others = 0;
	size_t size = 0;
	FILE *file;

	if (!name_find(setup, own))
		return 0;
	(void)snprintf(path, sizeof path, "%s/gateway/members", setup->statedir);
	file = strcmp(own, name) == 0 ? NULL : fopen(path, "re");
	if (!file)
		return 0;
	while (getline(&line, &size, file) > 0) {
		if (sscanf(line, "%63s %15s", member, state) != 2 ||
		    strcmp(state, "member") != 0)
			continue;
		is_member = is_member || strcmp(member, own) == 0;
		others += strcmp(member, own) != 0;
	}
	free(line);
	(void)fclose(file);
	/* Called otherwise already, it may take its name back; the gateway knows which it
	 * was. */
	if (!is_member || others == 0)
		return 0;
	return cell_fail(
		err, CELL_FAILED_PRECONDITION,
		"the other nodes of its mesh know this one as '%s', and a member keeps its "
		"name (to rename it: cell gateway leave, then join again)",
		own);
}
