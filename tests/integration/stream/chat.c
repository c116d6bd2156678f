/* Each instance passes all lines to its own streams. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("chat")]];

struct [[cell::message, stream::topic("lines", key = room)]] line {
	const char *room, *text;
	const char *id;
};

struct [[cell::message]] visit {
	const char *after;
};

[[cell::handler]] static int say(struct cell_call *call, const struct line *in)
{
	return line_publish(call, in);
}

[[stream::subscribe("lines", broadcast = true)]]
static int heard(struct cell_call *call, const struct line *in)
{
	if (strcmp(in->text, "rude") == 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "mind your words");
	if (strncmp(in->text, "slow", strlen("slow")) == 0)
		return cell_sleep_ms(call, 500);
	return 0;
}

[[cell::handler]] static int watch(struct cell_call *call, struct line_sink *out)
{
	struct line line = { .text = "hi" };
	int err = heard_listen(call);

	while (!err)
		err = line_send(out, &line) ?: heard_wait(call, &line);
	return err;
}

[[cell::handler]]
static int resume(struct cell_call *call, const struct visit *in, struct line_sink *out)
{
	struct line line = { 0 };
	int err = heard_resume(call, in->after);

	while (!err) {
		line.id = heard_id(call);
		err = line_send(out, &line) ?: heard_wait(call, &line);
	}
	return err;
}
