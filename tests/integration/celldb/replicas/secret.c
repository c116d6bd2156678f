/* Puts a row into a local table that all programs of its node may use. */
#include <cell/cell.h>

struct [[db::table(shared = "all")]] secret {
	[[db::key]] uint64_t id;
};

int main(void)
{
	struct cell_call *call = cell_open("secret");

	return cell_exit(call, secret_put(call, &(struct secret){ 1 }));
}
