/* analytics: counts the events of programs by day, and sends them to Mixpanel. */
#include "macros.h"
#include "state.h"

static int start(struct analytics *analytics, struct cell_call *call)
{
	int err = cell_serve(call, &analytics_service, &rpc_handlers, analytics);

	if (!err)
		err = cell_serve(call, &analytics_admin_service, &admin_handlers, analytics);
	if (!err)
		err = cell_serve(call, &ops_eraser_service, &eraser_handlers, analytics);
	if (!err)
		err = cell_serve(call, &ops_metrics_service, &metrics_handlers, analytics);
	if (!err)
		err = own_topic_serve(&analytics->topic, call, &sink_handlers, analytics);
	return err ?: cell_provide_kit(call, &analytics_kit, NULL);
}

int main(void)
{
	struct cell_call *call = cell_open(ANALYTICS_CELL);
	struct analytics analytics = {
		.topic = { .name = TOPIC,
			   .cell = ANALYTICS_CELL,
			   .type = &analytics_batch_type,
			   .max_bytes = BATCH_BYTES_MAX,
			   .plain = &analytics_service,
			   .sink = &analytics_sink_service },
		.counts.write = counts_write,
		.mixpanel.write = export_write,
	};

	list_init(&analytics.counts.waiting);
	list_init(&analytics.mixpanel.waiting);
	return cell_exit(call, start(&analytics, call) ?: cell_loop_run(call));
}
