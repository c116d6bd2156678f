#include "autoscaler/changes/planner.h"
#include "planner_world.h"

#include <cell/internal/path.h>

static struct planner last;

static const char *run(struct planner planner)
{
	const char *said;

	last = planner;
	said = planner_say(&last);
	if (!planner_refuses(&last)) {
		record_sign(&last);
		world.running = last.next;
	}
	return said;
}

static const char *deploy(const char *items, const char *lines)
{
	return run(planner_new(items_parse(items), lines));
}

/* The same with --accept reused-name. */
static const char *deploy_reusing(const char *items, const char *lines)
{
	struct planner planner = planner_new(items_parse(items), lines);

	planner.accepts_reuse = true;
	return run(planner);
}

static const char *undo(const char *items)
{
	struct planner planner = planner_new(items_parse(items), "");

	planner.file = NULL;
	planner.goes_back = true;
	return run(planner);
}

static void begin(const char *items)
{
	world_begin();
	ck_assert_str_eq(deploy(items, ""), "");
}

#define assert_has(text, part) ck_assert_ptr_nonnull(strstr(text, part))

#define ORDERS    "shop: topic orders = id:int64\nshop: group orders/billing\n"
#define PURCHASES "shop: topic purchases = id:int64\nshop: group purchases/billing\n"

TEST(refuses_a_topic_in_the_place_of_one_with_waiting_messages)
{
	begin(ORDERS);
	data_put("topic orders", 30, 14);
	data_put("group orders/billing", 30, 14);
	ck_assert_str_eq(deploy(PURCHASES, ""),
			 "the topic orders has 14 waiting messages, and this release names "
			 "purchases in its place\n"
			 "  add to shop.app:   [renamed] topic.orders = purchases\n"
			 "  or, to leave it:   [unused] topic = orders\n");
	ck_assert_str_eq(
		deploy(PURCHASES, "[unused] topic = orders"),
		"warning: the topic orders has 14 waiting messages, and shop.app:3 leaves it behind; purchases starts empty\n");
	ck_assert_str_eq(deploy(PURCHASES, "[unused] topic = orders"), "");
	ck_assert_str_eq(names_of(&last, "topic purchases"), "");
}

TEST(a_rename_takes_the_groups_along_and_outlasts_its_line)
{
	begin(ORDERS);
	data_put("topic orders", 30, 14);
	for (int i = 0; i < 3; i++) {
		const char *line = i < 2 ? "[renamed]\ntopic.orders = purchases" : "";

		ck_assert_str_eq(deploy(PURCHASES, line), "");
		ck_assert_str_eq(names_of(&last, "topic purchases"), "orders purchases");
		ck_assert_str_eq(names_of(&last, "group purchases/billing"),
				 "orders/billing purchases/billing");
	}
	ck_assert_str_eq(undo(ORDERS), "");
	ck_assert_str_eq(names_of(&last, "topic orders"), "orders purchases");
	assert_has(deploy(ORDERS "shop: topic purchases", ""), "two names of one topic");
}

TEST(lines_lead_through_a_release_that_the_mesh_has_missed)
{
	begin("shop: bucket shop/a");
	data_put("bucket shop/a", 1, 0);
	ck_assert_str_eq(deploy("shop: bucket shop/c",
				"[renamed]\nbucket.a = b\nbucket.b = c"),
			 "");
	ck_assert_str_eq(names_of(&last, "bucket shop/c"), "shop/a shop/c");
}

TEST(lines_are_harmless_on_a_fresh_mesh)
{
	world_begin();
	ck_assert_str_eq(deploy(PURCHASES, "[renamed] topic.orders = purchases\n"
					   "[unused] job = mail\n[renamed] table.a = b"),
			 "");
	ck_assert_str_eq(names_of(&last, "topic purchases"), "");
}

