/* Load beside a rewind: it writes rows until the file `stop` is there, and prints their
 * number. */
#include <cell/cell.h>
#include <stdio.h>
#include <unistd.h>

#define FIRST_ID 1000000

struct [[db::table(replicate = "raft")]] purchase {
	[[db::key]] uint64_t id;
	[[db::index]] uint64_t customer;
	const char *address;
};

int main(void)
{
	struct cell_call *call = cell_open("buyer");
	uint64_t n = 0;
	int r = 0;

	for (; r == 0 && access("stop", F_OK) < 0; n++)
		r = purchase_insert(call,
				    &(struct purchase){ .id = FIRST_ID + n, .address = "" })
			    ?: cell_sleep_ms(call, 2);
	printf("%" PRIu64 "\n", n);
	return cell_exit(call, r);
}
