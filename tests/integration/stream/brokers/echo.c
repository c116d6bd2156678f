/* It answers each message of one topic on another. */
#include <cell/cell.h>

struct [[cell::message, stream::topic("asked", key = who)]] question {
	const char *who, *text;
};

struct [[cell::message, stream::topic("answered", key = who)]] answer {
	const char *who, *text;
};

struct [[cell::service("echo")]] echo {
	bool is_unused;
};

[[stream::subscribe("asked", group = "echo"), stream::publish("answered")]]
static int repeat(struct cell_call *, const struct question *in, struct answer *out)
{
	*out = (struct answer){ in->who, in->text };
	return 0;
}
