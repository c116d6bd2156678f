/* Raft tables with rules. It creates them, and ends. */
#include <cell/cell.h>

struct [[db::table(replicate = "raft")]] shelf {
	[[db::key]] uint64_t id;
};

struct [[db::table(replicate = "raft")]] book {
	[[db::key]] uint64_t id;
	[[db::ref("shelf", on_delete = cascade)]] uint64_t shelf;
	[[db::unique]] uint64_t number;
	[[db::encrypted]] const char *reader;
};

int main(void)
{
	struct cell_call *call = cell_open("library");

	return cell_exit(call, shelf_put(call, &(struct shelf){ .id = 1 }));
}
