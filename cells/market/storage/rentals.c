/* An object's row is written before it, and deleted after it. So a crash leaves none behind.
 */
#include "rentals.h"

#include "../scan.h"
#include "../services.h"
#include "bucket.h"
#include "lease.h"

#include <cell/extend.h>
#include <cell/internal/due_health.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/memory.h>
#include <cell/own.h>
#include <inttypes.h>
#include <sodium.h>
#include <sys/param.h>

/* An object takes whole blocks of the space. */
#define BLOCK_BYTES 4096
#define RETRY_US    (5 * CELL_TIME_SECOND)
#define GATHER_MS   100
/* The largest object for the longest time still fits one receipt. */
#define STORAGE_PRICE_MAX 100000000
/* While there are objects, a clock that was set is noticed within this time. */
#define LOOK_S 3600

/* One row, with the id 0. */
struct space {
	uint64_t id, price, size, used;
};

static const struct cell_column space_columns[] = {
	CELL_OWN_COLUMN(space, id, UINT64),
	CELL_OWN_COLUMN(space, price, UINT64),
	CELL_OWN_COLUMN(space, size, UINT64),
	CELL_OWN_COLUMN(space, used, UINT64),
};
static const struct cell_table_key space_keys[] = { CELL_OWN_KEY("id", true, 0) };
static const struct cell_own_table spaces = {
	CELL_OWN_TABLE("cell_market_space", space, space_columns, space_keys),
};

struct rental {
	uint64_t last_s;
	const char *name; /* in the bucket */
	uint64_t size;
};

static const struct cell_column rental_columns[] = {
	CELL_OWN_COLUMN(rental, last_s, UINT64),
	CELL_OWN_COLUMN(rental, name, TEXT),
	CELL_OWN_COLUMN(rental, size, UINT64),
};
static const struct cell_table_key rental_keys[] = { CELL_OWN_KEY("last_s, name", true, 0,
								  1) };
static const struct cell_own_table rentals = {
	CELL_OWN_TABLE("cell_market_rentals", rental, rental_columns, rental_keys),
};

/* The input of a transaction. */
struct change {
	struct market *market;
	struct rental rental;
	const struct market_space *offer;
};

static int tables_open(struct market *market, struct cell_call *call)
{
	return cell_own_table(call, &spaces, &market->space)
		       ?: cell_own_table(call, &rentals, &market->rentals);
}

/* With CELL_NOT_FOUND it is all zeros. */
static int space_get(struct market *market, struct cell_call *call, struct space *ret_space)
{
	*ret_space = (struct space){ 0 };
	return cell_table_get(call, market->space, 0, ret_space, ret_space);
}

/* A clock that is ahead ends no lease early. */
static uint64_t now_s(void)
{
	return (uint64_t)cell_time_seconds(due_clock_earliest());
}

/* ---- objects ---- */

static int row_add(struct cell_call *call, void *userdata)
{
	struct change *it = userdata;
	struct space space;
	const int err = space_get(it->market, call, &space);

	if (err)
		return err;
	space.used += it->rental.size;
	if (space.used > space.size)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "the space for rent is full");
	return cell_table_insert(call, it->market->rentals, &it->rental)
		       ?: cell_table_put(call, it->market->space, &space);
}

static int row_delete(struct cell_call *call, void *userdata)
{
	struct change *it = userdata;
	struct rental stored;
	struct space space;
	const int err = cell_table_get(call, it->market->rentals, 0, &it->rental, &stored)
				?: space_get(it->market, call, &space);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	space.used -= MIN(space.used, stored.size);
	return cell_table_delete(call, it->market->rentals, &stored)
		       ?: cell_table_put(call, it->market->space, &space);
}

static int rental_remove(struct cell_call *call, void *userdata)
{
	struct change *it = userdata;

	return bucket_delete(call, it->rental.name) ?: cell_atomically(call, row_delete, it);
}