TEST(a_line_does_not_pass_over_data_that_no_release_has_declared)
{
	world_begin();
	data_put("bucket shop/a", 2, 0);
	assert_has(deploy("shop: bucket shop/c", "[renamed]\nbucket.a = b\nbucket.b = c"),
		   "the bucket a has 2 objects, but no release of shop has declared it");
	ck_assert(planner_refuses(&last));
	assert_has(deploy("web: bucket web/a", "[renamed] cell.shop = web"),
		   "has 2 objects, but no release of shop has declared it");
}

TEST(a_new_table_may_take_a_former_name_and_the_line_stays_harmless)
{
	static const char line[] = "[renamed] table.post = article";

	begin("shop: table shop/post = id:4 text:8");
	data_put("table shop/post", 5, 0);
	assert_has(deploy("shop: table shop/post\nshop: table shop/article", line),
		   "shop.app:3: this release still declares the table shop/post");
	ck_assert_str_eq(deploy("shop: table shop/article", line), "");
	/* The engine has renamed the table. */
	data_put("table shop/post", 0, 0);
	ck_assert_str_eq(deploy_reusing("shop: table shop/post\nshop: table shop/article",
					line),
			 "");
	data_put("table shop/post", 5, 0);
	ck_assert_str_eq(names_of(&last, "table shop/article"), "");
	assert_has(deploy("shop: table shop/article", line),
		   "warning: the table post has 5 rows");
}

TEST(an_old_program_does_not_get_the_table_that_has_taken_its_name)
{
	static const char first[] = "shop: table shop/genre = id:4 name:8";
	static const char both[] = "shop: table shop/style = id:4 name:8\n"
				   "shop: table shop/genre = id:4 rank:2 at:12";

	begin(first);
	(void)deploy("shop: table shop/style = id:4 name:8", "[renamed] table.genre = style");
	data_put("table shop/style", 25, 0);
	ck_assert_str_eq(deploy_reusing(both, ""), "");
	assert_has(undo(first), "the table style has 25 rows, and was called genre");
	ck_assert(planner_refuses(&last));
	assert_has(deploy(first, ""), "[unused] table = style");
	ck_assert(planner_refuses(&last));
	ck_assert_str_eq(deploy(first, "[unused] table = style"), "");
}

TEST(two_tables_cannot_swap_their_names)
{
	static const char both[] = "shop: table shop/a = id:4\nshop: table shop/b = id:4";

	begin(both);
	assert_has(deploy(both, "[renamed] table.a = b\n[renamed] table.b = a"),
		   "this release still declares the table shop/a");
	ck_assert(planner_refuses(&last));
	(void)deploy("shop: table shop/x\nshop: table shop/y",
		     "[renamed] table.a = x\n[renamed] table.b = y");
	assert_has(deploy(both, "[renamed] table.x = b\n[renamed] table.y = a"),
		   "shop/a is a former name of the table shop/x");
}

TEST(a_renamed_cell_gets_its_advice_once)
{
	begin("shop: job shop/mail\nshop: signal shop/paid\n"
	      "shop: topic orders\nshop: group orders/shop-bill");
	data_put("job shop/mail", 1, 1);
	data_put("signal shop/paid", 1, 1);
	data_put("group orders/shop-bill", 1, 1);
	assert_has(deploy("web: job web/mail\nweb: signal web/paid\n"
			  "web: topic orders\nweb: group orders/web-bill",
			  ""),
		   "cell.shop = web");
	ck_assert_uint_eq(last.n_findings, 1);
}

TEST(a_line_stays_harmless_on_a_mesh_that_began_after_it)
{
	static const char line[] = "[renamed] table.post = article";
	static const char both[] = "shop: table shop/post\nshop: table shop/article";

	world_begin();
	ck_assert_str_eq(deploy("shop: table shop/article", line), "");
	ck_assert_str_eq(deploy(both, line), "");
	ck_assert_str_eq(deploy(both, line), "");
	world_begin();
	ck_assert_str_eq(deploy(both, line), "");
	ck_assert_str_eq(deploy(both, line), "");
}

TEST(a_former_name_does_not_take_the_data_that_a_line_leaves_behind)
{
	begin("shop: table shop/genre");
	ck_assert_str_eq(deploy("shop: table shop/style", "[renamed] table.genre = style"),
			 "");
	assert_has(deploy("shop: table shop/genre", "[unused] table = style"),
		   "genre is a former name of the table style");
	ck_assert(planner_refuses(&last));
}

