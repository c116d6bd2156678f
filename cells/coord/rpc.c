/* The methods of coord.proto. */
#include "coord.h"
#include "store.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <string.h>

/* Half of what a value of the store may have. */
#define REPLY_MAX_BYTES (512 * 1024)

static int check(struct cell_call *call, const char *what, uint64_t value, uint64_t min,
		 uint64_t max)
{
	if (value >= min && value <= max)
		return 0;
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "%s is %" PRIu64 "; it must be %" PRIu64 " to %" PRIu64, what,
			   value, min, max);
}

static int check_name(struct cell_call *call, const char *name)
{
	return check(call, "the length of the name", strlen(name), 1, CELL_COORD_NAME_MAX);
}

static int check_ticket(struct cell_call *call, uint64_t ticket)
{
	return check(call, "ticket", ticket, 1, INT64_MAX);
}

static int hold(struct cell_call *call, void *self, const struct coord_hold_request *in,
		struct coord_standing_sink *out)
{
	int r = check_name(call, in->name);

	r = r ? r : check(call, "kind", in->kind, COORD_KIND_MUTEX, COORD_KIND_ONCE);
	r = r ? r : check_ticket(call, in->ticket);
	r = r ? r : check(call, "lease_s", in->lease_s, 1, DURATION_MAX_S);
	r = r ? r
	      : check(call, "the length of program", strlen(in->program), 0,
		      CELL_COORD_NAME_MAX);
	return r ? r : hold_serve(call, self, in, out);
}

static int keep(struct cell_call *call, void *, const struct coord_ticket *in,
		struct coord_done *)
{
	int r = check_ticket(call, in->ticket);

	r = r ? r : store_keep(call, in->ticket);
	return r == CELL_NOT_FOUND
		       ? cell_refuse(call, CELL_ABORTED, "the lock's lease has ended")
		       : r;
}

static int release(struct cell_call *call, void *self, const struct coord_ticket *in,
		   struct coord_done *)
{
	int r = check_ticket(call, in->ticket);

	return r ? r : hold_release(call, self, in->ticket);
}

static int draw(struct cell_call *call, void *self, const struct coord_draw_request *in,
		struct coord_drawn *out)
{
	int r = check_name(call, in->name);

	r = r ? r : check(call, "limit", in->limit, 1, UINT32_MAX);
	r = r ? r
	      : check(call, "period_ms", in->period_ms, PERIOD_MIN_MS,
		      DURATION_MAX_S * 1000ull);
	return r ? r : admit_serve(call, self, in, out);
}

static int admit(struct cell_call *call, void *self, const struct coord_admit_request *in,
		 struct coord_done *)
{
	const struct coord_draw_request one = {
		.name = in->name, .limit = in->limit, .period_ms = in->period_ms, .wanted = 1
	};
	struct coord_drawn drawn = { 0 };
	int r = draw(call, self, &one, &drawn);

	if (r < 0 || drawn.admitted)
		return r;
	return cell_fail(cell_error_slot(call), CELL_RESOURCE_EXHAUSTED, "%s", drawn.refusal);
}

static int get_mark(struct cell_call *call, void *, const struct coord_mark_name *in,
		    struct coord_mark *out)
{
	struct kv_pair pair;
	struct key key;
	int r = check_name(call, in->name);

	if (r < 0)
		return r;
	key = key_of_name(COORD_KIND_MARK, in->name);
	r = store_get(call, &key, &pair);
	return r < 0 || !pair.created ? r : store_decode(call, &pair, &coord_mark_type, out);
}

static int put_mark(struct cell_call *call, const struct coord_set_mark_request *in)
{
	const struct key key = key_of_name(COORD_KIND_MARK, in->name);
	const struct key place = key_of_place(COORD_KIND_ONCE, in->name, in->ticket);
	const struct kv_comparison is_held = store_if(&place, KV_FIELD_LEASE, in->ticket);
	struct coord_holder by = { 0 };
	const struct coord_mark mark = {
		.done = true, .n_reply = in->n_reply, .reply = in->reply, .by = &by
	};
	struct kv_operation put;
	const struct kv_transaction transaction = {
		.n_comparisons = 1,
		.comparisons = &is_held,
		.n_then = 1,
		.then = &put,
	};
	struct kv_outcome outcome;
	struct kv_pair pair;
	int r = store_get(call, &place, &pair);

	if (r == 0 && pair.created)
		r = store_decode(call, &pair, &coord_holder_type, &by);
	by.since_ms = clock_ms(CLOCK_REALTIME);
	r = r ? r : store_put(call, &key, &coord_mark_type, &mark, 0, &put);
	r = r ? r : store_commit(call, transaction, &outcome);
	if (r == 0 && !outcome.held)
		return cell_refuse(call, CELL_ABORTED, "the lock's lease has ended");
	return r;
}

static int set_mark(struct cell_call *call, void *, const struct coord_set_mark_request *in,
		    struct coord_done *)
{
	int r = check_name(call, in->name);

	r = r ? r : check_ticket(call, in->ticket);
	r = r ? r : check(call, "the size of the reply", in->n_reply, 0, REPLY_MAX_BYTES);
	return r ? r : put_mark(call, in);
}

static int delete_mark(struct cell_call *call, const char *name)
{
	const struct key key = key_of_name(COORD_KIND_MARK, name);
	const struct kv_operation erase = { .action = KV_ACTION_DELETE,
					    .n_key = key.len,
					    .key = key.bytes };
	struct kv_outcome outcome;
	int r = store_commit(call, (struct kv_transaction){ .n_then = 1, .then = &erase },
			     &outcome);

	if (r == 0 && !(outcome.held && outcome.results[0].deleted))
		return cell_refuse(call, CELL_NOT_FOUND,
				   "no once mark '%s'; see: cell coord marks", name);
	return r;
}

static int reset_mark(struct cell_call *call, void *, const struct coord_mark_name *in,
		      struct coord_done *)
{
	int r = check_name(call, in->name);

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may reset a once mark");
	return r ? r : delete_mark(call, in->name);
}

static int list(struct cell_call *call, void *, const struct coord_list_request *in,
		struct coord_entry_sink *out)
{
	int r = *in->name ? check_name(call, in->name) : 0;

	r = r ? r : check(call, "kind", in->kind, COORD_KIND_MUTEX, COORD_KIND_LIMIT);
	return r ? r : list_serve(call, in, out);
}

const struct coord_handlers coord_handlers = {
	.hold = hold,
	.keep = keep,
	.release = release,
	.admit = admit,
	.get_mark = get_mark,
	.set_mark = set_mark,
	.reset_mark = reset_mark,
	.list = list,
};

const struct coord_permits_handlers coord_permits_handlers = { .draw = draw };
