#include "settings.h"

#include <cell/defaults.h>
#include <cell/internal/foreign.h>
#include <string.h>

void settings_init(struct settings *conf)
{
	*conf = (struct settings){
		.node = "node",
		.macro = "macro", /* a default of node.conf */
		.sandbox = SANDBOX_BWRAP,
	};
	conf->limits = conf->limits_owner = conf->limits_boot = conf->limits_node =
		quota_defaults;
	conf->limits_owner.section = "owner";
	conf->limits_node.max[QUOTA_CONNECTIONS] = CELL_QUOTA_NODE_CONNECTIONS;
}

bool settings_is_node(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= SETTINGS_NODE_MAX && name[0] != '.' &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
			    "0123456789._-") == len;
}

bool settings_is_place(const char *name)
{
	struct foreign_place place;

	return settings_is_node(name) || foreign_parse(&place, name);
}

bool settings_list_has(const char *list, const char *word)
{
	size_t len = strlen(word);

	for (;;) {
		size_t n;

		list += strspn(list, SETTINGS_BLANKS);
		n = strcspn(list, SETTINGS_BLANKS);
		if (n == 0)
			return false;
		if ((n == len && memcmp(list, word, n) == 0) || (n == 1 && *list == '*'))
			return true;
		list += n;
	}
}

bool settings_grant(const struct settings *conf, const char *list, const char *node)
{
	return settings_list_has(list, node) || settings_list_has(conf->servers, node);
}

const struct quota_limits *settings_limits(const struct settings *conf, const char *owner,
					   const struct quota_limits *of_kind)
{
	for (size_t i = 0; i < conf->n_quotas; i++)
		if (strcmp(conf->quotas[i].owner, owner) == 0)
			return &conf->quotas[i].limits;
	return of_kind;
}
