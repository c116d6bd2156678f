/* nats: the topics of stream on a NATS JetStream server. See cell-nats(8). */
#include "driver.h"

static const struct broker_driver driver = {
	.cell = "nats",
	.connect = nats_connect,
	.poll = nats_poll,
	.close = nats_close,
	.ensure = nats_ensure,
	.append = nats_append,
	.bounds = nats_bounds,
	.find = nats_find,
	.position = nats_position,
	.commit = nats_commit,
	.count = nats_count,
	.open = nats_open,
	.take = nats_take,
	.drop = nats_drop,
};

int main(void)
{
	return broker_main(&driver);
}
