/* A bucket's row, while a release and a start change it. The linker replaces the table. */
#include "blob/names.h"
#include "blob/release.h"

#include "test.h"

#include <cell/internal/encode.h>
#include <cell/internal/release.h>

typeof(names_walk) __wrap_names_walk;
typeof(program_rows) __wrap_program_rows;
typeof(cell_table_get) __wrap_cell_table_get;
typeof(cell_table_put) __wrap_cell_table_put;
typeof(cell_atomically) __wrap_cell_atomically;
typeof(cell_serve) __wrap_cell_serve;
typeof(cell_call_peer) __wrap_cell_call_peer;
typeof(facts_caller_is) __wrap_facts_caller_is;
typeof(upkeep_wake_all) __wrap_upkeep_wake_all;

static struct blob_program album = { .name = "album", .database = "celldb" };
static bool had_table;
static struct blob blob = {
	.node = "here", .programs = &album, .had_table = &had_table, .n_programs = 1
};
static struct blob_bucket stored = { .name = "photos" };
static const struct ops_releases_handlers *releases;
static bool is_withdrawn_after_scan;
static unsigned n_failing_scans;

static struct blob_row stored_row(struct cell_call *call)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &blob_bucket_type, &stored);

	return (struct blob_row){ .details = bytes.at, .n_details = bytes.len };
}

int __wrap_names_walk(struct cell_call *call, struct blob_program program, enum row_kind,
		      page_fn *fn, void *userdata)
{
	const struct blob_row row = stored_row(call);

	if (n_failing_scans) {
		n_failing_scans--;
		return cell_refuse(call, CELL_UNAVAILABLE, "no leader");
	}
	stored.is_undeclared |= is_withdrawn_after_scan;
	return fn(call, &(struct page){ .program = program, .at = &row, .n = 1 }, userdata);
}

int __wrap_program_rows(struct cell_call *, struct blob_program, struct rows *ret_rows)
{
	*ret_rows = (struct rows){ .owner = "" };
	return 0;
}

int __wrap_cell_table_get(struct cell_call *call, const struct cell_table *, unsigned,
			  const void *, void *ret_row)
{
	*(struct blob_row *)ret_row = stored_row(call);
	return 0;
}

int __wrap_cell_table_put(struct cell_call *, const struct cell_table *, const void *row)
{
	return bucket_decode(&blob.arena, row, &stored, NULL);
}

int __wrap_cell_atomically(struct cell_call *call, int (*fn)(struct cell_call *, void *),
			   void *userdata)
{
	return fn(call, userdata);
}

int __wrap_cell_serve(struct cell_call *, const struct cell_service *, const void *handlers,
		      void *)
{
	releases = handlers;
	return 0;
}

const struct cell_peer *__wrap_cell_call_peer(const struct cell_call *)
{
	static const struct cell_peer nucleus = { .cell = "nucleus", .node = "here" };

	return &nucleus;
}

bool __wrap_facts_caller_is(const struct cell_call *, const char *)
{
	return true;
}

void __wrap_upkeep_wake_all(struct blob *)
{
}

static void setup(void)
{
	blob.root = cell_open("blob");
}

static void teardown(void)
{
	cell_close(blob.root);
	cell_arena_deinit(&blob.arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(a_release_that_lets_go_keeps_what_a_start_has_just_written)
{
	const struct ops_release release = { .program = "album",
					     .state = OPS_RELEASE_STATE_UNMANAGED };

	is_withdrawn_after_scan = true;
	ck_assert_int_eq(release_serve(&blob, blob.root), 0);
	ck_assert_int_eq(releases->match(blob.root, &blob, &release), 0);
	ck_assert(stored.is_undeclared);
}

TEST(a_start_without_the_bucket_outlasts_an_election)
{
	n_failing_scans = 1;
	release_note_ready(&blob,
			   &(struct core_instance_info){ .cell = "album", .instance = 1 });
	for (int i = 0; i < 1000 && !stored.is_undeclared; i++)
		ck_assert_int_eq(cell_sleep_ms(blob.root, 10), 0);
	ck_assert(stored.is_undeclared);
}

TEST(health_fails_while_a_withdrawal_keeps_failing)
{
	n_failing_scans = 2;
	release_note_ready(&blob,
			   &(struct core_instance_info){ .cell = "album", .instance = 1 });
	for (int i = 0; i < 1000 && n_failing_scans; i++)
		ck_assert_int_eq(cell_sleep_ms(blob.root, 10), 0);
	ck_assert_str_eq(release_trouble(&blob).text,
			 "the former buckets of album still have their grants: no leader");
	for (int i = 0; i < 1000 && !stored.is_undeclared; i++)
		ck_assert_int_eq(cell_sleep_ms(blob.root, 10), 0);
	ck_assert_int_eq(release_trouble(&blob).code, 0);
}
