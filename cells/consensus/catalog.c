#include "catalog.h"

#include "group/shipment.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <string.h>
#include <sys/param.h>

#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/"
/* A log that has so many entries, and that nobody follows here, is a trouble. */
#define UNFOLLOWED_MAX 10000
/* So is one that has other members than the cluster in so many looks in a row. */
#define UNALIGNED_MAX 3

/* ---- a named log as the owner of a group: its state is in another process ---- */

static uint64_t log_durable(void *self)
{
	const struct named_log *log = self;

	return log->is_held ? log->released : UINT64_MAX;
}

static enum consensus_owner log_attend(void *self, uint64_t *ret_index)
{
	return attendance_state(&((struct named_log *)self)->attendance, ret_index);
}

/* The snapshot has no data: it only says how far the owner there must get. */
static int log_ship(void *self, struct cell_call *, struct shipment *shipment)
{
	const struct raft_log *log = group_log(((struct named_log *)self)->group);

	return shipment_begin(shipment, log->first(log->self) - 1);
}

static int log_install(void *self, struct cell_call *call, uint64_t index,
		       struct consensus_chunk_source *)
{
	struct named_log *log = self;
	int err = 0;

	log->n_installs++;
	log->needed = index;
	condition_wake(group_news(log->group));
	while (!err && log->released < index && !log->is_dropped && log->is_held)
		err = condition_wait(group_news(log->group), call);
	if (--log->n_installs == 0)
		log->needed = 0;
	if (!err && !log->is_held)
		return cell_refuse(call, CELL_ABORTED, "the snapshot is not needed now");
	return err;
}

static int log_open(struct catalog *catalog, struct named_log *log, struct cell_error *err)
{
	const struct group_owner owner = { .self = log,
					   .durable = log_durable,
					   .attend = log_attend,
					   .ship = log_ship,
					   .install = log_install };

	return group_open(catalog->groups, log->number, log->listing.members, &owner,
			  &log->group, err);
}

/* The owner of a former holder deletes its state. */
static void log_place(const struct catalog *catalog, struct named_log *log)
{
	log->must_place = false;
	log->is_held = catalog_holds(log, catalog->member);
	if (!log->is_held)
		log->released = log->has_followed = 0;
	if (catalog_home_of(log->listing.name))
		group_note_home(log->group);
	group_place(log->group, catalog_is_placed(&log->placement), log->is_held);
}

/* ---- the catalog's entries ---- */

uint64_t catalog_index_of(uint64_t number)
{
	return number > GROUP_CATALOG ? number - GROUP_CATALOG : 0;
}

struct named_log *catalog_find(const struct catalog *catalog, uint64_t number)
{
	struct hash_link *link = hash_first(&catalog->by_number, number);

	return link ? cell_container_of(link, struct named_log, link) : NULL;
}

struct named_log *catalog_find_name(const struct catalog *catalog, const char *owner,
				    const char *name)
{
	struct named_log *log;

	list_walk(log, &catalog->logs, struct named_log, node)
		if (!log->is_dropped && strcmp(log->listing.name, name) == 0 &&
		    strcmp(log->listing.owner, owner) == 0)
			return log;
	return NULL;
}

const char *catalog_home_of(const char *name)
{
	const char *sign = strchr(name, '@');

	return sign ? sign + 1 : NULL;
}

bool catalog_is_placed(const struct consensus_placement *placement)
{
	return placement->copies || placement->n_regions;
}

static bool is_among(uint64_t member, const uint64_t *members, size_t n)
{
	while (n && members[n - 1] != member)
		n--;
	return n;
}

bool catalog_holds(const struct named_log *log, uint64_t member)
{
	return !catalog_is_placed(&log->placement) ||
	       is_among(member, log->placement.holders, log->placement.n_holders);
}

bool catalog_wants(const struct named_log *log, uint64_t member)
{
	return !catalog_is_placed(&log->placement) ||
	       is_among(member, log->placement.wanted, log->placement.n_wanted);
}

struct roster catalog_members(const struct catalog *catalog, const struct named_log *log,
			      catalog_test_fn *test)
{
	struct consensus_members all =
		group_status(groups_find(catalog->groups, GROUP_STORE)).members;
	struct roster roster = { 0 };

	for (size_t i = 0; i < all.n_members; i++)
		if (test(log, all.members[i].id))
			(void)roster_put(&roster, &all.members[i]);
	return roster;
}

uint64_t catalog_hash_holders(const struct catalog *catalog, const struct named_log *log)
{
	struct roster holders = catalog_members(catalog, log, catalog_holds);
	uint64_t hash = 0;

	for (size_t i = 0; i < holders.n; i++)
		hash = hash_text(hash, holders.members[i].node);
	return hash | 1;
}

