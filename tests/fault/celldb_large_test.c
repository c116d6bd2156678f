/*
 * A million rows: what is read streams, memory stays flat, and a snapshot is one moment
 * whatever is written meanwhile.
 */
#include "database.h"
#include "quick_check.h"

#include <cell/internal/clock.h>
#include <stdio.h>
#include <stdlib.h>

#include "test.h"

#define ROWS	 1000000u
#define BATCH	 10000u
#define PATIENCE 100000 /* ms, for all of one scan */
/* What celldb may have of its own; pages of the store are the page cache's. */
#define MEMORY_MAX (160ull * 1024 * 1024)

static struct scene scene;
static struct cell_call *writer; /* another program: what it is given goes with each batch */

static void setup(void)
{
	scene_init(&scene);
	database_cell(&scene, "");
	scene_start(&scene);
	scene_join(&scene);
	database_provision_accounts(scene.call);
	writer = cell_open("writer");
}

static void teardown(void)
{
	cell_close(writer);
	scene_deinit(&scene);
}

#define OK(r) ck_assert_msg((r) == 0, "%s", cell_error(scene.call)->text)

/* Memory that is nobody else's, in bytes. */
static uint64_t own_memory(void)
{
	uint64_t bytes = scene_own_memory((pid_t)scene_instance(&scene, "celldb").pid);

	ck_assert_uint_gt(bytes, 0);
	return bytes;
}

static void write_batch(uint32_t first, uint32_t n, uint32_t seats)
{
	struct cell_arena_mark mark = cell_mark(writer);
	struct ticket *rows = calloc(n, sizeof *rows);

	ck_assert_ptr_nonnull(rows);
	for (uint32_t i = 0; i < n; i++)
		rows[i] = (struct ticket){ .id = first + i, .state = "sold", .has_seats = true,
					   .seats = seats };
	ck_assert_ok(cell_table_put_all(writer, &ticket_table, rows, n), cell_error(writer));
	free(rows);
	cell_rewind(writer, mark);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 110);

TEST(million_rows_stream_in_flat_memory)
{
	struct ticket from = { .id = ROWS / 2 };
	uint64_t begun, filled, memory, most = 0, n, sum = 0, seen = 0;
	struct cell_cursor all;

	begun = clock_ns(CLOCK_MONOTONIC);
	for (uint32_t i = 1; i <= ROWS; i += BATCH)
		write_batch(i, BATCH, 1);
	filled = clock_ns(CLOCK_MONOTONIC);
	OK(cell_table_count(scene.call, &ticket_table, &n));
	ck_assert_uint_eq(n, ROWS);
	all = cell_table_scan(cell_within_ms(scene.call, PATIENCE), &ticket_table,
			      &(struct cell_scan){ .key = 0 });
	for (struct ticket *t; (t = cell_cursor_next(&all));) {
		ck_assert_uint_eq(t->id, ++seen);
		sum += t->seats;
		/* In the middle of it everything else goes on, and is not seen. */
		if (seen % (ROWS / 20) == 0) {
			write_batch(ROWS - BATCH + 1, BATCH, 1000);
			memory = own_memory();
			most = memory > most ? memory : most;
		}
	}
	OK(cell_cursor_end(&all));
	printf("%u rows: written in %.1f s, read in %.1f s; %.1f MiB at most\n", ROWS,
	       (double)(filled - begun) / 1e9,
	       (double)(clock_ns(CLOCK_MONOTONIC) - filled) / 1e9, (double)most / 1048576.);
	ck_assert_uint_eq(seen, ROWS);
	ck_assert_uint_eq(sum, ROWS);
	if (!SCENE_KEEPS_FREED)
		ck_assert_uint_le(most, MEMORY_MAX);
	/* Where a scan begins costs nothing, and one that is given up neither. */
	all = cell_table_scan(scene.call, &ticket_table,
			      &(struct cell_scan){ .key = 0, .from = &from, .n_from = 1 });
	ck_assert_ptr_nonnull(cell_cursor_next(&all));
	OK(cell_cursor_end(&all));
}
