/*
 * Listing a program in the DHT, so that other nodes find it by name. See cell_announce(3).
 * Values are put, got and found with the stubs of <dht.cell.h>.
 */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

#define CELL_ANNOUNCE_NAME_MAX 255 /* bytes */
#define CELL_ANNOUNCE_DATA_MAX 128
#define CELL_ANNOUNCE_TTL_MIN_S 2
#define CELL_ANNOUNCE_TTL_MAX_S (7 * 24 * 3600)

/*
 * Keep this node listed under NAME, with LEN bytes of DATA, until the root call is closed,
 * and while the program is healthy. If the node vanishes, the entry stays for TTL_S
 * seconds at most; 0 = an hour. NAME and DATA are copied.
 *
 * It does not wait: a task does the work, also after the cell dht has restarted, so the loop
 * must run. Returns 0, CELL_INVALID_ARGUMENT (over a limit), -ENOMEM, or as cell_spawn_task().
 */
int cell_announce(struct cell_call *call, const char *name, const void *data, size_t len,
		  uint32_t ttl_s);

#ifdef __cplusplus
}
#endif
