/* cell nats: see cell-nats(1). */
#include <cell/internal/broker.h>

int main(int argc, char **argv)
{
	return broker_command("nats", argc, argv);
}
