/* Any text as a word of `[sandbox] hosts`. Addresses read as libc reads them. */
#include "egress/rules.h"

#include <arpa/inet.h>
#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *word = strndup(size ? (const char *)data : "", size);
	const struct rules rules = { .words = (const char *const[]){ word }, .n = 1 };
	uint8_t ours[16], libcs[16] = { [10] = 0xff, 0xff };
	struct host_rule rule;

	cell_assert(word);
	if (inet_pton(AF_INET, word, libcs + 12) == 1 ||
	    inet_pton(AF_INET6, word, libcs) == 1)
		cell_assert(host_address_parse(ours, word) && memcmp(ours, libcs, 16) == 0);
	else
		cell_assert(!host_address_parse(ours, word));
	if (!host_rule_parse(&rule, word)) {
		cell_assert((rules_access(&rules, &rule) == ACCESS_LISTED) ==
			    (rule.kind == HOST_RULE_NAME || rule.kind == HOST_RULE_ADDRESS));
		cell_assert(rule.kind != HOST_RULE_ADDRESS ||
			    rules_allow_address(&rules, &rule, rule.address));
	}
	free(word);
	return 0;
}