TEST(other_data_that_stays_behind_gets_a_warning)
{
	begin("shop: table shop/post = id:4 text:8");
	data_put("table shop/post", 1, 0);
	ck_assert_str_eq(
		deploy("shop: table shop/user = id:4 mail:8 age:2", ""),
		"warning: the table post has 1 row, and this release lacks it; nothing "
		"is deleted\n  to delete it later:   cell app delete shop table shop/post\n");
	ck_assert_str_eq(deploy("shop: table shop/user", ""), "");
	assert_has(deploy("shop: table shop/user\nshop: table shop/note = id:4 text:8 at:12",
			  ""),
		   "[renamed] table.post = note");
}

TEST(what_has_no_data_goes_without_a_word)
{
	begin(ORDERS "shop: table shop/post = id:4\nshop: job shop/mail");
	ck_assert_str_eq(deploy(PURCHASES "shop: table shop/article = id:4", ""), "");
}

TEST(data_that_comes_during_the_rollout_gets_a_warning)
{
	begin("shop: job shop/mail\nshop: table shop/post");
	ck_assert_str_eq(deploy("shop: table shop/post", ""), "");
	data_put("job shop/mail", 1, 1);
	planner_judge_again(&last);
	ck_assert_uint_eq(last.n_findings, 1);
	ck_assert(!planner_refuses(&last));
}

static size_t unused_count(void)
{
	struct ops_declarations version = { 0 };

	planner_declare(&last, &last.next, &version);
	return version.n_unused;
}

TEST(jobs_hears_that_a_job_is_unused_only_after_its_line)
{
	begin("shop: job shop/mail\nshop: table shop/post");
	(void)deploy("shop: table shop/post", "");
	ck_assert_uint_eq(unused_count(), 0);
	(void)deploy("shop: table shop/post", "[unused] job = mail");
	ck_assert(entry_find(&last, "job shop/mail")->needs_release);
	(void)deploy("shop: table shop/post", "");
	ck_assert_uint_eq(unused_count(), 1);
}

TEST(waiting_runs_stop_an_undo_too_and_one_line_covers_their_signals)
{
	begin("shop: table shop/post\nshop: job shop/fulfil\nshop: signal shop/paid");
	data_put("job shop/fulfil", 9, 2);
	data_put("signal shop/paid", 2, 2);
	assert_has(undo("shop: table shop/post"), "add the option:   --accept job.fulfil\n");
	ck_assert_uint_eq(last.n_findings, 1);
	ck_assert_str_eq(
		deploy("shop: table shop/post", "[unused] job = fulfil"),
		"warning: the job fulfil has 2 unfinished runs, and shop.app:3 leaves it behind\n");
}

#define POST  "shop: table shop/post\n"
#define STALE "[unused] job = mail\n"

/* The job mail was unused, and has come back. Its line has stayed. */
static void begin_with_a_stale_line(void)
{
	begin(POST "shop: job shop/mail");
	ck_assert_str_eq(deploy(POST, STALE), "");
	assert_has(deploy(POST "shop: job shop/mail", STALE), "this line does nothing");
	data_put("job shop/mail", 5, 4);
}

TEST(a_stale_line_does_not_hide_a_rename)
{
	const char *said;

	begin_with_a_stale_line();
	said = deploy(POST "shop: job shop/letter", STALE);
	ck_assert(planner_refuses(&last));
	assert_has(said, "so no line there counts");
	assert_has(said,
		   "[renamed] job.mail = letter\n  or, to leave it:   --accept job.mail\n");
	(void)deploy(POST "shop: job shop/letter", STALE "[renamed] job.mail = letter");
	ck_assert_str_eq(names_of(&last, "job shop/letter"), "shop/mail shop/letter");
	ck_assert(!planner_refuses(&last));
	(void)deploy(POST, STALE);
	ck_assert(planner_refuses(&last));
}

