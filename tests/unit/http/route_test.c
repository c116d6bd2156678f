/* Which route a path finds. */
#include "http/route/tree.h"

#include "test.h"

#include <cell/internal/strbuf.h>

static struct route_table table;

/* "GET /a": the route that has these requests already, or NULL. */
static const struct route *add(const char *verb, const char *path)
{
	struct route *route = cell_arena_calloc(&table.arena, 1, sizeof *route);
	const struct route *other;

	*route = (struct route){ !strcmp(verb, "RPC")     ? ROUTE_RPC
				 : !strcmp(verb, "FILES") ? ROUTE_FILES
							  : ROUTE_REST,
				 verb, .path = path };
	ck_assert_int_eq(pattern_parse(&route->pattern, path, &table.arena, NULL), 0);
	ck_assert_int_eq(tree_add(&table.root, &table.arena, route, &other), 0);
	return other;
}

/* The route's path and its values, or a status. */
static const char *find(const char *verb, const char *path)
{
	struct strbuf text = strbuf_new(&table.arena);
	struct match match;
	int r = route_match(table.root, verb, path, &table.arena, &match);

	if (r == ROUTE_WRONG_VERB)
		return match.allow;
	if (r)
		return r == ROUTE_ABSENT ? "404" : "400";
	strbuf_put(&text, "%s", match.route->path);
	for (size_t i = 0; i < match.route->pattern.n_names; i++)
		strbuf_put(&text, " <%s>", match.values[i]);
	if (match.route->kind == ROUTE_FILES)
		strbuf_put(&text, " <%s>", match.rest);
	return text.text;
}

TEST(a_literal_wins_over_a_placeholder_unless_it_leads_nowhere)
{
	add("GET", "/a/{rest=**}");
	add("GET", "/a/{id}");
	add("GET", "/a/{id}/c");
	add("DELETE", "/a/{id}");
	add("GET", "/a/feed");
	add("GET", "/");
	ck_assert_str_eq(find("GET", "/a/feed"), "/a/feed");
	ck_assert_str_eq(find("GET", "/a/%66eed"), "/a/feed");
	ck_assert_str_eq(find("GET", "/a/7"), "/a/{id} <7>");
	ck_assert_str_eq(find("DELETE", "/a/feed"), "/a/{id} <feed>");
	ck_assert_str_eq(find("GET", "/a/feed/c"), "/a/{id}/c <feed>");
	ck_assert_str_eq(find("GET", "/a/feed/d"), "/a/{rest=**} <feed/d>");
	ck_assert_str_eq(find("GET", "/a"), "/a/{rest=**} <>");
	ck_assert_str_eq(find("GET", "/"), "/");
	ck_assert_str_eq(find("PUT", "/a/feed"), "GET, HEAD, DELETE");
	ck_assert_str_eq(find("DELETE", "/a/"), "GET, HEAD");
	ck_assert_str_eq(find("GET", "/b"), "404");
}

TEST(values_are_decoded_and_bad_paths_are_refused)
{
	static const char *const bad[] = { "/a/%2e%2E", "/a/.",   "/../a",  "/a/%",
					   "/a/%4",     "/a/%zz", "/a/%00", "/a/%c3",
					   "/a/\xff",   "a",      "" };

	add("GET", "/a/{x}");
	add("GET", "/v/{name=s/*}/{more=**}");
	ck_assert_str_eq(find("GET", "/a/b%2Fc%20+%C3%A9:x"), "/a/{x} <b/c +é:x>");
	ck_assert_str_eq(find("GET", "/v/s/%41/..%2Fx/y"),
			 "/v/{name=s/*}/{more=**} <s/A> <..%2Fx/y>");
	ck_assert_str_eq(find("GET", "/v/s/t/a%252Fb"),
			 "/v/{name=s/*}/{more=**} <s/t> <a%252Fb>");
	for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
		ck_assert_str_eq(find("GET", bad[i]), "400");
	ck_assert_str_eq(find("GET", "////////////////////////////////"), "404");
	ck_assert_str_eq(find("GET", "/////////////////////////////////"), "400");
}

TEST(a_suffix_is_no_part_of_a_value)
{
	add("POST", "/a/{id}:cancel");
	add("POST", "/a/{id}");
	add("POST", "/b/{path=**}:go");
	ck_assert_str_eq(find("POST", "/a/1:2:cancel"), "/a/{id}:cancel <1:2>");
	ck_assert_str_eq(find("POST", "/a/1%3Acancel"), "/a/{id} <1:cancel>");
	ck_assert_str_eq(find("POST", "/a/1:other"), "/a/{id} <1:other>");
	ck_assert_str_eq(find("POST", "/b/x/y:go"), "/b/{path=**}:go <x/y>");
	ck_assert_str_eq(find("GET", "/b/x:go"), "POST");
	ck_assert_str_eq(find("POST", "/b/x"), "404");
}

TEST(files_come_last_and_the_longest_path_wins)
{
	add("FILES", "/");
	add("FILES", "/img/");
	add("POST", "/login");
	add("GET", "/img/{id}");
	ck_assert_str_eq(find("GET", "/"), "/ <>");
	ck_assert_str_eq(find("GET", "/login"), "/ <login>");
	ck_assert_str_eq(find("GET", "/imgs/a%20%25"), "/ <imgs/a %>");
	ck_assert_str_eq(find("GET", "/img/a"), "/img/{id} <a>");
	ck_assert_str_eq(find("GET", "/img/a/b"), "/img/ <a/b>");
	ck_assert_str_eq(find("POST", "/other"), "404");
}

TEST(routes_clash_whatever_their_placeholders_are_called)
{
	ck_assert(!add("GET", "/a/{x}") && !add("PUT", "/a/{x}") && !add("GET", "/a/{x}:b"));
	ck_assert(!add("FILES", "/a") && !add("GET", "/a") && !add("RPC", "/p.S/M"));
	ck_assert(add("GET", "/a/{y}") && add("GET", "/{z=a/*}"));
	ck_assert(add("FILES", "/a/") && add("POST", "/p.S/M"));
}
