#include "checks.h"

#include "stream.cell.h"
#include "stream.h"

#include <cell/internal/checks.h>
#include <string.h>

/* The topic of an aggregate has a fixed name, and its projections read the stored events. */
static const char *remedy_of(struct checks *checks, struct stream *self, const char *topic)
{
	const struct group *group;

	groups_walk(group, self) {
		if (strcmp(group->topic->name, topic) != 0 || !group->type ||
		    group->declared.is_dropped)
			continue;
		if (group->declared.settings->retries == RETRIES_MAX &&
		    strstr(group->type->name, "EventsEvent"))
			return checks_text(
				checks,
				"if this node is lost, rebuild each projection on another, as in `cell events rebuild %s/%s`",
				group->declared.cell, group->name);
	}
	return "publish to a new topic with replicate = \"raft\"; see stream-macros(7)";
}

/* An outside broker keeps its own copies. */
static void topic_check(struct checks *checks, struct stream *self,
			const struct stream_topic_info *topic)
{
	if (strcmp(topic->log, "embedded") == 0 && (topic->messages || *topic->trouble))
		checks_fail(checks, "copies",
			    checks_text(checks,
					"the topic %s has messages that no other node has",
					topic->name),
			    remedy_of(checks, self, topic->name));
	if (strcmp(topic->log, "raft") == 0)
		checks_add_resource(
			checks,
			(struct ops_resource){
				.check = "copies",
				.name = checks_text(checks, "the topic %s", topic->name),
				.is_here = !*topic->trouble,
				.needed = 1,
				.remedy =
					"run `cell run stream` on each member of the consensus cluster",
			});
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct stream_topic_list list = { 0 };
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	err = report_topics(call, self, &(struct stream_name){ .topic = "", .group = "" },
			    &list);
	if (err)
		return err;
	for (size_t i = 0; i < list.n_topics; i++)
		topic_check(&checks, self, &list.topics[i]);
	return checks.err;
}

int stream_checks_serve(struct cell_call *call, struct stream *stream)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	return cell_serve(call, &ops_checks_service, &handlers, stream);
}