TEST(the_option_leaves_an_item_with_a_stale_line_behind)
{
	struct planner planner;

	begin_with_a_stale_line();
	assert_has(deploy(POST, STALE), "add the option:   --accept job.mail\n");
	/* A new line would look like the old one. */
	assert_has(deploy(POST, ""), "add the option:   --accept job.mail\n");
	planner = planner_new(items_parse(POST), STALE);
	planner_accept(&planner, "job mail");
	ck_assert_str_eq(run(planner), "");
	ck_assert_str_eq(deploy(POST, STALE), "");
}

TEST(a_line_that_an_undo_has_reversed_does_not_hide_a_later_rename)
{
	begin(POST "shop: job shop/mail");
	data_put("job shop/mail", 5, 4);
	(void)deploy(POST, STALE);
	ck_assert_str_eq(undo(POST "shop: job shop/mail"), "");
	assert_has(deploy(POST "shop: job shop/letter", STALE),
		   "[renamed] job.mail = letter");
	assert_has(deploy(POST, STALE), "warning: the job mail has 4 unfinished runs");
}

TEST(the_line_of_a_failed_deploy_counts_for_that_release_only)
{
	struct items running;

	begin(POST "shop: job shop/mail");
	running = world.running;
	data_put("job shop/mail", 5, 4);
	(void)deploy(POST "shop: job shop/letter", STALE);
	world.running = running;
	assert_has(deploy(POST "shop: job shop/note", STALE), "[renamed] job.mail = note");
	assert_has(deploy(POST "shop: job shop/letter", STALE),
		   "warning: the job mail has 4");
}

TEST(a_reversed_line_of_a_cell_does_not_hide_a_later_rename)
{
	static const char line[] = "[unused] cell = mailer";

	begin(POST "mailer: job mailer/mail");
	data_put("job mailer/mail", 5, 4);
	(void)deploy(POST, line);
	(void)undo(POST "mailer: job mailer/mail");
	assert_has(
		deploy(POST "sender: job sender/mail", line),
		"[renamed] cell.mailer = sender\n  or, to leave it:   --accept cell.mailer\n");
}

TEST(a_line_counts_again_after_a_release_without_it)
{
	begin_with_a_stale_line();
	ck_assert_str_eq(deploy(POST "shop: job shop/mail", ""), "");
	ck_assert(entry_find(&last, "job shop/mail")->needs_release);
	(void)deploy(POST, STALE);
	ck_assert(!planner_refuses(&last));
}

TEST(a_stale_line_of_a_cell_leaves_none_of_its_work_behind)
{
	begin(POST);
	(void)deploy(POST "mailer: job mailer/mail", "[unused] cell = mailer");
	data_put("job mailer/mail", 5, 4);
	assert_has(deploy(POST, "[unused] cell = mailer"), "[unused] job = mail");
	ck_assert(planner_refuses(&last));
}

TEST(a_line_for_one_cell_does_not_cover_the_namesake_in_another)
{
	begin(POST "shop: job shop/mail\nfeed: job feed/mail\nfeed: table feed/note");
	(void)deploy(POST "feed: job feed/mail\nfeed: table feed/note", STALE);
	data_put("job feed/mail", 5, 4);
	assert_has(deploy(POST "feed: table feed/note", STALE), "--accept job.feed/mail");
}

TEST(a_node_that_does_not_answer_may_have_work)
{
	begin("shop: table shop/post\nshop: job shop/mail");
	world.doubt = "two does not answer";
	assert_has(deploy("shop: table shop/post", ""),
		   "the job mail may have runs (two does not answer)");
	ck_assert(planner_refuses(&last));
}

TEST(a_new_group_on_the_same_topic_would_repeat_its_messages)
{
	static const char next[] = "shop: topic orders\nshop: group orders/invoicing";

	begin(ORDERS);
	data_put("group orders/billing", 3, 0);
	assert_has(deploy(next, ""), "[renamed] group.billing = invoicing");
	ck_assert_str_eq(deploy(next, "[renamed] group.billing = invoicing"), "");
	ck_assert_str_eq(names_of(&last, "group orders/invoicing"),
			 "orders/billing orders/invoicing");
}

