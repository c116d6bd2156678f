/* For celldb/diary.bats: times, lists that grow, guards, and writes that break a rule. */
#include <cell/cell.h>

[[cell::service("diary")]];

struct [[db::table, db::unique(city, street)]] writer
{
	[[db::key]] char nick[4];
	[[db::unique]] const char *email;
	const char *city, *street;
};

struct [[cell::message, db::table, db::check(until > at)]] entry
{
	[[db::key, db::check(at >= "1900-01-01T00:00:00Z")]] cell_time at;
	[[db::ref("writer")]] char nick[4];
	bool has_until;
	[[db::index]] cell_time until;
	[[db::default(now())]] cell_time written;
	size_t n_edits;
	const cell_time *edits;
};

struct [[cell::message]] person {
	const char *nick, *email;
	[[validate::characters(0, 40), validate::length(0, 100)]] const char *city;
	[[validate::characters(0, 2)]] char street[6];
	size_t n_tags;
	[[validate::characters(1, 1)]] const char *const *tags;
};

struct [[cell::message]] span {
	cell_time from, to;
};

struct [[cell::message]] page {
	size_t n_times;
	const cell_time *times;
	size_t n_spans;
	const struct span *spans;
};

/* The rule that ERR is about, in the handler's own words. Other errors are passed on. */
static int explain(struct cell_call *call, int err)
{
	static const char *const rules[][2] = { { "writer", "city" },
						{ "writer", "street, city" },
						{ "writer", "city, street" },
						{ "writer", "email" },
						{ "writer", "nick" },
						{ "entry", "nick" },
						{ "entry", "at" } };

	for (size_t i = 0; err && i < sizeof rules / sizeof *rules; i++)
		if (cell_error_violates(call, rules[i][0], rules[i][1]))
			return cell_refuse(call, err, "rule %s(%s)", rules[i][0],
					   rules[i][1]);
	return err;
}

[[cell::handler, http::post("/writers", public = true), validate::checked]] static int enrol(
	struct cell_call *call, const struct person *in)
{
	struct writer row = { .email = in->email, .city = in->city, .street = in->street };

	memcpy(row.nick, in->nick, strnlen(in->nick, sizeof row.nick));
	return writer_insert(call, &row);
}

[[cell::handler]] static int join(struct cell_call *call, const struct person *in)
{
	return explain(call, enrol(call, in));
}

[[cell::handler]] static int leave(struct cell_call *call, const struct person *in)
{
	return explain(call, writer_delete(call, in->nick));
}

[[cell::handler, http::get("/writers/{nick}", public = true), validate::checked]] static int
look(struct cell_call *call, const struct person *in)
{
	return writer_get(call, in->nick, &(struct writer){ 0 });
}

[[validate::checked]] static int meet(struct cell_call *call, const struct person *a,
				      const struct person *b)
{
	return !call || !a || !b;
}

[[cell::handler]] static int pair(struct cell_call *call, const struct person *in)
{
	return meet(call, in, &(struct person){ .n_tags = 1, .tags = &in->nick });
}

[[db::atomic]] static int entry_add(struct cell_call *call, struct entry *entry, int n)
{
	int err = 0;

	while (!err && n--)
		err = entry_insert(call, entry);
	return err;
}

[[cell::handler, http::post("/entries", public = true)]] static int note(
	struct cell_call *call, const struct entry *in, struct entry *out)
{
	*out = *in;
	return explain(call, entry_add(call, out, 1));
}

[[cell::handler]] static int twice(struct cell_call *call, const struct entry *in)
{
	struct entry entry = *in;

	return explain(call, entry_add(call, &entry, 2));
}

[[cell::handler, http::get("/entries", public = true)]] static int between(
	struct cell_call *call, const struct span *in, struct page *out)
{
	struct entry_cursor all =
		entry_each_between(call, in->from, in->to ? in->to : INT64_MAX);
	int err = 0;

	for (struct entry *e; !err && (e = entry_next(&all));) {
		err = cell_append(call, out->n_times, out->times, e->at);
		if (!err && e->has_until)
			err = cell_append(call, out->n_spans, out->spans,
					  (struct span){ e->at, e->until });
	}
	return err ? err : entry_end(&all);
}

/* A time after the year 9999: in a row if FROM is given, else in the reply. */
[[cell::handler]] static int late(struct cell_call *call, const struct span *in,
				  struct span *out)
{
	out->to = CELL_TIME_MAX + 1;
	return in->from ? entry_put(call, &(struct entry){ .at = out->to, .nick = "ada" })
			: 0;
}

#ifndef NO_QUERIES
[[db::query("SELECT at FROM entry WHERE at < $1 ORDER BY at DESC LIMIT 1")]] int latest(
	struct cell_call *call, cell_time before, cell_time *ret_at);

[[cell::handler]] static int last(struct cell_call *call, const struct span *in,
				  struct span *out)
{
	return latest(call, in->to, &out->from);
}
#endif

#ifdef POSTGRES
[[postgres::query("UPDATE writer SET email = $1")]] int readdress(struct cell_call *call,
								  const char *email);

[[cell::handler]] static int merge(struct cell_call *call, const struct person *in)
{
	return explain(call, readdress(call, in->email));
}
#endif
