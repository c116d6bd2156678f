#include "loopback.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>

int loopback_check(const struct cell_manifest *manifest, enum sandbox_mode mode,
		   struct cell_error *err)
{
	if (mode == SANDBOX_BWRAP)
		return 0;
	for (size_t i = 0; i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			return cell_fail(
				err, CELL_FAILED_PRECONDITION,
				"[uses] %s = tcp:%u needs a network namespace, and the "
				"sandbox mode '%s' has none; use the mode bwrap",
				manifest->uses[i].cell, manifest->uses[i].tcp_port,
				sandbox_mode_name(mode));
	if (mode == SANDBOX_LANDLOCK && manifest->has_loopback)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"this cell needs a network namespace, and the sandbox mode "
			"'landlock' has none; use the mode bwrap, or open the machine's "
			"network to it with [sandbox] network = host");
	return 0;
}

const char *loopback_hosts(const struct cell_manifest *manifest, struct cell_arena *arena)
{
	const char *text = "127.0.0.1 localhost\n";

	for (size_t i = 0; text && i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			text = cell_arena_printf(arena, "%s127.1.%zu.1 %s\n", text, i,
						 manifest->uses[i].cell);
	/* Many servers look up their own host name when they start. */
	return text ? cell_arena_printf(arena, "%s127.0.0.1 %s\n", text, manifest->name)
		    : NULL;
}