TEST(a_group_that_returns_under_another_name_would_repeat_its_messages)
{
	static const char next[] = "shop: topic orders\nshop: group orders/invoicing";

	begin(ORDERS);
	data_put("group orders/billing", 3, 0);
	ck_assert_str_eq(deploy("shop: topic orders", ""), "");
	assert_has(deploy(next, ""),
		   "[renamed] group.billing = invoicing\n"
		   "  or, to handle all again:   [unused] group = billing\n");
	ck_assert_str_eq(deploy(next, "[renamed] group.billing = invoicing"), "");
	ck_assert_str_eq(names_of(&last, "group orders/invoicing"),
			 "orders/billing orders/invoicing");
}

TEST(a_group_of_an_earlier_release_would_repeat_what_another_has_handled)
{
	static const char next[] = "shop: topic orders\nshop: group orders/invoicing";

	for (unsigned has_run = 0; has_run < 2; has_run++) {
		begin(ORDERS "shop: group orders/invoicing");
		ck_assert_str_eq(undo(ORDERS), "");
		data_put("group orders/billing", 5, 0);
		data_put("group orders/invoicing", has_run ? 5 : 0, has_run ? 4 : 0);
		assert_has(deploy(next, ""), "[renamed] group.billing = invoicing");
		ck_assert(planner_refuses(&last));
	}
}

TEST(a_second_group_of_a_topic_gets_a_warning_once)
{
	static const char next[] = ORDERS "shop: group orders/invoicing";

	begin(ORDERS);
	data_put("group orders/billing", 5, 2);
	assert_has(
		deploy(next, ""),
		"warning: the new group invoicing begins at the oldest message, so it also "
		"gets the 3 handled messages of billing");
	ck_assert_str_eq(deploy(next, ""), "");
}

TEST(an_old_line_warns_once_of_a_new_item_in_that_place)
{
	static const char next[] = "shop: topic orders\nshop: group orders/invoicing";
	static const char line[] = "[unused] group = billing";

	begin(ORDERS);
	data_put("group orders/billing", 3, 0);
	ck_assert_str_eq(deploy("shop: topic orders", line), "");
	data_put("group orders/billing", 10, 7);
	assert_has(deploy(next, line), "3 handled messages, and shop.app:3 leaves it behind; "
				       "invoicing may handle them all again");
	ck_assert(!planner_refuses(&last));
	ck_assert_str_eq(deploy(next, line), "");
}

TEST(a_group_moves_to_another_cell_without_a_line)
{
	begin(ORDERS);
	data_put("group orders/billing", 3, 1);
	ck_assert_str_eq(deploy("shop: topic orders\nmoney: group orders/billing", ""), "");
	ck_assert_str_eq(entry_find(&last, "group orders/billing")->former_cell, "shop");
	ck_assert_str_eq(names_of(&last, "group orders/billing"), "orders/billing");
}

TEST(a_line_cannot_join_two_items_with_data)
{
	static const char line[] = "[renamed] bucket.photos = images";

	begin("shop: bucket shop/photos\nshop: bucket shop/images");
	data_put("bucket shop/photos", 2, 0);
	data_put("bucket shop/images", 1, 0);
	assert_has(deploy("shop: bucket shop/images", line), "shop/images is in use already");
	(void)deploy("shop: bucket shop/photos", "");
	assert_has(deploy("shop: bucket shop/images", line),
		   "cell app delete shop bucket shop/images");
	data_put("bucket shop/images", 0, 0);
	ck_assert_str_eq(deploy("shop: bucket shop/images", line), "");
	ck_assert_str_eq(names_of(&last, "bucket shop/images"), "shop/photos shop/images");
}

TEST(a_mistyped_line_or_an_old_node_stops_a_rename)
{
	begin(ORDERS);
	assert_has(deploy(PURCHASES, "[renamed] topic.orders = purchses"),
		   "shop.app:3: this release declares no topic purchses");
	world.old_node = "two";
	assert_has(deploy(PURCHASES, "[renamed] topic.orders = purchases"),
		   "two cannot rename a topic");
}

