#include <cell/internal/facts.h>

#include <cell/facts.h>
#include <cell/internal/path.h>
#include <cell/message.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

static struct cell_arena arena;
static struct cell_error err;
static struct facts facts;

static int read_text(const char *text)
{
	char *folder, *path;
	int r;

	cell_arena_init(&arena, FACTS_ARENA_BYTES);
	folder = cell_arena_printf(&arena, "%s/facts.XXXXXX", getenv("TMPDIR") ?: "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(folder));
	path = cell_arena_printf(&arena, "%s/mail.facts", folder);
	ck_assert_int_eq(path_put(path, text, strlen(text), 0644, 0), 0);
	r = facts_read(&facts, "mail", path, &arena, &err);
	ck_assert_int_eq(path_remove(folder, NULL), 0);
	return r;
}

TEST(the_table_in_libcell_says_what_the_files_say)
{
	cell_arena_init(&arena, 64 * FACTS_ARENA_BYTES);
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		const char *manifest =
			cell_arena_printf(&arena, "%s/cells/%s/%s.cell", getenv("CELL_TOP"),
					  it->name, it->name);

		ck_assert_ok(facts_read(&facts, it->name, manifest, &arena, &err), &err);
		ck_assert_uint_eq(facts.roles, it->roles);
		ck_assert_uint_eq(facts.n_items, it->n_items);
		for (size_t i = 0; i < it->n_items; i++) {
			ck_assert_str_eq(facts.items[i].section, it->items[i].section);
			ck_assert_str_eq(facts.items[i].key, it->items[i].key);
			ck_assert_str_eq(facts.items[i].value, it->items[i].value);
		}
	}
	cell_arena_deinit(&arena);
}

TEST(skips_what_a_later_release_has_added)
{
	ck_assert_ok(read_text("[later]\nroles = collector\n[cell]\nnew = 1\n"
			       "roles = postman deliverer front\n  no-ticket\n"),
		     &err);
	ck_assert_uint_eq(facts.roles, ROLE_DELIVERER | ROLE_NO_TICKET);
	ck_assert(facts_give_way(&facts));
	ck_assert_str_eq(facts_state_suffix(&facts, "/nowhere"), ".shipped");
	cell_arena_deinit(&arena);
}

TEST(names_the_line_of_a_mistake)
{
	ck_assert_int_eq(read_text("[cell]\nroles\n"), CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, "mail.facts:2:"));
	cell_arena_deinit(&arena);
}

TEST(only_a_cell_that_says_so_has_a_second_name)
{
	ck_assert_ptr_nonnull(facts_shipped("graphql"));
	ck_assert_ptr_eq(facts_shipped("graphql-shipped"), facts_shipped("graphql"));
	ck_assert_ptr_eq(facts_shipped("graphql-shipped@node2"), facts_shipped("graphql"));
	ck_assert_ptr_null(facts_shipped("graphql-shipped-shipped"));
	ck_assert_ptr_null(facts_shipped("http-shipped"));
	ck_assert_ptr_null(facts_shipped("-shipped"));
}

TEST(a_call_to_a_users_cell_has_no_facts)
{
	const struct cell_method ours = { .flags = CELL_METHOD_SHIPPED }, theirs = { 0 };

	ck_assert_str_eq(cell_fact("jobs@node2", &ours, "cell", "roles"), "deliverer table-user");
	ck_assert_ptr_null(cell_fact("jobs", &theirs, "cell", "roles"));
	ck_assert_ptr_null(cell_fact("job", &ours, "cell", "roles"));
	ck_assert_str_eq(cell_fact("http", &theirs, "cell", "roles"), "front-door");
}
