/* Each user has one call a day. */
#include <cell/auth.h>
#include <cell/cell.h>

[[cell::service("limited")]];

[[cell::handler, auth::protected,
  coord::rate_limit(1, per = "24h", name = "day-{user}")]] static int
visit(struct cell_call *)
{
	return 0;
}