static int rental_put(struct change *it, struct cell_call *call, struct cell_bytes sealed)
{
	int err;

	it->rental.size = roundup(sealed.len, BLOCK_BYTES);
	err = bucket_declare(call) ?: cell_atomically(call, row_add, it);
	if (err)
		return err;
	err = bucket_put(call, it->rental.name, sealed);
	/* The row may have gone while the object was on its way. */
	if (!err && now_s() > it->rental.last_s)
		err = cell_refuse(call, CELL_OUT_OF_RANGE,
				  "the lease has ended by the seller's clock");
	if (err)
		return cell_call_apart(call, rental_remove, it) ?: err;
	return 0;
}

static int rental_get(const struct rental *rental, struct cell_call *call,
		      struct market_outcome *out)
{
	struct cell_bytes sealed = { 0 };
	int err = CELL_NOT_FOUND;

	if (now_s() <= rental->last_s)
		err = bucket_get(call, rental->name, &sealed);
	out->output = sealed.at;
	out->n_output = sealed.len;
	if (err != CELL_NOT_FOUND && err != CELL_DATA_LOSS)
		return err;
	out->status = cell_status_to_wire(err);
	return 0;
}

int rentals_serve(struct market *market, struct cell_call *call,
		  const struct market_quote *quote, const struct market_order *order,
		  struct market_outcome *out)
{
	const bool is_put = strcmp(quote->method, STORAGE_PUT) == 0;
	struct change change = { .market = market };
	struct market_rented_object object;
	uint8_t buyer[IDENTITY_KEY_SIZE];
	char folder[2 * sizeof buyer + 1], id[2 * OBJECT_ID_BYTES + 1];
	int err = object_read(order, is_put, cell_arena(call), &object, cell_error_slot(call))
			  ?: identity_parse(buyer, quote->buyer, cell_error_slot(call));

	if (err)
		return err;
	sodium_bin2hex(folder, sizeof folder, buyer, sizeof buyer);
	sodium_bin2hex(id, sizeof id, object.id, object.n_id);
	change.rental.last_s = object.last_s;
	change.rental.name = cell_arena_printf(cell_arena(call), "%s/%" PRIu64 "-%s", folder,
					       object.last_s, id);
	if (!change.rental.name)
		return no_memory(cell_error_slot(call), "a name");
	if (!is_put)
		return rental_get(&change.rental, call, out);
	return tables_open(market, call)
		       ?: rental_put(&change, call,
				     (struct cell_bytes){ .at = object.sealed,
							  .len = object.n_sealed });
}

/* ---- their end ---- */

static int deletion_permit(struct market *market, struct cell_call *call)
{
	static const struct due_words words = { .work = "an object",
						.release = "cell market release" };
	bool is_held = false;
	const int err = due_queue_is_held(&market->queue, call, "", &is_held);

	if (err)
		return err;
	if (!due_clock_is_known())
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the mesh's time is not known; see `cell health gateway`");
	return due_health_check_hold(&words, is_held, due_clock_now(), cell_error_slot(call));
}

/* An object that cannot be deleted stops no other. Health has its error at once. */
static int expired_delete(struct market *market, struct cell_call *call, cell_time *next)
{
	struct cell_cursor cursor =
		cell_table_scan(call, market->rentals, &(struct cell_scan){ 0 });
	const struct rental *rental;
	int err = 0, last = 0;

	while (!err && (rental = cell_cursor_next(&cursor))) {
		struct change change = { .market = market, .rental = *rental };
		const uint64_t now = now_s();

		if (now <= rental->last_s) {
			const uint64_t left_s = MIN(rental->last_s + 1 - now, LOOK_S);

			*next = due_clock_now() + (cell_time)left_s * CELL_TIME_SECOND;
			break;
		}
		err = deletion_permit(market, call);
		if (!err && cell_call_apart(call, rental_remove, &change) < 0) {
			market->rentals_error = *cell_error(call);
			last = market->rentals_error.code;
		}
	}
	err = scan_end(&cursor, err);
	if (err || !last)
		return err;
	return cell_refuse(call, last, "%s", market->rentals_error.text);
}

