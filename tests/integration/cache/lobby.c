/* A cell whose entries are preloaded. */
#include <cell/cell.h>
#include <string.h>

struct [[cell::service("lobby")]] lobby { int64_t cents; };

struct [[cell::message, stream::topic("logins", replicate = "raft")]] login {
	const char *device;
	const char *name;
	uint64_t id;
};

struct [[cell::message, db::table(replicate = "raft"), cache::table("1h"),
	 cache::preload(when = "logins")]] book {
	int64_t cents;
	[[db::key]] uint64_t id;
};

struct [[cell::message]] which { uint64_t id; };
struct [[cell::message]] said { const char *text; };

[[cell::handler]]
static int log_in(struct cell_call *call, const struct login *in)
{
	return login_publish(call, in);
}

[[cell::handler]]
static int put(struct cell_call *call, const struct book *in)
{
	return book_put(call, in);
}

[[cell::handler]]
static int get(struct cell_call *call, const struct which *in, struct book *out)
{
	return book_get(call, in->id, out);
}

[[cell::handler, cache::memoize("1h", shared = true), cache::preload(when = "logins")]]
static int profile(struct cell_call *call, const struct which *in, struct said *out)
{
	cell_log(CELL_LOG_INFO, "lobby", "computes", "id=%" PRIu64, in->id);
	out->text = cell_arena_printf(cell_arena(call), "profile %" PRIu64, in->id);
	return 0;
}

[[cache::memoize("1h", shared = true), cache::preload("logins")]]
static int greeting(struct cell_call *call, struct lobby *self, const char *name, uint64_t id,
		    int64_t *out)
{
	if (strcmp(name, "mallory") == 0)
		return cell_refuse(call, CELL_INTERNAL, "no greeting");
	cell_log(CELL_LOG_INFO, "lobby", "greets", "name=%s id=%" PRIu64, name, id);
	*out = self->cents;
	return 0;
}
