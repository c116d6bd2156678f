/* Which route a host and a port reach. */
#include "http/route/host.h"
#include "http/route/tree.h"

#include "test.h"

static struct route_table table;

/* HOST may be NULL. A PATH that ends in a slash has files. */
static void add(const char *name, const char *host, const char *path)
{
	struct route *route = cell_arena_calloc(&table.arena, 1, sizeof *route);
	struct route_cell *cell = cell_arena_calloc(&table.arena, 1, sizeof *cell);
	struct ops_site *site = cell_arena_calloc(&table.arena, 1, sizeof *site);
	const char **hosts = cell_arena_calloc(&table.arena, 1, sizeof *hosts);
	struct route_node **root = &table.root;
	const struct route *other;

	*hosts = host;
	*site = (struct ops_site){ .n_hosts = !!host, .hosts = hosts, .acme = name };
	*cell = (struct route_cell){ .ref = { .cell = name }, .site = site };
	*route = (struct route){ .kind = path[strlen(path) - 1] == '/' ? ROUTE_FILES
								       : ROUTE_REST,
				 .verb = "GET",
				 .cell = cell,
				 .is_of_auth = strcmp(name, "auth") == 0 };
	if (host)
		root = &route_host_add(&table, cell, host)->root;
	ck_assert_int_eq(pattern_parse(&route->pattern, path, &table.arena, NULL), 0);
	ck_assert_int_eq(tree_add(root, &table.arena, route, &other), 0);
	ck_assert_ptr_null(other);
}

/* The cell that answers, or a status. */
static const char *find(const char *host, bool is_on_site_port, const char *verb,
			const char *path)
{
	const struct reach reach = { .table = &table,
				     .host = route_host_find(&table, host),
				     .is_on_site_port = is_on_site_port };
	struct match match;
	int r = reach_match(&reach, verb, path, &table.arena, &match);

	if (r)
		return r == ROUTE_ABSENT ? "404" : r == ROUTE_WRONG_VERB ? "405" : "400";
	return match.route->cell->ref.cell;
}

TEST(a_path_belongs_to_its_host_however_that_is_written)
{
	add("shop", "shop.test", "/a");
	add("blog", "blog.test", "/a");
	add("plain", NULL, "/a");
	ck_assert_str_eq(find("shop.test", false, "GET", "/a"), "shop");
	ck_assert_str_eq(find("BLOG.test.:8080", false, "GET", "/a"), "blog");
	ck_assert_str_eq(find("shop.tes", false, "GET", "/a"), "plain");
	ck_assert_str_eq(find("[::1]:80", false, "GET", "/a"), "plain");
	ck_assert_str_eq(find("", false, "GET", "/a"), "plain");
	ck_assert_str_eq(find("shop.test", true, "PUT", "/a"), "405");
	ck_assert_str_eq(find("shop.test", true, "GET", "/.."), "400");
}

TEST(the_ports_of_sites_hide_routes_without_a_host)
{
	add("shop", "shop.test", "/a");
	add("plain", NULL, "/admin");
	ck_assert_str_eq(find("shop.test", false, "GET", "/admin"), "plain");
	ck_assert_str_eq(find("shop.test", true, "GET", "/admin"), "404");
	ck_assert_str_eq(find("shop.test", true, "PUT", "/admin"), "404");
	ck_assert_str_eq(find("other.test", true, "GET", "/admin"), "404");
}

TEST(a_guarded_host_reaches_auth_also_past_its_files)
{
	table.auth = &(const struct http_version){ 0 };
	add("shop", "shop.test", "/");
	add("auth", NULL, "/auth/me");
	add("plain", NULL, "/");
	ck_assert_str_eq(find("shop.test", true, "GET", "/auth/me"), "shop");
	table.hosts[0].needs_auth = true;
	ck_assert_str_eq(find("shop.test", true, "GET", "/auth/me"), "auth");
	ck_assert_str_eq(find("shop.test", false, "GET", "/index.html"), "shop");
	ck_assert_str_eq(find("other.test", true, "GET", "/auth/me"), "404");
}

TEST(the_first_cell_by_name_chooses_the_ca)
{
	add("b", "shop.test", "/b");
	add("a", "shop.test", "/a");
	add("c", "shop.test", "/c");
	ck_assert_str_eq(table.hosts[0].spec.directory, "a");
}