int catalog_list_nodes(const struct catalog *catalog, const struct named_log *log,
		       struct cell_call *call, const char *const **ret_nodes, size_t *ret_n)
{
	struct roster holders = catalog_members(catalog, log, catalog_holds);
	const char **nodes =
		cell_arena_calloc(cell_arena(call), holders.n + 1, sizeof *nodes);

	for (size_t i = 0; nodes && i < holders.n; i++)
		if (!(nodes[i] =
			      cell_arena_strdup(cell_arena(call), holders.members[i].node)))
			nodes = NULL;
	if (!nodes)
		return no_memory(cell_error_slot(call), "a list of nodes");
	*ret_nodes = nodes;
	*ret_n = holders.n;
	return 0;
}

static void set_placement(struct named_log *log, uint64_t index,
			  const struct consensus_placement *placement)
{
	for (size_t i = 0; i < placement->n_wanted; i++)
		if (!catalog_holds(log, placement->wanted[i]))
			log->newcomer = placement->wanted[i];
	if (!placement->is_moving) {
		log->newcomer = 0;
		log->settled = *placement;
	}
	log->placement = *placement;
	log->placed_at = index;
	log->must_place = true;
}

static int list_log(struct catalog *catalog, uint64_t index,
		    const struct consensus_listing *listing, struct cell_error *err)
{
	struct named_log *log = cell_arena_calloc(&catalog->arena, 1, sizeof *log);

	if (!log || hash_add(&catalog->by_number, &log->link, GROUP_CATALOG + index) < 0)
		return no_memory(err, "a named log");
	log->number = GROUP_CATALOG + index;
	log->listing = *listing;
	log->must_place = true;
	list_init(&log->attendance.all);
	if (listing->placement)
		set_placement(log, index, listing->placement);
	list_append(&catalog->logs, &log->node);
	return 0;
}

static int apply(void *self, const struct consensus_entry *entry, void *,
		 struct cell_error *err)
{
	struct catalog *catalog = self;
	struct consensus_listing listing;
	struct named_log *dropped, *placed;
	int r;

	if (entry->kind != CONSENSUS_ENTRY_KIND_DATA)
		return 0;
	r = consensus_listing_type.decode(&listing, entry->data, entry->n_data, 0,
					  &catalog->arena, err);
	if (r < 0)
		return cell_wrap(err, r, "entry %" PRIu64 " of the catalog", entry->index);
	dropped = catalog_find(catalog, listing.drop);
	if (dropped) {
		dropped->is_dropped = true;
		hash_remove(&catalog->by_number, &dropped->link);
	}
	placed = catalog_find(catalog, listing.log);
	if (placed && listing.placement) {
		set_placement(placed, entry->index, listing.placement);
		condition_wake(&catalog->moves);
	}
	if (!listing.members || catalog_find_name(catalog, listing.owner, listing.name))
		return 0;
	return list_log(catalog, entry->index, &listing, err);
}

static uint64_t last_of(const struct catalog *catalog)
{
	const struct raft_log *log = group_log(catalog->group);

	return log->last(log->self);
}

/*
 * A start replays the whole catalog. Logs that it drops later must not come to life, and this
 * member must not let go of those that it is given later.
 */
static void on_progress(void *self)
{
	struct catalog *catalog = self;
	struct named_log *log;
	struct cell_error err;

	if (group_applied(catalog->group) < group_status(catalog->group).commit ||
	    group_applied(catalog->group) < MIN(catalog->known, last_of(catalog)))
		return;
	catalog->known = 0;
	list_walk(log, &catalog->logs, struct named_log, node) {
		if (log->is_dropped) {
			groups_drop(catalog->groups, log->number);
			list_unlink(&log->node);
		} else if (!log->group && log_open(catalog, log, &err) < 0) {
			trouble_fail(catalog->trouble, &err);
			return;
		} else if (log->must_place) {
			log_place(catalog, log);
		}
	}
	catalog->settled = group_applied(catalog->group);
}

int catalog_await(struct catalog *catalog, struct cell_call *call, uint64_t index)
{
	int err = 0;

	while (!err && catalog->settled < index)
		err = condition_wait(group_news(catalog->group), call);
	return err;
}

/* ---- on its leader ---- */

int catalog_check_name(const char *name, struct cell_error *err)
{
	size_t len = strspn(name, NAME_BYTES);

	if (len && name[len] == '@' && name[len + 1])
		len += 1 + strspn(name + len + 1, NAME_BYTES);
	if (name[len])
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "name: byte %zu is not one of letters, digits and . _ - /",
				 len + 1);
	if (!len || len > CATALOG_NAME_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "name: %zu bytes; a log's name has 1 to %d", len,
				 CATALOG_NAME_MAX);
	return 0;
}

