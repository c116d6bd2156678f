/*
 * Which members are servers.
 *
 * An appointment counts if its signer is a server when we hear of it. It then lasts until the
 * node is removed or resigns, whatever becomes of the signer. Of two about one key the higher
 * version counts, and of the same version the end. So an old appointment does not make a
 * server of a node that was removed and has come back.
 *
 * A node becomes a server only by its own owner's word: it is the first, or it takes a
 * welcome. Then it believes only servers, so it gives rights to no one else. A plain member
 * gives rights to nobody. It may thus believe any member, as long as it knows no server.
 *
 * As in merge.c, only the owner's word makes a node sign that another is a server. An end
 * takes rights away, so each node signs those again, and they outlive their first signer.
 */
#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <errno.h>

/* ---- looking -------------------------------------------------------------------- */

static struct roster_appointment *appointment_of(const struct roster *roster,
						 const uint8_t *key)
{
	for (size_t i = 0; i < roster->n_appointments; i++)
		if (keys_are_equal(roster->appointments[i].key, key))
			return &roster->appointments[i];
	return NULL;
}

const struct roster_appointment *roster_appointment(const struct roster *roster,
						    const uint8_t key[IDENTITY_KEY_SIZE])
{
	return appointment_of(roster, key);
}

size_t roster_count_appointments(const struct roster *roster)
{
	return roster->n_appointments;
}

const struct roster_appointment *roster_appointment_at(const struct roster *roster, size_t i)
{
	return &roster->appointments[i];
}

static bool is_in_force(const struct roster *roster, const struct roster_appointment *held)
{
	return held && !held->has_ended && member_is_active(roster_entry(roster, held->key));
}

bool roster_is_server(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE])
{
	return is_in_force(roster, appointment_of(roster, key)) &&
	       !roster_entry(roster, key)->is_blocked;
}

static bool we_are_server(const struct roster *roster)
{
	return roster_is_server(roster, roster->identity->key);
}

const struct roster_member *roster_any_server(const struct roster *roster)
{
	for (size_t i = 0; i < roster->n_appointments; i++)
		if (is_in_force(roster, &roster->appointments[i]))
			return roster_entry(roster, roster->appointments[i].key);
	return NULL;
}

static bool is_full(const struct roster *roster)
{
	size_t n = 0;

	for (size_t i = 0; i < roster->n_appointments; i++)
		n += !roster->appointments[i].has_ended;
	return n >= ROSTER_SERVERS_MAX;
}

/* ---- changing ------------------------------------------------------------------- */

int servers_put(struct roster *roster, const struct roster_appointment *appointment,
		struct cell_error *err)
{
	struct roster_appointment *held = appointment_of(roster, appointment->key);

	if (!held && !array_reserve(roster->appointments, roster->appointments_capacity,
				    roster->n_appointments + 1))
		return no_memory(err, "a server");
	if (!held)
		held = &roster->appointments[roster->n_appointments++];
	*held = *appointment;
	roster->revision++;
	return 0;
}

static int appoint(struct roster *roster, const uint8_t *key, struct cell_error *err)
{
	const struct roster_appointment *held = appointment_of(roster, key);
	struct roster_appointment fresh = { .version = held ? held->version + 1 : 1 };

	if (held && !held->has_ended)
		return 0;
	if (fresh.version > ROSTER_VERSION_MAX)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "this key was made a server too often");
	memcpy(fresh.key, key, sizeof fresh.key);
	appointment_sign(&fresh, roster->identity);
	return servers_put(roster, &fresh, err);
}

int roster_may_appoint(const struct roster *roster, struct cell_error *err)
{
	const struct roster_member *server = roster_any_server(roster);

	if (!we_are_server(roster) && server)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "only a server invites a server: run `cell gateway invite "
				 "--server` on one, such as %s",
				 server->name);
	if (!we_are_server(roster))
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "only a server invites a server, and the mesh has none: "
				 "`cell init --server ADDRESS` makes this node the first");
	if (is_full(roster))
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "a mesh has at most %d servers", ROSTER_SERVERS_MAX);
	return 0;
}

int roster_appoint(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE],
		   struct cell_error *err)
{
	return roster_may_appoint(roster, err) ?: appoint(roster, key, err);
}

int roster_may_be_first(const struct roster *roster, struct cell_error *err)
{
	const struct roster_member *server = roster_any_server(roster);

	if (we_are_server(roster))
		return 0;
	if (server)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the mesh has servers already: on %s, `cell gateway invite "
				 "--server` prints the line for this node",
				 server->name);
	if (roster->is_joining || !member_is_active(roster_self(roster)))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "this node is no full member of its mesh: join it again, or "
				 "run `cell gateway leave`");
	return 0;
}

int roster_be_first(struct roster *roster, struct cell_error *err)
{
	return roster_may_be_first(roster, err)
		       ?: appoint(roster, roster->identity->key, err);
}

void servers_end(struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE])
{
	struct roster_appointment *held = appointment_of(roster, key);

	if (!held || held->has_ended)
		return;
	held->has_ended = true;
	appointment_sign(held, roster->identity);
	roster->revision++;
}

void roster_resign(struct roster *roster)
{
	servers_end(roster, roster->identity->key);
}

void servers_vouch_instead(struct roster *roster, const struct roster_member *removed)
{
	for (size_t i = 0; we_are_server(roster) && i < roster->n_appointments; i++) {
		struct roster_appointment *held = &roster->appointments[i];

		/* An end, too: a later server needs it to take that key's releases. */
		if ((held->has_ended || roster_is_server(roster, held->key)) &&
		    keys_are_equal(held->by, removed->key))
			appointment_sign(held, roster->identity);
	}
}

int roster_restore_appointment(struct roster *roster, const struct roster_appointment *stored,
			       struct cell_error *err)
{
	if (!stored->version || !appointment_verify(stored))
		return cell_fail(err, CELL_DATA_LOSS, "a server's signature is wrong");
	return servers_put(roster, stored, err);
}

/* ---- another member's word ------------------------------------------------------ */

static bool is_news(const struct roster_appointment *said,
		    const struct roster_appointment *held)
{
	if (!held || said->version != held->version)
		return !held || said->version > held->version;
	return said->has_ended && !held->has_ended;
}

static bool is_believed(const struct roster *roster, const struct roster_appointment *said)
{
	if (roster_is_server(roster, said->by))
		return true;
	if (we_are_server(roster))
		return false;
	return roster->is_joining ||
	       (!roster_any_server(roster) && roster_trusts(roster, said->by));
}

/* As with members, those who come have the first turn: their signer may be the next to go. */
static bool may_take(const struct roster *roster, const struct roster_appointment *said,
		     enum turn turn)
{
	const struct roster_member *member = roster_entry(roster, said->key);

	if (said->has_ended)
		return member && turn != TURN_ADDED;
	if (roster_is_server(roster, said->key))
		return true;
	return member_is_active(member) && member != roster_self(roster) && !is_full(roster);
}

int servers_hear(struct roster *roster, const struct roster_appointment *said, enum turn turn,
		 struct cell_error *err)
{
	struct roster_appointment taken = *said;

	if (!is_news(said, appointment_of(roster, said->key)))
		return HEARD;
	if (!is_believed(roster, said) || !may_take(roster, said, turn))
		return HEARD_LATER;
	if (!appointment_verify(said))
		return cell_fail(err, -EPROTO, "its list of servers has a wrong signature");
	if (taken.has_ended)
		appointment_sign(&taken, roster->identity);
	/* Without memory, the next answer brings it again. */
	(void)servers_put(roster, &taken, err);
	return HEARD;
}
