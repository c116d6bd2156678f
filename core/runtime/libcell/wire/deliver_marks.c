#include <cell/internal/deliver.h>

#include <stdio.h>

const char *deliverer_of(struct descriptor_marks marks)
{
	char number[sizeof "4294967295"];
	struct part mark;

	while (descriptor_next_mark(&marks, 0, &mark)) {
		(void)snprintf(number, sizeof number, "%u", (unsigned)mark.field);
		for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
			if (facts_have_role(it, ROLE_DELIVERER) &&
			    facts_have(it, "deliver", "marks", number))
				return it->name;
	}
	return NULL;
}
