/* Makes its tables; `cell db` does the rest. With -DALL there is one of each mode. */
#include <cell/cell.h>

struct [[db::table]] memo {
	[[db::key]] uint64_t id;
};

struct [[db::table(replicate = "raft")]] card
{
	[[db::key]] uint64_t id;
	[[db::encrypted]] const char *pin;
};

#ifdef ALL
struct [[db::table(replicate = "sharded", key = id)]] box
{
	[[db::key]] uint64_t id;
	int64_t coins;
	[[db::encrypted]] const char *pin;
};

struct [[db::table(replicate = "gossip")]] post
{
	[[db::key]] uint64_t id;
	[[db::merge(sum)]] int64_t likes;
	[[db::encrypted]] const char *pin;
};
#endif

int main(void)
{
	struct cell_call *call = cell_open("vault");
	uint64_t n;
	int err = memo_count(call, &n) ?: card_count(call, &n);

#ifdef ALL
	err = err ?: box_count(call, &n) ?: post_count(call, &n);
#endif
	return cell_exit(call, err);
}
