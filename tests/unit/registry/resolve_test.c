#include "registry/resolve/resolve.h"

#include "registry/base/map.h"
#include "test.h"

static struct map listings;
static struct resolution resolution;
static struct lock lock;
static struct cell_error err;
static unsigned n_lookups;

/* NEEDS is "NAME=VERSION,…". */
static struct package package_of(const char *needs)
{
	char *text = string_format("[dependencies],%s", needs);
	struct package package;

	for (char *at = text; (at = strchr(at, ','));)
		*at = '\n';
	ck_assert_int_eq(package_parse(text, strlen(text), "p", &package, &err), 0);
	return package;
}

/* The versions of a package must come in rising order. */
static void publish(const char *name, const char *version, const char *needs)
{
	const struct package package = package_of(needs);
	struct release release = { .name = name, .version = version };
	struct listing *listing = map_get(&listings, name);

	if (!listing)
		map_put(&listings, name, listing = memory_alloc(sizeof *listing));
	listing->name = name;
	for (size_t i = 0; i < package.n_dependencies; i++) {
		const struct dependency *on = &package.dependencies[i];

		array_add(release.needs, release.n_needs,
			  (struct release_need){ on->name, on->version, on->index });
	}
	array_add(listing->releases, listing->n_releases, release);
}

static void yank(const char *name, const char *version)
{
	listing_release(map_get(&listings, name), version)->is_yanked = true;
}

static int lookup(void *userdata, const char *index, const char *name, const char **ret_index,
		  struct listing *ret_listing, struct cell_error *error)
{
	const struct listing *listing = map_get(userdata, name);

	n_lookups++;
	if (!listing)
		return cell_fail(error, CELL_NOT_FOUND, "no %s", name);
	*ret_index = index ? index : "public";
	*ret_listing = *listing;
	return 0;
}

/* The selection, or the status and the chains. */
static const char *select_for(const char *needs)
{
	static struct package root;
	struct strings labels = { 0 };
	int r;

	root = package_of(needs);
	resolution.root = &root;
	resolution.root_label = "me";
	resolution.lookup = lookup;
	resolution.userdata = &listings;
	resolution.chains = (struct strings){ 0 };
	n_lookups = 0;
	r = resolve(&resolution, &lock, &err);
	if (r < 0)
		return string_format("%s: %s", cell_status_name(r),
				     strings_join(&resolution.chains, "; "));
	for (size_t i = 0; i < lock.n; i++)
		strings_add(&labels, pin_label(lock.pins[i]));
	return strings_join(&labels, ", ");
}

static void diamond(void)
{
	publish("a", "1.0.0", "c=1.0.0");
	publish("b", "1.0.0", "c=1.1.0");
	publish("b", "1.1.0", "c=2.0.0");
	publish("c", "1.0.0", "");
	publish("c", "1.1.0", "");
	publish("c", "1.2.0-rc.1", "");
	publish("c", "1.2.0", "");
	publish("c", "1.3.0-rc.1", "");
	publish("c", "2.0.0", "");
}

TEST(selects_the_highest_minimum, .before = diamond)
{
	ck_assert_str_eq(select_for("a=1.0.0"), "c 1.0.0, a 1.0.0");
	ck_assert_str_eq(select_for("a=1.0.0,b=1.0.0"), "c 1.1.0, a 1.0.0, b 1.0.0");
	ck_assert_str_eq(select_for("b=1.0.0,a=1.0.0"), "c 1.1.0, b 1.0.0, a 1.0.0");
}

TEST(one_program_has_one_major_version, .before = diamond)
{
	ck_assert_str_eq(
		select_for("a=1.0.0,b=1.1.0"),
		"ALREADY_EXISTS: me -> a 1.0.0 -> c 1.0.0; me -> b 1.1.0 -> c 2.0.0");
	resolution.has_many_programs = true;
	ck_assert_str_eq(select_for("a=1.0.0,b=1.1.0"), "c 1.0.0, a 1.0.0, c 2.0.0, b 1.1.0");
	publish("d", "1.0.0", "a=1.0.0,c=2.0.0");
	ck_assert_str_eq(select_for("a=1.0.0,d=1.0.0"),
			 "ALREADY_EXISTS: me -> d 1.0.0 -> a 1.0.0 -> c 1.0.0; "
			 "me -> d 1.0.0 -> c 2.0.0");
}

TEST(a_superseded_release_causes_no_failure, .before = diamond)
{
	publish("d", "1.0.0", "gone=1.0.0,c=1.0.0");
	publish("d", "1.1.0", "c=2.0.0");
	publish("e", "1.0.0", "d=1.0.0");
	ck_assert_str_eq(select_for("e=1.0.0"),
			 "NOT_FOUND: me -> e 1.0.0 -> d 1.0.0 -> gone 1.0.0");
	ck_assert_str_eq(select_for("e=1.0.0,d=1.1.0"), "c 2.0.0, d 1.1.0, e 1.0.0");
}

TEST(shows_a_circle)
{
	publish("a", "1.0.0", "");
	publish("b", "1.0.0", "a=1.0.0");
	publish("a", "1.1.0", "b=1.0.0");
	ck_assert_str_eq(select_for("a=1.1.0"),
			 "FAILED_PRECONDITION: me -> a 1.1.0 -> b 1.0.0 -> a 1.0.0");
}

TEST(skips_a_yanked_release_unless_it_is_locked, .before = diamond)
{
	struct lock before;

	(void)select_for("b=1.0.0");
	before = lock;
	yank("c", "1.1.0");
	ck_assert_str_eq(select_for("b=1.0.0"), "c 1.2.0, b 1.0.0");
	yank("c", "1.2.0");
	ck_assert_str_eq(select_for("b=1.0.0"), "NOT_FOUND: me -> b 1.0.0 -> c 1.1.0");
	resolution.before = before;
	ck_assert_str_eq(select_for("b=1.0.0"), "c 1.1.0, b 1.0.0");
	ck_assert_uint_eq(n_lookups, 0);
	strings_add(&resolution.goal.updated, "c");
	ck_assert_str_eq(select_for("b=1.0.0"), "c 1.1.0, b 1.0.0");
}

TEST(an_update_stays_until_it_is_unlocked, .before = diamond)
{
	strings_add(&resolution.goal.updated, "c");
	ck_assert_str_eq(select_for("b=1.0.0"), "c 1.2.0, b 1.0.0");
	resolution = (struct resolution){ .before = lock };
	ck_assert_str_eq(select_for("b=1.0.0"), "c 1.2.0, b 1.0.0");
	strings_add(&resolution.goal.unlocked, "c");
	ck_assert_str_eq(select_for("b=1.0.0"), "c 1.1.0, b 1.0.0");
}

TEST(a_name_comes_from_one_index, .before = diamond)
{
	ck_assert_str_eq(select_for("a=1.0.0,c=1.0.0 from company"), "c 1.0.0, a 1.0.0");
	ck_assert_str_eq(lock.pins[0]->index, "company");
	publish("d", "1.0.0", "c=1.0.0 from company");
	resolution.has_many_programs = true;
	(void)select_for("a=1.0.0,d=1.0.0");
	ck_assert_str_eq(err.text,
			 "conflict: c is needed from two indexes, public and company");
}

TEST(limits_the_depth, .timeout_s = 60)
{
	for (int i = 0; i <= RESOLVE_DEPTH_MAX; i++)
		publish(string_format("p%d", i), "1.0.0", string_format("p%d=1.0.0", i + 1));
	ck_assert_str_eq(select_for("p0=1.0.0"), "RESOURCE_EXHAUSTED: ");
}
