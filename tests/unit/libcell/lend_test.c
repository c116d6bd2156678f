/* Replies that are descriptors. */
#include "duo.h"

#include <cell/internal/lend.h>
#include <common.cell.h>
#include <unistd.h>

#include "test.h"

static const struct trial_many_request small = { .size = 1 };

TEST(a_borrowed_file_outlives_its_call)
{
	static struct cell_ref ref = CELL_REF("trial");
	struct cell_method make = *trial_method("Make");
	struct duo duo;
	char last;
	int fd;

	make.flags |= METHOD_BORROWS_FILE;
	make.out = &common_empty_type;
	duo_start(&duo, DUO_RING);
	ck_assert_ok(file_borrow(duo.client, &ref, &make, &small, &fd),
		     cell_error(duo.client));
	ck_assert_int_eq(duo_stop(&duo), 0);
	ck_assert_int_eq(pread(fd, &last, 1, lseek(fd, -1, SEEK_END)), 1);
	ck_assert_int_eq(last, 0x5a);
	ck_assert_int_eq(close(fd), 0);
}

TEST(descriptors_of_late_replies_do_not_break_the_connection)
{
	struct trial_blob blob;
	struct duo duo;

	duo_start(&duo, DUO_RING);
	for (int i = 0; i < 40; i++) {
		struct cell_arena_mark mark;

		ck_assert_ok(trial_make(duo.client, &small, &blob), cell_error(duo.client));
		mark = cell_mark(duo.client);
		(void)trial_make_start(duo.client, &small);
		cell_rewind(duo.client, mark);
	}
	ck_assert_int_eq(duo_stop(&duo), 0);
}
