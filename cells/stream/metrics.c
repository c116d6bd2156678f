#include "metrics.h"

#include "stream.cell.h"
#include "stream.h"

#include <cell/internal/samples.h>

static void topics_add(struct samples *samples, const struct stream_topic_list *topics)
{
	for (size_t i = 0; i < topics->n_topics; i++) {
		const struct stream_topic_info *topic = &topics->topics[i];

		SAMPLE(samples, GAUGE, "stream_messages", "Messages that the topic keeps.",
		       topic->messages, "topic", topic->name);
		SAMPLE(samples, GAUGE, "stream_end_offset",
		       "Messages that the topic has ever taken.", topic->end, "topic",
		       topic->name);
	}
}

static void groups_add(struct samples *samples, const struct stream_group_list *groups)
{
	for (size_t i = 0; i < groups->n_groups; i++) {
		const struct stream_group_info *group = &groups->groups[i];

		SAMPLE(samples, GAUGE, "stream_lag",
		       "From the oldest unfinished message to the end.", group->lag, "topic",
		       group->topic, "group", group->group);
		SAMPLE(samples, GAUGE, "stream_lag_seconds",
		       "The age of the oldest unfinished message.",
		       (double)group->oldest_ms / 1e3, "topic", group->topic, "group",
		       group->group);
		SAMPLE(samples, GAUGE, "stream_dead_letters", "Dead letters that wait.",
		       group->dead, "topic", group->topic, "group", group->group);
		SAMPLE(samples, COUNTER, "stream_delivered_total",
		       "Messages that were handled.", group->delivered, "topic", group->topic,
		       "group", group->group);
		SAMPLE(samples, COUNTER, "stream_failures_total",
		       "Attempts that have failed.", group->failed, "topic", group->topic,
		       "group", group->group);
	}
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct stream_name all = { .topic = "", .group = "" };
	struct stream_topic_list topics = { 0 };
	struct stream_group_list groups = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = report_topics(call, self, &all, &topics);
	if (err)
		return err;
	topics_add(&samples, &topics);
	if (report_lag(call, self, &all, &groups) == 0)
		groups_add(&samples, &groups);
	return samples.err;
}

int stream_metrics_serve(struct cell_call *call, struct stream *stream)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, stream);
}