int catalog_propose(struct catalog *catalog, struct cell_call *call,
		    const struct consensus_listing *listing)
{
	struct cell_bytes data =
		message_encode(cell_arena(call), &consensus_listing_type, listing);

	if (!data.at)
		return no_memory(cell_error_slot(call), "an entry");
	return group_propose(catalog->group, call, data.at, data.len, NULL);
}

bool catalog_is_settled(const struct catalog *catalog)
{
	return catalog->settled == last_of(catalog);
}

int catalog_await_own(struct catalog *catalog, struct cell_call *call)
{
	uint64_t last = last_of(catalog);
	int err = 0;

	while (!err && group_leads(catalog->group) && catalog->settled < last)
		err = condition_wait(group_news(catalog->group), call);
	return err ? err : group_read(catalog->group, call);
}

int catalog_check_room(const struct catalog *catalog, struct cell_call *call)
{
	if (catalog->by_number.n >= CATALOG_LOGS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "a cluster has at most %d named logs", CATALOG_LOGS_MAX);
	if (!group_is_aligned(catalog->group))
		return cell_refuse(call, CELL_ABORTED, "a change of members is under way");
	return 0;
}

static int create(struct catalog *catalog, struct cell_call *call,
		  struct consensus_listing listing)
{
	struct raft_status status = group_status(catalog->group);
	int err = catalog_check_room(catalog, call);

	listing.members = &status.members;
	return err ? err : catalog_propose(catalog, call, &listing);
}

int catalog_register(struct catalog *catalog, struct cell_call *call,
		     const struct consensus_listing *listing, uint64_t *ret_index)
{
	int err = group_read(catalog->group, call);

	if (err)
		return err;
	if (catalog_find(catalog, listing->drop))
		err = catalog_propose(catalog, call,
				      &(struct consensus_listing){ .drop = listing->drop });
	else if (*listing->name && !catalog_find_name(catalog, listing->owner, listing->name))
		err = create(catalog, call, *listing);
	if (!err)
		*ret_index = group_applied(catalog->group);
	return err;
}

/* ---- life ---- */

static bool piles_up(const struct named_log *log)
{
	const struct raft_log *entries = group_log(log->group);

	return list_is_empty(&log->attendance.all) &&
	       entries->last(entries->self) > entries->first(entries->self) + UNFOLLOWED_MAX;
}

static bool awaits_owner(const struct catalog *catalog, struct named_log *log)
{
	bool is_awaited = log->placement.is_moving && catalog_wants(log, catalog->member) &&
			  !log->has_followed;

	log->n_unfollowed = is_awaited ? log->n_unfollowed + 1 : 0;
	return log->n_unfollowed >= UNALIGNED_MAX || (log->is_held && piles_up(log)) ||
	       (catalog->n_unaligned >= UNALIGNED_MAX && !group_is_aligned(log->group));
}

void catalog_look(struct catalog *catalog)
{
	struct named_log *log, *neglected = NULL;

	catalog->n_unaligned =
		groups_are_aligned(catalog->groups) ? 0 : catalog->n_unaligned + 1;
	list_walk(log, &catalog->logs, struct named_log, node)
		if (log->group && awaits_owner(catalog, log))
			neglected = log;
	if (neglected)
		trouble_set(
			catalog->trouble, TROUBLE_LOGS,
			"the log '%s' waits for its owner '%s': run it on every member's node, or see its health there",
			neglected->listing.name, neglected->listing.owner);
	else
		trouble_clear(catalog->trouble, TROUBLE_LOGS);
}

static void attendance_task(struct cell_call *call, void *userdata)
{
	const struct catalog *catalog = userdata;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, ATTENDANCE_LOOK_MS) == 0) {
		struct named_log *log;
		uint64_t probed = 0;

		list_walk(log, &catalog->logs, struct named_log, node) {
			attendance_look(&log->attendance, &probed);
			/* A follower sends its probe, and looks whether this is still a
			 * member. */
			if (!list_is_empty(&log->attendance.all))
				condition_wake(group_news(log->group));
		}
	}
	cell_idle_end(call);
}

int catalog_open(struct catalog *catalog, struct groups *groups, struct trouble *trouble,
		 const struct consensus_members *members, struct cell_error *err)
{
	const struct group_owner owner = { .self = catalog,
					   .apply = apply,
					   .on_progress = on_progress };
	int r;

	catalog->groups = groups;
	catalog->trouble = trouble;
	list_init(&catalog->logs);
	cell_arena_init(&catalog->arena, 0);
	catalog->member = members->members[0].id;
	r = group_open(groups, GROUP_CATALOG, members, &owner, &catalog->group, err);
	if (r < 0)
		return r;
	catalog->known = last_of(catalog);
	return cell_spawn_task(trouble->call, attendance_task, catalog);
}

void catalog_close(struct catalog *catalog)
{
	hash_deinit(&catalog->by_number);
	cell_arena_deinit(&catalog->arena);
}
