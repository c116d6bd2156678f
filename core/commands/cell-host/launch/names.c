#include "names.h"

#include "../../../runtime/machine/launcher.h"

#include <stdio.h>
#include <stdlib.h>

/* Far more than are kept, so that a forgotten address does not soon mean another name. */
#define ADDRESSES 65000

static bool matches_star(const struct names *names, const char *name)
{
	struct host_rule server, rule;

	if (host_rule_parse(&server, name) || server.kind != HOST_RULE_NAME)
		return false;
	for (size_t i = 0; i < names->n_hosts; i++)
		if (!host_rule_parse_any(&rule, names->hosts[i]) &&
		    (rule.kind == HOST_RULE_ANY || host_rule_has_host(&rule, &server)))
			return true;
	return false;
}

static uint32_t address_of(uint64_t serial)
{
	return PROXY_FIRST_MATCH + 1 + (uint32_t)(serial % ADDRESSES);
}

uint32_t names_address(struct names *names, const char *name)
{
	const uint32_t listed = proxy_name_address(names->hosts, names->n_hosts, name);
	char *copy, **slot;

	if (listed || !matches_star(names, name))
		return listed;
	for (uint64_t age = 1; age <= names->n_matched && age <= NAMES_MATCHED_MAX / 2;
	     age++) {
		const uint64_t serial = names->n_matched - age;

		if (strcmp(names->matched[serial % NAMES_MATCHED_MAX], name) == 0)
			return address_of(serial);
	}
	copy = strdup(name);
	if (!copy)
		return 0;
	slot = &names->matched[names->n_matched % NAMES_MATCHED_MAX];
	free(*slot);
	*slot = copy;
	return address_of(names->n_matched++);
}

void names_reverse(const struct names *names, uint32_t address, char out[static 254])
{
	const uint32_t index = address - PROXY_FIRST_NAME;
	struct host_rule rule;

	out[0] = '\0';
	if (index < names->n_hosts && !host_rule_parse_any(&rule, names->hosts[index]) &&
	    rule.kind == HOST_RULE_NAME) {
		memcpy(out, rule.name, sizeof rule.name);
		return;
	}
	for (uint64_t age = 1; age <= names->n_matched && age <= NAMES_MATCHED_MAX; age++) {
		const uint64_t serial = names->n_matched - age;

		if (address_of(serial) != address)
			continue;
		(void)snprintf(out, 254, "%s", names->matched[serial % NAMES_MATCHED_MAX]);
		return;
	}
}

void names_deinit(struct names *names)
{
	for (size_t i = 0; i < NAMES_MATCHED_MAX; i++)
		free(names->matched[i]);
}
