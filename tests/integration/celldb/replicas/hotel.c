/* Tables of each mode whose rows expire. The program only creates them. */
#include <cell/cell.h>

struct [[db::table]] visit {
	[[db::key]] uint64_t id;
	[[db::expires]] cell_time until;
	[[db::default(now())]] cell_time since;
};

struct [[db::table(replicate = "raft")]] offer
{
	[[db::key]] uint64_t id;
	[[db::expires]] cell_time until;
	[[db::default(now())]] cell_time since;
};

struct [[db::table(replicate = "sharded")]] booking
{
	[[db::key]] uint64_t id;
	[[db::expires]] cell_time until;
};

int main(void)
{
	struct cell_call *call = cell_open("hotel");
	int err = visit_put(call, &(struct visit){ .until = 1 });

	if (!err)
		err = offer_put(call, &(struct offer){ .until = 1 });
	if (!err)
		err = booking_put(call, &(struct booking){ .until = 1 });
	return cell_exit(call, err);
}
