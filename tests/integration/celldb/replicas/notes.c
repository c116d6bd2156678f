/* Creates a raft table and a sharded table, for full_disk.bats. */
#include <cell/cell.h>

struct [[db::table(replicate = "raft")]] note
{
	[[db::key]] uint64_t id;
	const char *text;
};

struct [[db::table(replicate = "sharded", key = id)]] card
{
	[[db::key]] uint64_t id;
	const char *text;
};

int main(void)
{
	struct cell_call *call = cell_open("notes");
	int err = note_put(call, &(struct note){ .id = 1, .text = "" });

	if (!err)
		err = card_put(call, &(struct card){ .id = 1, .text = "" });
	return cell_exit(call, err);
}
