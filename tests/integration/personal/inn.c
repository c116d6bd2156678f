/* Waits for a guest with each email of its arguments, and prints the id. */
#include <cell/cell.h>
#include <stdio.h>

#ifdef MARKED
struct [[db::table(replicate = "gossip"), security::subject(id)]] guest {
	[[db::key]] int32_t id;
	[[db::index, security::pii]] const char *email;
};
#else
struct [[db::table(replicate = "gossip")]] guest {
	[[db::key]] int32_t id;
	[[db::index]] const char *email;
};
#endif

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("inn");
	struct guest_cursor all = guest_each(call);
	int err;

	(void)guest_next(&all);
	err = guest_end(&all);
	for (int i = 1; !err && i < argc;) {
		struct guest_cursor found = guest_by_email(call, argv[i]);
		const struct guest *guest = guest_next(&found);

		if (guest) {
			dprintf(1, "%d\n", guest->id);
			i++;
		}
		err = guest_end(&found) ?: cell_sleep_ms(call, 50);
	}
	return cell_exit(call, err);
}
