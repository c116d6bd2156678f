/* cell kafka: see cell-kafka(1). */
#include <cell/internal/broker.h>

int main(int argc, char **argv)
{
	return broker_command("kafka", argc, argv);
}
