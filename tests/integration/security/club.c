/* The program of the stories about export and forget. */
#include <cell/blob.h>
#include <cell/jobs.h>
#include <cell/security.h>
#include <cell/time.h>

[[cell::service("club")]];
[[blob::bucket("faces", subject = "member")]];
[[blob::bucket("scans", subject = "club/membr")]]; /* mistyped on purpose */
[[image::variant("thumb", of = "faces", width = 1)]];

struct [[cell::message, db::table, security::subject(id)]] member {
	[[db::key]] uint64_t id;
	[[security::pii, db::unique]] const char *email;
	[[cell::secret]] const char *password;
};

/* No index has its subject. */
struct [[db::table("visit"), security::subject(guest, of = "member")]] visit {
	[[db::key]] uint64_t id;
	const char *guest;
	[[security::pii]] const char *note;
};

struct [[cell::message, stream::topic("joined"),
	 security::subject(id, of = "member")]] joined {
	uint64_t id;
	[[security::pii]] const char *email;
	[[security::pii]] int32_t balance;
};

struct [[cell::message]] line {
	const char *text;
};

[[jobs::task]]
static int remind(struct cell_call *call, const struct joined *in)
{
	return joined_publish(call, in);
}

[[cell::handler]]
static int join(struct cell_call *call, const struct member *in)
{
	const struct visit visit = { .id = in->id,
				     .guest = cell_arena_printf(cell_arena(call), "%" PRIu64,
								in->id),
				     .note = "=1+1, \"Zoë\"" };
	struct member member = *in;

	return member_insert(call, &member) ?: visit_put(call, &visit);
}

[[cell::handler]]
static int announce(struct cell_call *call, const struct joined *in)
{
	return joined_publish(call, in) ?: remind_later(call, in, "1h");
}

[[cell::handler]]
static int expel(struct cell_call *call, const struct member *in)
{
	return member_delete(call, in->id);
}

/* The result has no marks. */
[[cell::handler, cache::memoize(ttl = "1h")]]
static int recall(struct cell_call *call, const struct line *in, struct line *out)
{
	out->text = cell_arena_printf(cell_arena(call), "%s at %" PRId64, in->text,
				      cell_time_now());
	return 0;
}

[[cell::handler]]
static int shrink(struct cell_call *call, const struct line *in)
{
	struct cell_blob image;

	return thumb_get(call, in->text, &image);
}

[[cell::handler]]
static int show(struct cell_call *call, const struct line *in, struct line *out)
{
	return cell_security_export(call, in->text, CELL_SECURITY_JSON, &out->text);
}

[[cell::handler]]
static int leave(struct cell_call *call, const struct line *in)
{
	return cell_security_forget(call, in->text);
}

[[cell::handler, db::atomic]]
static int leave_atomically(struct cell_call *call, const struct line *in)
{
	return cell_security_forget(call, in->text);
}

[[jobs::task]]
static int write_to(struct cell_call *call, const struct joined *in)
{
	struct member member;

	return member_get(call, in->id, &member)
		       ?: cell_refuse(call, CELL_INVALID_ARGUMENT, "no mailbox <%s>",
				      member.email);
}

[[cell::handler]]
static int notify(struct cell_call *call, const struct joined *in)
{
	return write_to_later(call, in, "1ms");
}

[[cell::handler, auth::protected]]
static int resign(struct cell_call *call, const struct line *in, struct line *out)
{
	return show(call, in, out) ?: leave(call, in);
}