TEST(a_line_that_does_nothing_gets_a_warning)
{
	static const char all[] = ORDERS "shop: table shop/post\nshop: bucket shop/photos\n"
					 "shop: job shop/mail\nshop: signal shop/paid\n";
	static const char *const names[][2] = {
		{ "cell", "shop" },     { "table", "post" },    { "topic", "orders" },
		{ "group", "billing" }, { "bucket", "photos" }, { "job", "mail" },
		{ "signal", "paid" },
	};

	begin(all);
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		const char *kind = names[i][0], *name = names[i][1];

		assert_has(deploy(all, planner_text(&last, "[renamed] %s.%s = nowhere", kind,
						    name)),
			   planner_text(
				   &last,
				   "warning: shop.app:3: this release declares no %s nowhere",
				   kind));
		assert_has(deploy(all, planner_text(&last, "[unused] %s = %s", kind, name)),
			   "warning: shop.app:3: this release still declares");
		assert_has(deploy(all, planner_text(&last, "[unused] %s = nowhere", kind)),
			   "warning: shop.app:3: the record of shop has no");
	}
}

TEST(what_another_deployment_declares_is_not_left_behind)
{
	struct planner planner;

	begin("shop: table shop/post\nshop: table global.books/bill");
	data_put("table global.books/bill", 4, 0);
	planner = planner_new(items_parse("shop: table shop/post"), "");
	planner.foreign = items_parse("tax: table global.books/bill");
	ck_assert_str_eq(run(planner), "");
	ck_assert(!entry_is_unused(entry_find(&last, "table global.books/bill")));
}

#define SHOP   "shop: bucket shop/images\nshop: table shop/post = id:4\n"
#define WEB    "web: bucket web/images\nweb: table web/post = id:4\n"
#define TO_WEB "[renamed] cell.shop = web"

static void shop_begin(void)
{
	begin("shop: bucket shop/photos\nshop: table shop/post = id:4");
	ck_assert_str_eq(deploy(SHOP, "[renamed] bucket.photos = images"), "");
	data_put("bucket shop/photos", 2, 0);
}

TEST(a_renamed_cell_takes_its_items_along_and_back)
{
	shop_begin();
	assert_has(deploy(WEB, ""), TO_WEB);
	ck_assert_uint_eq(last.n_findings, 1);
	ck_assert_str_eq(deploy(WEB, TO_WEB), "");
	ck_assert_str_eq(names_of(&last, "cell web"), "shop web");
	ck_assert_str_eq(names_of(&last, "bucket web/images"),
			 "shop/photos shop/images web/images");
	ck_assert_str_eq(undo(SHOP), "");
	ck_assert_str_eq(names_of(&last, "cell shop"), "shop web");
	ck_assert_str_eq(names_of(&last, "table shop/post"), "shop/post web/post");
	assert_has(deploy(SHOP "web: table web/tag", ""), "two names of one cell");
}

TEST(a_renamed_cell_finds_what_its_old_name_has_left)
{
	shop_begin();
	assert_has(deploy("web: table web/post", TO_WEB), "warning: the bucket images has 2");
	ck_assert_str_eq(deploy(WEB, ""), "");
	ck_assert_str_eq(names_of(&last, "bucket web/images"),
			 "shop/photos shop/images web/images");
}

TEST(a_table_that_has_taken_a_former_name_keeps_it_in_a_renamed_cell)
{
	static const char lines[] = TO_WEB "\n[renamed] table.post = article";
	static const char both[] = "shop: table shop/post\nshop: table shop/article";

	begin("shop: table shop/post");
	ck_assert_str_eq(deploy("web: table web/article", lines), "");
	ck_assert_str_eq(deploy_reusing("web: table web/article\nweb: table web/post", lines),
			 "");
	assert_has(deploy(both, ""), "shop/post is a former name");
	ck_assert_str_eq(deploy_reusing(both, ""), "");
	ck_assert_str_eq(names_of(&last, "table shop/post"), "web/post shop/post");
	ck_assert_str_eq(names_of(&last, "table shop/article"), "web/article shop/article");
}

