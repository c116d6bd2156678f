/* What a store with a journal has written does not stay in the process's memory. */
#include "stored_fixture.h"

#include <stdio.h>
#include <unistd.h>

#include "test.h"

#define MIB        (1u << 20)
#define ROUNDS     80
#define ENTRIES    256
#define ENTRY_SIZE 4000

static void setup(void)
{
	stored_init(&s);
	s.journal_bytes = 8 * MIB;
	stored_open(&s, 256 * MIB);
}

static long mapped_mib(void)
{
	FILE *file = fopen("/proc/self/statm", "re");
	long pages = 0;

	ck_assert_ptr_nonnull(file);
	ck_assert_int_eq(fscanf(file, "%*s %*s %ld", &pages), 1); /* NOLINT(cert-err34-c) */
	(void)fclose(file);
	return pages * sysconf(_SC_PAGESIZE) / MIB;
}

TEST_DEFAULTS(.before = setup, .after = stored_teardown, .timeout_s = 120);

TEST(pages_that_were_read_once_are_unmapped)
{
	long before = mapped_mib();

	for (int round = 0; round < ROUNDS; round++) {
		char base = (char)('!' + round), key[16];

		ck_ok(stored_fill(&s, base, ENTRIES, ENTRY_SIZE));
		ck_ok(cell_store_settle(s.store, &s.err));
		for (int i = 0; i < ENTRIES; i++) {
			(void)snprintf(key, sizeof key, "%c%08d", base, i);
			ck_assert_ptr_nonnull(stored_get(&s, key));
		}
		ck_assert_int_lt(mapped_mib() - before, ROUNDS / 3);
	}
}
