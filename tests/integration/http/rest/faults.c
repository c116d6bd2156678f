/* Fails in the way that the request names. */
#include <cell/cell.h>
#include <cell/secret.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

[[cell::service("faults"), http::rpc(public = true)]];

struct [[cell::message, db::table]] note
{
	[[db::key]] int32_t id;
	[[db::check(stars >= 0)]] int32_t stars;
};

[[db::query("SELECT sum(stars) FROM note WHERE id > 9")]]
int sum_of_none(struct cell_call *call, int64_t *ret);

[[db::query("SELECT 1 UNION ALL SELECT 2")]]
int one_of_two(struct cell_call *call, int64_t *ret);

[[db::query("SELECT json_extract('{', '$.a')")]]
int bad_json(struct cell_call *call, int64_t *ret);

[[db::query("SELECT stars FROM note WHERE id = $1")]]
int stars_of(struct cell_call *call, uint64_t id, int64_t *ret);

struct [[cell::message]] way {
	const char *name;
	const char *via; /* a cell that gets the request in our place */
};

static int relay(struct cell_call *call, const struct way *in)
{
	static struct cell_ref ref = CELL_REF("faults");
	const char *request = cell_arena_printf(cell_arena(call), "\n%c%s",
						(int)strlen(in->name), in->name);
	struct cell_bytes reply;

	return cell_invoke_bytes(cell_to(call, in->via, 0), &ref, CELL_CHANNEL_APP,
				 "cell.faults.v1.Faults/Attempt", (const uint8_t *)request,
				 strlen(request), &reply.at, &reply.len);
}

[[cell::handler, http::get("/try/{name}", public = true)]] static int attempt(
	struct cell_call *call, const struct way *in)
{
	const char *name = getenv("WAY") ?: in->name, *secret;
	struct note note = { .id = 1 };
	int64_t number;

	if (*in->via)
		return relay(call, in);
	if (strcmp(name, "refuse") == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "not now");
	if (strcmp(name, "limit") == 0)
		return CELL_RESOURCE_EXHAUSTED;
	if (strcmp(name, "disk") == 0)
		return cell_fail(cell_error_slot(call), -ENOSPC, "the disk is full");
	if (strcmp(name, "secret") == 0)
		return cell_secret_text(call, "unset", &secret);
	if (strcmp(name, "check") == 0)
		return note_put(call, &(struct note){ .id = 2, .stars = -1 });
	if (strcmp(name, "put") == 0)
		return note_put(call, &note);
	if (strcmp(name, "get") == 0)
		return note_get(call, 1, &note);
	if (strcmp(name, "null") == 0)
		return sum_of_none(call, &number);
	if (strcmp(name, "rows") == 0)
		return one_of_two(call, &number);
	if (strcmp(name, "json") == 0)
		return bad_json(call, &number);
	if (strcmp(name, "parameter") == 0)
		return stars_of(call, UINT64_MAX, &number);
	return 0;
}
