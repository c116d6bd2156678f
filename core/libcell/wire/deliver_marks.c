#include <cell/internal/deliver.h>

#include <stdio.h>

const char *deliverer_of(struct part options)
{
	char number[sizeof "4294967295"];
	struct part mark;

	while (part_next(&options.at, options.end, &mark)) {
		(void)snprintf(number, sizeof number, "%u", (unsigned)mark.field);
		for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
			if (facts_have_role(it, ROLE_DELIVERER) &&
			    facts_have(it, "deliver", "marks", number))
				return it->name;
	}
	return NULL;
}
