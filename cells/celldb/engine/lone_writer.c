#include "lone_writer.h"

static bool follows(const struct lone_writer *lone, uint64_t began_ns)
{
	return began_ns - lone->ended_ns <= LONE_WRITER_PAUSE_NS;
}

bool lone_writer_is_proven(const struct lone_writer *lone, uint64_t now_ns)
{
	return lone->commits == LONE_WRITER_COMMITS && follows(lone, now_ns);
}

void lone_writer_note(struct lone_writer *lone, uint64_t began_ns, uint64_t ended_ns)
{
	if (ended_ns - began_ns > LONE_WRITER_COMMIT_NS || !follows(lone, began_ns))
		lone->commits = 0;
	else if (lone->commits < LONE_WRITER_COMMITS)
		lone->commits++;
	lone->ended_ns = ended_ns;
}