TEST(a_cell_cannot_take_a_name_that_has_data)
{
	begin(SHOP WEB);
	data_put("table web/post", 1, 0);
	assert_has(deploy(WEB, TO_WEB), "the name web is in use already");
	(void)deploy(SHOP, "");
	assert_has(deploy(WEB, TO_WEB), "has 1 row of its own");
	ck_assert(planner_refuses(&last));
}

TEST(a_cell_whose_data_was_moved_by_hand_keeps_the_former_names_of_its_items)
{
	shop_begin();
	world.running.n = 0;
	data_put("bucket shop/photos", 0, 0);
	data_put("bucket web/photos", 2, 0);
	assert_has(deploy(WEB, ""), TO_WEB);
	ck_assert_str_eq(deploy(WEB, TO_WEB), "");
	ck_assert_str_eq(names_of(&last, "bucket web/images"), "web/photos web/images");
	ck_assert_str_eq(names_of(&last, "cell web"), "web shop");
}

/* The record of an earlier release, after its deploy of cell.shop = web. RUNNING runs. */
static void earlier_begin(const char *running)
{
	static const char *const cells[] = { "shop", "web" };
	static const char *const names[] = { "cell shop", "cell web", "bucket web/photos",
					     "bucket web/images" };
	static const struct record_entry entries[] = {
		{ .item = "cell web",
		  .n_names = 2,
		  .names = names,
		  .n_cells = 2,
		  .cells = cells,
		  .keeper = "",
		  .cell = "web" },
		{ .item = "bucket web/images",
		  .n_names = 2,
		  .names = names + 2,
		  .n_cells = 2,
		  .cells = cells,
		  .keeper = "blob",
		  .cell = "web" },
	};

	world_begin();
	world.record = (struct record_record){ .n_entries = 2, .entries = entries };
	world.running = items_parse(running);
}

TEST(an_earlier_record_has_the_data_of_a_renamed_cell_under_the_name_that_runs)
{
	earlier_begin(WEB);
	ck_assert_str_eq(undo(SHOP), "");
	ck_assert_str_eq(names_of(&last, "cell shop"), "web shop");
	ck_assert_str_eq(names_of(&last, "bucket shop/images"),
			 "web/photos web/images shop/images");
	ck_assert_str_eq(deploy(SHOP, ""), "");
	ck_assert_str_eq(names_of(&last, "cell shop"), "web shop");
	earlier_begin(SHOP);
	ck_assert_str_eq(deploy(SHOP, ""), "");
	ck_assert_str_eq(names_of(&last, "bucket shop/images"), "shop/photos shop/images");
}

#define A_MOVED    "shop: job shop/k\nfeed: job feed/j\nfeed: bucket feed/a\n"
#define BOTH_MOVED A_MOVED "feed: bucket feed/b\n"

TEST(the_buckets_of_a_cell_move_only_together)
{
	static const char before[] =
		"shop: bucket shop/a\nshop: bucket shop/b\nfeed: job feed/j";
	static const char line[] = "[renamed] bucket.shop/a = feed/a";
	static const char lines[] =
		"[renamed]\nbucket.shop/a = feed/a\nbucket.shop/b = feed/b";

	begin(before);
	data_put("bucket shop/a", 2, 0);
	assert_has(deploy(A_MOVED "shop: bucket shop/b", line), "only with all others");
	assert_has(deploy(A_MOVED, line), "beside the bucket shop/b");
	assert_has(deploy(BOTH_MOVED "feed: bucket feed/c", lines),
		   "beside the bucket feed/c");
	world.old_blob_node = "two";
	assert_has(deploy(BOTH_MOVED, lines), "two cannot move the bucket shop/a to feed");
	world.old_blob_node = NULL;
	ck_assert_str_eq(deploy(BOTH_MOVED, lines), "");
	ck_assert_str_eq(names_of(&last, "bucket feed/b"), "shop/b feed/b");
	assert_has(deploy(BOTH_MOVED "shop: bucket shop/c", ""), "have moved to feed");
	ck_assert_str_eq(undo(before), "");
}

