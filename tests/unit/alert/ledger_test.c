#include "alert/crashes.h"
#include "alert/ledger.h"
#include "alert/notice.h"

#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

#define NODE(name, state, faults)                                                            \
	"{'node':'" name "','state':'" state "','faults':[" faults "]}"
#define FAULT(cell) "{'cell':'" cell "','reason':'it fails'}"
#define CHECK(name, node, result)                                                            \
	"{'check':'" name "','findings':[{'node':'" node "','result':'" result "'}]}"
#define WELL NODE("a", "alive", "") "," NODE("b", "alive", "")

static const struct alert_receiver receivers[] = { { .id = "ops" }, { .id = "dev" } };
static struct cell_arena arena;
static struct alert_settings settings;
static struct alert_ledger ledger;
static bool is_saving;
static struct restarts front;

static void setup(void)
{
	cell_arena_init(&arena, 0);
	settings = (struct alert_settings){ .receivers = receivers, .n_receivers = 1 };
	ledger = ledger_or_empty(NULL);
	is_saving = false;
	front = (struct restarts){ .cell = "front", .node = "a" };
}

static void teardown(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* ITEMS is JSON with single quotes. */
static json_t *report(const char *key, const char *items)
{
	char *text = cell_arena_printf(&arena, "{'%s':[%s]}", key, items);
	json_t *value;

	for (char *quote; (quote = strchr(text, '\''));)
		*quote = '"';
	value = json_loads(text, 0, NULL);
	ck_assert_ptr_nonnull(value);
	return value;
}

static void rounds(unsigned n, const char *nodes, const char *checks)
{
	json_auto_t *mesh = report("nodes", nodes);
	json_auto_t *redundancy = report("checks", checks);
	const struct health_reports reports = { .mesh = mesh,
						.redundancy = redundancy,
						.servers = (const char *[]){ "a", "b" },
						.n_servers = 2,
						.is_saving = is_saving };
	struct observation seen;
	const struct step step = {
		.settings = &settings, .seen = &seen, .id = "id", .arena = &arena
	};

	for (unsigned i = 0; i < n; i++) {
		ck_assert_int_eq(observation_make(&seen, &reports, &arena), 0);
		ck_assert_int_eq(crashes_step(&ledger, &front, 1, &seen, &arena), 0);
		ck_assert_int_eq(ledger_step(&ledger, &step), 0);
	}
	ledger = *(struct alert_ledger *)message_clone(&arena, &alert_ledger_type, &ledger);
}

/* Deliver all that waits for RECEIVER, and return the subjects. */
static const char *got(const char *receiver)
{
	struct strbuf all = strbuf_new(&arena);

	for (const struct alert_notice *it; (it = ledger_next_notice(&ledger, receiver));) {
		strbuf_put(&all, "[%s]", notice_subject(it, &arena) + strlen("Cell "));
		ck_assert_int_eq(ledger_note_delivery(&ledger, receiver, &arena), 0);
	}
	return strbuf_text(&all);
}

TEST(a_fault_that_lasts_is_told_once_and_so_is_its_end)
{
	rounds(ROUNDS_TO_FIRE - 1, NODE("a", "alive", FAULT("front")), "");
	ck_assert_str_eq(got("ops"), "");
	rounds(1, NODE("a", "alive", FAULT("front")), "");
	ck_assert_str_eq(got("ops"), "[alert: cell/front@a]");
	rounds(ROUNDS_TO_RESOLVE - 1, WELL, "");
	rounds(50, NODE("a", "alive", FAULT("front")), "");
	ck_assert_str_eq(got("ops"), "");
	rounds(50, WELL, "");
	ck_assert_str_eq(got("ops"), "[all-clear: cell/front@a]");
}

TEST(a_fault_that_keeps_returning_is_told)
{
	for (int i = 0; i < ROUNDS_TO_FIRE - 1; i++) {
		rounds(1, NODE("a", "alive", FAULT("front")), "");
		rounds(ROUNDS_TO_FIRE - 1, WELL, "");
	}
	ck_assert_str_eq(got("ops"), "");
	rounds(1, NODE("a", "alive", FAULT("front")), "");
	ck_assert_str_eq(got("ops"), "[alert: cell/front@a]");
	for (int i = 0; i < 20; i++) {
		rounds(ROUNDS_TO_FIRE - 1, WELL, "");
		rounds(1, NODE("a", "alive", FAULT("front")), "");
	}
	ck_assert_str_eq(got("ops"), "");
	rounds(ROUNDS_TO_FIRE, WELL, "");
	ck_assert_str_eq(got("ops"), "[all-clear: cell/front@a]");
}

/* The cell front crashes N times, and health finds nothing in the GAP rounds after each. */
static void crashes(unsigned n, unsigned gap)
{
	for (unsigned i = 0; i < n; i++) {
		front.count++;
		rounds(gap, WELL, "");
	}
}

TEST(a_crash_loop_is_told_once_however_healthy_it_looks)
{
	crashes(CRASHES_TO_LOOP, ROUNDS_TO_CALM);
	ck_assert_str_eq(got("ops"), "[alert: cell/front@a]");
	crashes(10, 1);
	rounds(10, NODE("a", "alive", FAULT("front")), "");
	/* A new version crashes, too. */
	front.count = 0;
	crashes(10, ROUNDS_TO_CALM);
	ck_assert_str_eq(got("ops"), "");
	rounds(ROUNDS_TO_RESOLVE, WELL, "");
	ck_assert_str_eq(got("ops"), "[all-clear: cell/front@a]");
	rounds(100, WELL, "");
	ck_assert_str_eq(got("ops"), "");
}

TEST(a_deployed_cell_that_waits_for_its_restart_gets_no_second_alert)
{
	front.is_deployed = true;
	crashes(CRASHES_TO_LOOP, ROUNDS_TO_CALM);
	ck_assert_str_eq(got("ops"), "[alert: cell/front]");
	front.count++;
	rounds(ROUNDS_TO_CALM, NODE("a", "alive", FAULT("front")), "");
	ck_assert_str_eq(got("ops"), "");
	/* This fault outlasts the loop. */
	rounds(ROUNDS_TO_FIRE, NODE("a", "alive", FAULT("front")), "");
	ck_assert_str_eq(got("ops"), "[all-clear: cell/front][alert: cell/front@a]");
	/* A new loop does not end it. */
	for (int i = 0; i < CRASHES_TO_LOOP; i++) {
		front.count++;
		rounds(ROUNDS_TO_CALM, NODE("a", "alive", FAULT("front")), "");
	}
	ck_assert_str_eq(got("ops"), "[alert: cell/front]");
}

TEST(rare_crashes_and_a_short_burst_are_no_loop)
{
	crashes(10, ROUNDS_TO_CALM + 1);
	crashes(CRASHES_TO_LOOP - 1, ROUNDS_TO_CALM);
	rounds(1, WELL, "");
	front.count += 50;
	crashes(ALERT_PAUSES, 1);
	rounds(100, WELL, "");
	ck_assert_str_eq(got("ops"), "");
	front.count = 0;
	rounds(1, WELL, "");
	ck_assert_uint_eq(ledger.n_crashes, 0);
}

TEST(short_faults_do_not_add_up)
{
	for (int i = 0; i < 5; i++) {
		rounds(ROUNDS_TO_FIRE - 1, NODE("a", "alive", FAULT("front")), "");
		rounds(ROUNDS_TO_FIRE, WELL, "");
	}
	rounds(ROUNDS_TO_FIRE - 1, NODE("a", "alive", FAULT("front")), "");
	ck_assert_int_eq(ledger_take_over(&ledger, "b", &arena), 0);
	rounds(1, NODE("a", "alive", FAULT("front")), "");
	ck_assert_str_eq(got("ops"), "");
}

TEST(faults_of_one_cause_share_their_notices)
{
	rounds(3, WELL, CHECK("disks", "a", "failed"));
	rounds(20, NODE("a", "alive", FAULT("log")), CHECK("disks", "a", "failed"));
	rounds(2, NODE("a", "alive", FAULT("log")), "");
	rounds(20, WELL, "");
	ck_assert_str_eq(
		got("ops"),
		"[alert: check/disks@a, cell/log@a][all-clear: check/disks@a, cell/log@a]");
}

TEST(other_faults_that_come_and_go_hold_up_no_alert)
{
	for (int i = 0; i < ROUNDS_TO_FIRE_MAX; i++)
		rounds(1, cell_arena_printf(&arena, NODE("a", "alive", FAULT("x%d")), i),
		       CHECK("disks", "a", "failed"));
	ck_assert_str_eq(got("ops"), "[alert: check/disks@a]");
}

TEST(a_lost_server_hides_what_follows_from_it_and_ends_no_fault)
{
	rounds(20, NODE("b", "alive", FAULT("front")), CHECK("secrets", "a", "failed"));
	ck_assert_str_eq(got("ops"), "[alert: cell/front@b, check/secrets]");
	rounds(20, NODE("a", "alive", FAULT("celldb")) "," NODE("b", "dead", ""),
	       CHECK("voters", "a", "failed") "," CHECK("disks", "b", "unknown"));
	ck_assert_str_eq(got("ops"), "[alert: node/b]");
	rounds(20, NODE("a", "alive", FAULT("backup")) "," NODE("b", "dead", ""), "");
	ck_assert_str_eq(got("ops"), "[alert: cell/backup@a]");
}

TEST(a_check_of_the_mesh_is_the_same_fault_on_any_node)
{
	rounds(20, WELL, CHECK("instances", "a", "failed"));
	rounds(20, WELL, CHECK("instances", "b", "failed"));
	ck_assert_str_eq(got("ops"), "[alert: check/instances]");
}

TEST(a_running_backup_is_no_fault)
{
	is_saving = true;
	rounds(20, WELL, CHECK("backup", "a", "unknown"));
	ck_assert_str_eq(got("ops"), "");
	is_saving = false;
	rounds(20, WELL, CHECK("backup", "a", "unknown"));
	ck_assert_str_eq(got("ops"), "[alert: unknown/backup@a]");
}

TEST(a_new_receiver_is_told_of_firing_faults_and_a_removed_one_of_nothing)
{
	rounds(20, WELL, CHECK("disks", "a", "failed"));
	settings.n_receivers = 2;
	rounds(20, WELL, CHECK("disks", "a", "failed"));
	ck_assert_str_eq(got("ops"), "[alert: check/disks@a]");
	ck_assert_str_eq(got("dev"), "[alert: check/disks@a]");
	rounds(20, WELL, "");
	settings.n_receivers = 1;
	rounds(1, WELL, "");
	ck_assert_str_eq(got("ops"), "[all-clear: check/disks@a]");
	ck_assert_uint_eq(ledger.n_notices, 0);
}

TEST(a_receiver_that_fails_keeps_the_newest_notices)
{
	for (int i = 0; i < NOTICES_MAX; i++) {
		rounds(ROUNDS_TO_FIRE, WELL, CHECK("disks", "a", "failed"));
		rounds(ROUNDS_TO_RESOLVE, WELL, "");
	}
	rounds(ROUNDS_TO_FIRE, WELL, CHECK("disks", "b", "failed"));
	ck_assert_uint_eq(ledger.n_notices, NOTICES_MAX);
	ck_assert_str_eq(ledger.notices[NOTICES_MAX - 1].faults->name, "check/disks@b");
}

TEST(a_new_sender_outranks_all_that_the_old_one_writes)
{
	struct alert_ledger old;

	ck_assert_int_eq(ledger_take_over(&ledger, "b", &arena), 0);
	old = ledger;
	ck_assert_int_eq(ledger_take_over(&ledger, "a", &arena), 0);
	old.version += 10;
	old.round += 10;
	ck_assert(alert_ledger_is_later(&ledger, &old));
	ck_assert(!alert_ledger_is_later(&old, &ledger));
}

TEST(the_words_of_users_stay_one_line_of_text)
{
	char *wide = cell_arena_calloc(&arena, 3001, 1);

	rounds(ROUNDS_TO_FIRE,
	       NODE("a", "alive",
		    "{'cell':'<!x>\\r\\nBcc','reason':'a\\r\\n.\\u001b\\u202eb'}"),
	       "");
	ck_assert_str_eq(ledger.faults->name, "cell/__x___Bcc@a");
	ck_assert_str_eq(ledger.faults->reason, "a  .  b");
	ck_assert_str_eq(line_make("a\xff", &arena), "a ");
	for (int i = 0; i < 1000; i++)
		memcpy(wide + 3 * i, "\xe2\x82\xac", 3);
	ck_assert_uint_eq(strlen(line_make(wide, &arena)), 603);
}

static void stored_read(const char *name, const struct cell_message_type *type, void *ret)
{
	const char *path =
		cell_arena_printf(&arena, "%s/tests/formats/%s", getenv("CELL_TOP"), name);
	char *bytes;
	size_t len;

	ck_assert_int_eq(path_read(path, 1000, &arena, &bytes, &len, NULL), 0);
	ck_assert_int_eq(message_decode(&arena, type,
					(struct cell_bytes){ .at = (uint8_t *)bytes,
							     .len = len },
					ret, NULL),
			 0);
}

TEST(stored_crashes_go_on_counting)
{
	struct alert_state stored;

	stored_read("alert-crashes-1", &alert_state_type, &stored);
	ledger = *stored.mesh;
	front.count = 2;
	crashes(1, ROUNDS_TO_FIRE);
	ck_assert_str_eq(got("ops"), "[alert: cell/front@a]");
}

TEST(stored_settings_are_read)
{
	struct alert_settings stored;

	stored_read("alert-settings-1", &alert_settings_type, &stored);
	ck_assert_str_eq(stored.receivers->id, "0123456789abcdef");
	ck_assert_str_eq(stored.receivers->url, "mailto:ops@example.org");
	ck_assert_str_eq(url_shown(stored.heartbeat, &arena), "https://example.org/...");
	ck_assert_uint_eq(stored.after_ms, 300000);
}
