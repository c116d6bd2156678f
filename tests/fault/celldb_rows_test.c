/*
 * Many clients with rows of many megabytes: they wait for room, and celldb stays within its
 * memory.
 */
#include "database.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "scene_fixture.h"
#include "test.h"

#define CLIENTS   24
#define ROW_BYTES ((size_t)15 << 20)
/* What the manifest gives it; pages of the store go when there is need of them. */
#define MEMORY_MAX (1024ull * 1024 * 1024)
#define PATIENCE   100000 /* ms, for what waits for all others */

static void setup(void)
{
	scene_init(&scene);
	database_cell(&scene, "");
	scene_start(&scene);
	scene_join(&scene);
	database_provision_accounts(scene.call);
}

struct told {
	uint32_t id; /* 0: all is done */
	int status;
	char text[200];
};

/* Write a large row, and read it and those before it. */
static void write_and_read(struct cell_call *call, int out, void *userdata)
{
	struct told told = { 0 };
	struct ticket row = { .id = *(uint32_t *)userdata };
	struct cell_cursor rows;
	char *text = malloc(ROW_BYTES + 1);

	accounts_init();
	call = cell_within_ms(call, PATIENCE);
	memset(text, 'a' + (int)(row.id % 26), ROW_BYTES);
	text[ROW_BYTES] = '\0';
	row.state = text;
	told.status = cell_table_put(call, &ticket_table, &row);
	rows = cell_table_scan(call, &ticket_table,
			       &(struct cell_scan){ .to = &row,
						    .n_to = 1,
						    .is_backwards = true,
						    .limit = 3 });
	for (struct ticket *at; told.status == 0 && (at = cell_cursor_next(&rows));)
		if (strlen(at->state) != ROW_BYTES ||
		    at->state[0] != 'a' + (int)(at->id % 26))
			told.status = CELL_DATA_LOSS;
	if (told.status == 0)
		told.status = cell_cursor_end(&rows);
	snprintf(told.text, sizeof told.text, "%.199s", cell_error(call)->text);
	free(text);
	(void)!write(out, &told, sizeof told);
}

TEST_DEFAULTS(.before = setup, .after = scene_teardown, .timeout_s = 110);

TEST(large_rows_wait_for_room)
{
	pid_t pid = scene_instance(&scene, "celldb").pid;
	struct scene_client clients[CLIENTS];
	static uint32_t ids[CLIENTS];
	uint64_t most = 0;

	for (uint32_t i = 0; i < CLIENTS; i++) {
		ids[i] = i + 1;
		scene_client(&clients[i], write_and_read, &ids[i]);
	}
	for (uint32_t i = 0; i < CLIENTS;) {
		struct pollfd ready = { .fd = clients[i].fd, .events = POLLIN };
		uint64_t memory = scene_own_memory(pid);
		struct told told;

		most = memory > most ? memory : most;
		if (poll(&ready, 1, 10) == 0)
			continue;
		scene_hear(&clients[i], &told, sizeof told);
		ck_assert_msg(told.status == 0, "client %u: %d %s", i, told.status,
			      told.text);
		scene_client_end(&clients[i++]);
	}
	printf("%u clients with rows of %zu bytes: %.0f MiB at most\n", CLIENTS, ROW_BYTES,
	       (double)most / 1048576.);
	if (!SCENE_KEEPS_FREED)
		ck_assert_uint_le(most, MEMORY_MAX);
	ck_assert_int_eq(scene_instance(&scene, "celldb").pid, pid);
}

#define READERS 4

struct reader {
	int out;
	struct told told;
};

static int read_all(struct cell_call *call, void *userdata)
{
	struct reader *reader = userdata;
	struct cell_cursor rows =
		cell_table_scan(call, &ticket_table, &(struct cell_scan){ .key = 0 });

	while (cell_cursor_next(&rows))
		if (reader->told.id++ == 0)
			(void)!write(reader->out, &reader->told, sizeof reader->told);
	return cell_cursor_end(&rows);
}

/* Read all rows, again and again, in transactions or not, until that fails. */
static void read_until_killed(struct cell_call *call, int out, void *userdata)
{
	const bool *has_txn = userdata;
	struct reader reader = { .out = out };

	accounts_init();
	call = cell_within_ms(call, PATIENCE);
	while (reader.told.status == 0)
		reader.told.status = *has_txn ? cell_atomically(call, read_all, &reader)
					      : read_all(call, &reader);
	(void)!write(out, &reader.told, sizeof reader.told);
}

TEST(a_scan_ends_when_celldb_is_killed)
{
	static bool has_txn[READERS] = { true, false, true, false };
	struct scene_client readers[READERS];
	char *text = malloc(ROW_BYTES + 1);
	struct told told;

	memset(text, 'x', ROW_BYTES);
	text[ROW_BYTES] = '\0';
	for (uint32_t i = 1; i <= 3; i++)
		ck_assert_int_eq(cell_table_put(scene.call, &ticket_table,
						&(struct ticket){ .id = i, .state = text }),
				 0);
	free(text);
	for (size_t i = 0; i < READERS; i++)
		scene_client(&readers[i], read_until_killed, &has_txn[i]);
	for (size_t i = 0; i < READERS; i++)
		scene_hear(&readers[i], &told, sizeof told);
	database_kill(&scene, "celldb");
	for (size_t i = 0; i < READERS; i++) {
		scene_hear(&readers[i], &told, sizeof told);
		ck_assert_int_eq(told.status, CELL_UNAVAILABLE);
		scene_client_end(&readers[i]);
	}
}
