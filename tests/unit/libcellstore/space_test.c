/* Stores share a small address space, such as the 39 bits of many ARM boards. */
#include "stored.h"
#include "test.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#define MIB      (UINT64_C(1) << 20)
#define GIB      (UINT64_C(1) << 30)
#define N_STORES 24

/* A sanitizer has taken far more than BYTES already. It gets small maps in any case. */
static void space_limit(uint64_t bytes)
{
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
	(void)bytes;
#else
	const struct rlimit limit = { .rlim_cur = bytes, .rlim_max = bytes };

	ck_assert_int_eq(setrlimit(RLIMIT_AS, &limit), 0);
#endif
}

static uint64_t max_bytes_of(struct stored *stored)
{
	struct cell_store_stat stat;

	ck_assert_ok(cell_store_stat(stored->store, &stat, &stored->err), &stored->err);
	return stat.max_bytes;
}

TEST(many_stores_leave_room_for_each_other_and_for_the_program)
{
	static struct stored stores[N_STORES];
	uint64_t first_bytes;
	void *room;

	space_limit(512 * GIB);
	for (int i = 0; i < N_STORES; i++) {
		stored_init(&stores[i]);
		stored_open(&stores[i], 0);
		ck_assert_uint_ge(max_bytes_of(&stores[i]), GIB);
	}
	room = mmap(NULL, 32 * GIB, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	ck_assert_ptr_ne(room, MAP_FAILED);
	ck_assert_int_eq(munmap(room, 32 * GIB), 0);

	first_bytes = max_bytes_of(&stores[0]);
	for (int i = 0; i < N_STORES; i++)
		stored_close(&stores[i]);
	stored_open(&stores[0], 0);
	ck_assert_uint_eq(max_bytes_of(&stores[0]), first_bytes);
	for (int i = 0; i < N_STORES; i++)
		stored_deinit(&stores[i]);
}

TEST(a_file_that_has_filled_its_share_gets_more_at_the_next_start)
{
	struct stored stored;

	space_limit(4 * GIB);
	stored_init(&stored);
	stored_open(&stored, 0);
	stored_close(&stored);
	ck_assert_int_eq(truncate(stored_path(&stored, "data.mdb"), 768 * MIB), 0);
	stored_open(&stored, 0);
	ck_assert_uint_ge(max_bytes_of(&stored), 1536 * MIB);
	stored_deinit(&stored);
}