TEST(a_line_moves_one_item_to_another_cell)
{
	static const char next[] = "shop: bucket shop/images\nfeed: table feed/post = id:4";
	static const char line[] = "[renamed] table.shop/post = feed/post";

	shop_begin();
	data_put("table shop/post", 3, 0);
	assert_has(deploy(next, ""), line);
	assert_has(deploy(next, "[renamed] table.shop/post = post"), line);
	world.unmoving_node = "two";
	assert_has(deploy(next, line), "two cannot move the table shop/post to feed");
	assert_has(deploy(WEB, TO_WEB), "two cannot rename a cell");
	ck_assert_uint_eq(last.n_findings, 1);
	world.unmoving_node = NULL;
	ck_assert_str_eq(deploy(next, line), "");
	ck_assert_str_eq(names_of(&last, "table feed/post"), "shop/post feed/post");
	ck_assert_str_eq(undo(SHOP), "");
	ck_assert_str_eq(names_of(&last, "table shop/post"), "shop/post feed/post");
}

TEST(a_job_that_is_no_task_stays_in_its_cell_until_its_runs_have_finished)
{
	static const char moved[] = SHOP "feed: job feed/mail\nfeed: signal feed/paid\n";
	static const char both[] = SHOP "shop: job shop/mail\nshop: signal shop/paid\n"
					"feed: job feed/mail\nfeed: signal feed/paid\n";

	begin(SHOP "shop: job shop/mail\nshop: signal shop/paid");
	data_put("job shop/mail", 1, 1);
	data_put("signal shop/paid", 1, 1);
	assert_has(deploy(moved, ""), "keep it also in shop");
	ck_assert_uint_eq(last.n_findings, 1);
	assert_has(deploy(moved, "[renamed] job.shop/mail = feed/mail"),
		   "only a deployed task can move");
	ck_assert_str_eq(deploy(both, ""), "");
	data_put("job shop/mail", 1, 0);
	data_put("signal shop/paid", 0, 0);
	ck_assert_str_eq(deploy(moved, ""), "");
}

TEST(a_new_table_takes_a_former_name_only_when_no_node_has_the_old_rows)
{
	const char *both = "shop: table shop/article\nshop: table shop/post";

	begin("shop: table shop/post");
	ck_assert_str_eq(deploy("shop: table shop/article", "[renamed] table.post = article"),
			 "");
	data_put("table shop/post", 2, 0);
	assert_has(deploy(both, ""), "has 2 rows");
	ck_assert(planner_refuses(&last));
	data_put("table shop/post", 0, 0);
	world.doubt = "two does not answer";
	assert_has(deploy(both, ""), "two does not answer");
	ck_assert(planner_refuses(&last));
	world.doubt = NULL;
	assert_has(deploy(both, ""), "add --accept reused-name");
	ck_assert(planner_refuses(&last));
	ck_assert_str_eq(deploy_reusing(both, ""), "");
	world.doubt = "two does not answer";
	ck_assert_str_eq(deploy(both, ""), "");
}

TEST(reads_version_1_of_the_record)
{
	struct cell_bytes file;
	const char *path;
	char *bytes;

	world_begin();
	path = cell_arena_printf(&world.arena, "%s/tests/formats/app-record-1",
				 getenv("CELL_TOP") ?: ".");
	ck_assert_int_eq(path_read(path, 1 << 20, &world.arena, &bytes, &file.len, NULL), 0);
	file.at = (const uint8_t *)bytes;
	ck_assert_int_eq(message_decode(&world.arena, &record_record_type, file,
					&world.record, NULL),
			 0);
	ck_assert_str_eq(deploy(PURCHASES, ""), "");
	ck_assert_str_eq(names_of(&last, "topic purchases"), "orders purchases");
	ck_assert(entry_is_unused(entry_find(&last, "table shop/draft")));
}