/* sweep.c sets the cell's health, so this look never fails. */
static int expire_look(struct cell_call *call, void *userdata, cell_time *next)
{
	struct market *market = userdata;
	int err = due_clock_open(market->root, call) ?: tables_open(market, call);

	if (!err)
		err = expired_delete(market, call, next);
	if (err || market->rentals_error.code)
		cell_event_set(&market->wake);
	market->rentals_error.code = 0;
	if (err) {
		(void)cell_fail(&market->rentals_error, err, "%s", cell_error(call)->text);
		*next = due_clock_now() + RETRY_US;
	}
	return 0;
}

static void expire_task(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;

	due_work(call, (struct due_worker){ .look = expire_look,
					    .userdata = market,
					    .wake = &market->rentals_changed,
					    .gather_ms = GATHER_MS,
					    .failure = "it cannot delete expired objects" });
}

static const struct cell_table *rentals_open(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;

	return tables_open(market, call) == 0 ? market->rentals : NULL;
}

/* Each node watches, since the one that took an object may be lost. */
static void watch_task(struct cell_call *call, void *userdata)
{
	struct market *market = userdata;

	due_watch(call, rentals_open, market, &market->rentals_changed);
}

int rentals_start(struct market *market)
{
	return cell_spawn_task(market->root, expire_task, market)
		       ?: cell_spawn_task(market->root, watch_task, market);
}

int rentals_check(const struct market *market, struct cell_call *call)
{
	if (!market->rentals_error.code)
		return 0;
	return cell_refuse(call, market->rentals_error.code,
			   "it cannot delete expired objects: %s",
			   market->rentals_error.text);
}

/* ---- the offer ---- */

int rentals_offer(struct market *market, struct cell_call *call,
		  struct market_offer_list *list)
{
	struct market_offer offer = { .program = MARKET_CELL,
				      .method = STORAGE_GET,
				      .capability = "storage",
				      .open = true };
	struct space space;
	int err;

	if (!market->is_enabled)
		return 0;
	err = tables_open(market, call) ?: space_get(market, call, &space);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	if (!space.size && !space.used)
		return 0;
	err = cell_append(call, list->n_offers, list->offers, offer);
	offer.method = STORAGE_PUT;
	offer.price = space.price;
	offer.open = space.used < space.size;
	return err ?: cell_append(call, list->n_offers, list->offers, offer);
}

static int offer_store(struct cell_call *call, void *userdata)
{
	const struct change *it = userdata;
	struct space space;
	const int err = space_get(it->market, call, &space);

	if (err && err != CELL_NOT_FOUND)
		return err;
	space.price = it->offer->price;
	space.size = it->offer->space_bytes;
	return cell_table_put(call, it->market->space, &space);
}

static int on_set_offer(struct cell_call *call, void *market, const struct market_space *in)
{
	struct change change = { .market = market, .offer = in };
	const int err = owner_begin(market, call) ?: tables_open(market, call);

	if (err)
		return err;
	if (in->price > STORAGE_PRICE_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the price is at most %d",
				   STORAGE_PRICE_MAX);
	return bucket_declare(call) ?: cell_atomically(call, offer_store, &change);
}

static int on_get_offer(struct cell_call *call, void *self, struct market_space *out)
{
	struct market *market = self;
	struct space space;
	int err = owner_begin(market, call) ?: tables_open(market, call);

	if (err)
		return err;
	err = space_get(market, call, &space);
	if (err && err != CELL_NOT_FOUND)
		return err;
	*out = (struct market_space){ .price = space.price,
				      .space_bytes = space.size,
				      .used_bytes = space.used };
	return cell_table_count(call, market->rentals, &out->objects);
}

const struct market_storage_handlers market_storage_for_owner = { .set_offer = on_set_offer,
								  .get_offer = on_get_offer };
