#include "answer.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define PLANS_MAX 256

struct plan {
	char name[TOPIC_NAME_MAX + 1];
	size_t len;
	uint8_t declared[];
};

static struct plan *plans[PLANS_MAX];
static size_t n_made;

static struct plan **plan_find(const char *name)
{
	for (size_t i = 0; i < PLANS_MAX && plans[i]; i++)
		if (strcmp(plans[i]->name, name) == 0)
			return &plans[i];
	return NULL;
}

int answer_remember(const char *name, struct cell_bytes declared)
{
	struct plan *plan = malloc(sizeof *plan + declared.len), **place;

	if (!plan)
		return -ENOMEM;
	(void)snprintf(plan->name, sizeof plan->name, "%s", name);
	plan->len = declared.len;
	memcpy(plan->declared, declared.at, declared.len);
	place = plan_find(name);
	if (!place)
		place = &plans[n_made++ % PLANS_MAX];
	free(*place);
	*place = plan;
	return 0;
}

int answer_query(struct cell_call *call, void *self, const struct macro_query *query,
		 struct macro_query_result *ret_result)
{
	const char *name = text_after(query->key, "topic ");
	struct plan **plan = name ? plan_find(name) : NULL;
	const struct topic *live = name ? topic_named(self, name) : NULL;
	struct cell_bytes value;

	ret_result->outcome = MACRO_QUERY_RESULT_OUTCOME_UNKNOWN;
	if (plan)
		value = (struct cell_bytes){
			.len = (*plan)->len,
			.at = arena_copy(cell_arena(call), (*plan)->declared, (*plan)->len)
		};
	else if (live)
		value = message_encode(cell_arena(call), &stream_topic_type,
				       &(struct stream_topic){
					       .name = name,
					       .n_fields = live->declared.n_fields,
					       .fields = live->declared.fields });
	else
		return 0;
	if (!value.at)
		return no_memory(cell_error_slot(call), "the answer");
	*ret_result = (struct macro_query_result){ .n_value = value.len, .value = value.at };
	return 0;
}
