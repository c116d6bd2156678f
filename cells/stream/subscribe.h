/* The groups that the marks of a program's schema ask for. */
#pragma once

#include "stream.h"

struct ops_schema_report;

struct subscription {
	struct topics_group group;
	const struct schema_method *method;
};

struct subscriptions {
	struct schema *schema;
	struct subscription *items; /* in the call, and they point into the report */
	size_t n;
};

/* Fill the zeroed ALL from REPORT, the schema of CELL. Never waits. */
int subscriptions_read(struct subscriptions *all, struct cell_call *call, const char *cell,
		       const struct ops_schema_report *report);
void subscriptions_deinit(struct subscriptions *all);

/* The one of ALL that is the group NAME of TOPIC, or NULL. */
struct subscription *subscriptions_find(const struct subscriptions *all, const char *topic,
					const char *name);

int subscription_declare(struct stream *self, struct cell_call *call,
			 const struct subscription *it);
/* The same for GROUP, which has a method and a schema, and must last for the call. */
int subscription_declare_stored(struct stream *self, struct cell_call *call,
				const struct topics_group *group);
