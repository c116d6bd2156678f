/* influx: keeps time series in a table, or sends them to InfluxDB. */
#include "macros.h"
#include "state.h"

static int start(struct influx *influx, struct cell_call *call)
{
	int err = cell_serve(call, &influx_service, &rpc_handlers, influx);

	if (!err)
		err = cell_serve(call, &influx_admin_service, &admin_handlers, influx);
	if (!err)
		err = cell_serve(call, &ops_eraser_service, &eraser_handlers, influx);
	if (!err)
		err = cell_serve(call, &ops_metrics_service, &metrics_handlers, influx);
	if (err)
		return err;
	return own_topic_serve(&influx->topic, call, &sink_handlers, influx)
		       ?: cell_provide_kit(call, &influx_kit, NULL);
}

int main(void)
{
	struct cell_call *call = cell_open(INFLUX_CELL);
	struct influx influx = { .topic = { .name = TOPIC,
					    .cell = INFLUX_CELL,
					    .type = &influx_batch_type,
					    .max_bytes = BATCH_BYTES_MAX,
					    .plain = &influx_service,
					    .sink = &influx_sink_service } };

	list_init(&influx.deliveries);
	return cell_exit(call, start(&influx, call) ?: cell_loop_run(call));
}
