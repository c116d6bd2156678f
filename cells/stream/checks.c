#include "checks.h"

#include "raft.h"
#include "stream.cell.h"
#include "stream.h"

#include <cell/internal/checks.h>
#include <string.h>

/* An outside broker keeps its own copies. */
static void topic_check(struct checks *checks, const struct stream *self,
			const struct stream_topic_info *topic)
{
	if (strcmp(topic->log, "embedded") == 0 && (topic->messages || *topic->trouble))
		checks_fail(checks, "copies",
			    checks_text(checks,
					"the topic %s has messages that no other node has",
					topic->name),
			    checks_text(checks, "run `cell stream replicate %s`",
					topic->name));
	if (strcmp(topic->log, "raft") == 0)
		checks_add_resource(
			checks,
			(struct ops_resource){
				.check = "copies",
				.name = checks_text(checks, "the topic %s", topic->name),
				.is_here = !*topic->trouble && !self->raft->is_guest,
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
