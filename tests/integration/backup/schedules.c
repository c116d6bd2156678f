/* Schedules for shop.c. A time that runs twice makes two rows. */

struct [[db::table(replicate = "raft")]] effect { [[db::key, db::serial]] int64_t id; const char *run; };

static int effect_add(struct cell_call *call, const char *job)
{
	const char *run = cell_arena_printf(cell_arena(call), "%s %s", job, jobs_id(call));

	return effect_insert(call, &(struct effect){ .run = run });
}

[[jobs::every("2s", missed = "all"), db::atomic]]
static int accrue(struct cell_call *call)
{
	return effect_add(call, "accrue");
}

/* Its first run is under way until there is the purchase 1. It fails while there is the purchase 2. */
[[jobs::every("2s", missed = "all")]]
static int settle(struct cell_call *call)
{
	struct purchase purchase;
	int err = 0;

	while (!err && purchase_get(call, 1, &purchase) < 0)
		err = cell_sleep_ms(call, 200);
	if (err)
		return err;
	if (purchase_get(call, 2, &purchase) == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "the books are shut");
	return effect_add(call, "settle");
}
