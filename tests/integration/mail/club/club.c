/* Welcomes its members by mail. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("club")]];

struct [[cell::message, db::table]] member {
	[[db::key]] const char *address;
	const char *name;
};

struct [[cell::message]] fee {
	const char *purpose;
	int32_t euros;
};

struct [[cell::message, mail::template("welcome.txt", html = "welcome.html")]] welcome {
	const char *name;
	cell_time since;
	bool has_locker;
	uint64_t locker;
	size_t n_fees;
	const struct fee *fees;
};

[[cell::handler, db::atomic]]
static int join(struct cell_call *call, const struct member *in)
{
	const struct fee fees[] = { { "entry", 20 }, { "discount", -5 } };
	const struct welcome welcome = { .name = in->name, .n_fees = 2, .fees = fees };
	const int err = member_put(call, in) ?: welcome_send(call, in->address, &welcome);

	if (!err && strcmp(in->name, "Eve") == 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED, "Eve may not join");
	return err;
}
