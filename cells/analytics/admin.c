/* The owner's methods, and `cell app remove --data`. */
#include "state.h"

#include <cell/internal/erase.h>
#include <cell/internal/owner.h>
#include <cell/test_node.h>

static int trouble_add(struct analytics *analytics, struct cell_call *call, const char *group,
		       struct analytics_counts *out)
{
	struct stream_group_info info = { .trouble = "" };
	const char *trouble;

	if (own_topic_get_group(&analytics->topic, call, group, &info) < 0)
		info.trouble = cell_error(call)->text;
	if (*info.trouble)
		trouble = cell_arena_printf(cell_arena(call), "%s: %s", group, info.trouble);
	else if (info.dead)
		trouble =
			cell_arena_printf(cell_arena(call),
					  "events were refused; see: cell stream dead " TOPIC
					  " %s",
					  group);
	else
		return 0;
	if (!trouble)
		return no_memory(cell_error_slot(call), "a warning");
	return cell_append(call, out->n_troubles, out->troubles, trouble);
}

static bool has_topic(struct cell_call *call)
{
	return stream_topics(call, &(struct stream_name){ .topic = TOPIC },
			     &(struct stream_topic_list){ 0 }) == 0;
}

static int list_counts(struct cell_call *call, void *self, const struct analytics_query *in,
		       struct analytics_counts *out)
{
	const int err = owner_check(call) ?: counts_list(call, in, out);

	/* Events may wait before the first one is counted. */
	if (err == CELL_NOT_FOUND && !has_topic(call))
		return 0;
	if (err && err != CELL_NOT_FOUND)
		return err;
	return trouble_add(self, call, GROUP_COUNTS, out)
		       ?: trouble_add(self, call, GROUP_MIXPANEL, out);
}

static int flush(struct cell_call *call, void *self)
{
	struct analytics *analytics = self;
	const int err =
		owner_check(call) ?: own_topic_flush(&analytics->topic, call, GROUP_COUNTS);

	return err ?: own_topic_flush(&analytics->topic, call, GROUP_MIXPANEL);
}

static int get_mixpanel(struct cell_call *call, void *, struct analytics_mixpanel *out)
{
	return owner_check(call) ?: store_get_mixpanel(call, out);
}

static int mixpanel_check(struct cell_call *call, const struct analytics_mixpanel *mixpanel)
{
	const char *url = mixpanel->url;

	if (!*url)
		return 0;
	if (cell_node_need_test(call) == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a test's node only counts its events");
	if (!(starts_with(url, "https://") || starts_with(url, "http://")) ||
	    strpbrk(url, "@?# ") || len_before(url, "/import"))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"write the URL as https://HOST, without a user, /import or a query");
	if (!*mixpanel->secret)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "name the secret that has the token, with --secret");
	if (!*mixpanel->user != !mixpanel->project)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a service account needs both --user and --project");
	return export_probe(call, mixpanel);
}

static int set_mixpanel(struct cell_call *call, void *self,
			const struct analytics_mixpanel *in)
{
	struct analytics *analytics = self;
	const int err = owner_check(call) ?: mixpanel_check(call, in) ?: store_put_mixpanel(call, in);

	if (!err)
		analytics->retry_at_ns = 0;
	return err;
}

const struct analytics_admin_handlers admin_handlers = {
	.list_counts = list_counts,
	.flush = flush,
	.get_mixpanel = get_mixpanel,
	.set_mixpanel = set_mixpanel,
};

/* Events that wait would bring the counts back. */
static int program_erase(struct analytics *analytics, struct cell_call *call,
			 const char *program)
{
	return own_topic_flush(&analytics->topic, call, GROUP_COUNTS)
		       ?: counts_drop(call, program);
}

static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	int err = erasure_check(call);

	for (size_t i = 0; !err && i < in->n_programs; i++) {
		const char *item = cell_arena_printf(cell_arena(call), "event counts of %s",
						     in->programs[i]);
		bool has_counts = false;

		err = counts_have(call, in->programs[i], &has_counts);
		if (err == CELL_NOT_FOUND)
			return 0;
		/* A disabled celldb must not stop the removal of an application. */
		if (err)
			return erased_add(call, out, "what analytics has",
					  "its tables cannot be read");
		if (has_counts && !in->only_lists)
			err = program_erase(self, call, in->programs[i]);
		if (has_counts && !err)
			err = erased_add(call, out, item, NULL);
	}
	return err;
}

const struct ops_eraser_handlers eraser_handlers = { .erase = erase };
