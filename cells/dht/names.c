#include "names.h"

#include <cell/internal/address.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/lookup.h>
#include <cell/internal/node.h>

#define BACKOFF_MAX_US (30 * KAD_SECOND_US)

/* ---- which names ---- */

struct name *names_find(const struct names *names, const struct conf_name *name)
{
	for (const struct name *at = names->all; at < names->all + names->n; at++)
		if (at->name.port == name->port && strcmp(at->name.host, name->host) == 0)
			return (struct name *)at;
	return NULL;
}

static void name_add(struct names *names, const struct conf_name *name)
{
	struct name *at = names->all;

	while (at->is_wanted || at->is_busy)
		at++;
	cell_assert(at < names->all + NAMES_MAX);
	*at = (struct name){
		.names = names, .name = *name, .is_wanted = true, .is_new = true
	};
	if (at == names->all + names->n)
		names->n++;
}

void names_set(struct names *names, const struct conf_seeds *const *lists, unsigned n)
{
	for (unsigned i = 0; i < names->n; i++)
		names->all[i].is_wanted = false;
	/* Known names keep their places before new ones take the others. */
	for (unsigned adds = 0; adds < 2; adds++)
		for (unsigned i = 0; i < n; i++)
			for (unsigned k = 0; k < lists[i]->n_names; k++) {
				struct name *known = names_find(names, &lists[i]->names[k]);

				if (known)
					known->is_wanted = true;
				else if (adds)
					name_add(names, &lists[i]->names[k]);
			}
}

void names_renew(struct names *names, const struct conf_seeds *seeds)
{
	for (unsigned i = 0; i < seeds->n_names; i++)
		names_find(names, &seeds->names[i])->is_new = true;
}

bool names_are_new(const struct names *names)
{
	for (unsigned i = 0; i < names->n; i++)
		if (names->all[i].is_wanted && names->all[i].is_new)
			return true;
	return false;
}

const char *names_failure(const struct names *names, unsigned i)
{
	for (const struct name *at = names->all; at < names->all + names->n; at++)
		if (at->is_wanted && *at->failure && i-- == 0)
			return at->failure;
	return NULL;
}

/* ---- looking them up ---- */

static bool name_has(const struct name *name, const struct endpoint *at)
{
	for (unsigned i = 0; i < name->n_found; i++)
		if (endpoint_is_equal(&name->found[i], at))
			return true;
	return false;
}

static int name_look_up(struct name *name, struct cell_call *call)
{
	struct endpoint found[NAME_ADDRESSES_MAX];
	char text[ADDRESS_TEXT_SIZE];
	struct addresses addresses;
	bool has_changed = false;
	unsigned n = 0;
	int err = lookup(call, name->name.host, &addresses);

	for (size_t i = 0; !err && i < addresses.n && n < NAME_ADDRESSES_MAX; i++) {
		(void)snprintf(text, sizeof text,
			       strchr(addresses.text[i], ':') ? "[%s]:%u" : "%s:%u",
			       addresses.text[i], name->name.port);
		if (endpoint_parse_peer(&found[n], text, NULL) == 0)
			has_changed |= !name_has(name, &found[n++]);
	}
	if (!err && n == 0)
		err = cell_refuse(call, CELL_UNAVAILABLE,
				  "host '%.100s': %s cannot be a node", name->name.host,
				  addresses.text[0]);
	if (err)
		return err;
	name->names->has_changed |= has_changed || n != name->n_found;
	memcpy(name->found, found, n * sizeof *found);
	name->n_found = n;
	return 0;
}

static void name_task(struct cell_call *call, void *userdata)
{
	struct name *name = userdata;
	const char *failure;

	/* The cell does not wait for a name server when it is told to stop. */
	cell_idle_begin(call);
	failure = name_look_up(name, call) < 0 ? cell_error(call)->text : "";
	cell_idle_end(call);
	if (*failure && !*name->failure && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "peers", "no_address", "host=%s", name->name.host);
	(void)snprintf(name->failure, sizeof name->failure, "%s", failure);
	name->is_new = name->is_busy = false;
	name->names->n_busy--;
	condition_wake(&name->names->answered);
}

static void name_start(struct name *name, struct cell_call *call, uint64_t now_us)
{
	name->asked_us = now_us;
	name->backoff_us = backoff_next(name->is_new ? 0 : name->backoff_us, KAD_SECOND_US,
					BACKOFF_MAX_US);
	name->is_busy = true;
	name->names->n_busy++;
	if (cell_spawn_task(call, name_task, name) == 0)
		return;
	name->is_busy = false;
	name->names->n_busy--;
}

uint64_t names_run(struct names *names, struct cell_call *call, uint64_t now_us,
		   uint64_t period_us)
{
	uint64_t next_us = KAD_NEVER;

	for (struct name *name = names->all; name < names->all + names->n; name++) {
		uint64_t due_us = name->asked_us + (period_us ? period_us : name->backoff_us);

		/* The end of a lookup brings the next turn. */
		if (!name->is_wanted || name->is_busy || names->n_busy == NAMES_BUSY_MAX)
			continue;
		if (name->is_new || now_us >= due_us) {
			name_start(name, call, now_us);
			due_us = now_us + KAD_SECOND_US;
		}
		next_us = kad_sooner(next_us, due_us);
	}
	return next_us;
}

int names_wait(struct names *names, struct cell_call *call, const struct conf_seeds *seeds,
	       uint64_t ms)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + ms;

	for (unsigned i = 0; i < seeds->n_names; i++)
		while (names_find(names, &seeds->names[i])->is_new) {
			uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
			int err = now_ms < until_ms
					  ? condition_wait_ms(&names->answered, call,
							      until_ms - now_ms)
					  : NAMES_PENDING;

			if (err)
				return err;
		}
	return 0;
}
