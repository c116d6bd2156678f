/* Any text as a word of `[sandbox] hosts`. A server's word allows that server. */
#include "egress/rules.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *word = strndup(size ? (const char *)data : "", size);
	const struct rules rules = { .words = (const char *const[]){ word }, .n = 1 };
	struct host_rule rule;

	if (word && !host_rule_parse(&rule, word)) {
		cell_assert(rules_allow_server(&rules, &rule) ==
			    (rule.kind == HOST_RULE_NAME || rule.kind == HOST_RULE_ADDRESS));
		cell_assert(rules_allow_address(&rules, rule.address, rule.port) ==
			    (rule.kind == HOST_RULE_RANGE || rule.kind == HOST_RULE_ADDRESS));
	}
	free(word);
	return 0;
}
