/* kafka: the topics of stream on a Kafka server. See cell-kafka(8). */
#include "avro/topic.h"
#include "driver.h"

static const struct broker_driver driver = {
	.cell = "kafka",
	.has_partitions = true,
	.cursors_outlive_topics = true,
	.connect = kafka_connect,
	.poll = kafka_poll,
	.close = kafka_close,
	.ensure = kafka_ensure,
	.append = avro_topic_append,
	.bounds = kafka_bounds,
	.find = kafka_find,
	.position = kafka_position,
	.commit = kafka_commit,
	.erase = kafka_erase,
	.open = kafka_open,
	.take = kafka_take,
	.drop = kafka_drop,
	.decode = avro_topic_decode,
};

int main(void)
{
	return broker_main(&driver);
}
