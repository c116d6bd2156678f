/*
 * The signers of tickets. A ticket names a node and a key, and we ask the cell `auth` of that
 * node for the key: cellcore and the gateway vouch for who answers. The same stream then
 * brings revocations. It closes with the signer's last ticket, so an idle process is not
 * woken.
 */
#include "ticket.h"

#include "../base/clock.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <stdio.h>
#include <stdlib.h>

#include <ticket.cell.h>

#define MS UINT64_C(1000000)
/* Anybody can name a key, so their number has a limit. A mesh has one for each node. */
#define SIGNERS_MAX   4096
#define FIRST_NEWS_MS 10000
/* Revocations must come within a second, also just after a broken stream. */
#define RETRY_MIN_MS 50
#define RETRY_MAX_MS 800
/* After a broken stream, calls wait at most so long to learn whether auth has restarted. */
#define DOUBT_MS 1000
/* Two clocks drift apart by less than one part in so many. */
#define DRIFT_PARTS 1000

struct revocation {
	struct hash_link link;
	struct list node;
	uint64_t until_ns; /* then the ticket has expired anyway */
};

static void forget_revocations(struct signer *signer, uint64_t now_ns)
{
	struct revocation *old;

	list_walk(old, &signer->revocations, struct revocation, node) {
		if (old->until_ns > now_ns)
			break;
		hash_remove(&signer->revoked, &old->link);
		list_unlink(&old->node);
		free(old);
	}
}

static void free_if_unused(struct signer *signer)
{
	if (signer->n_users || signer->has_task)
		return;
	forget_revocations(signer, UINT64_MAX);
	hash_deinit(&signer->revoked);
	hash_deinit(&signer->tickets);
	free(signer);
}

void signer_end(struct signer *signer, int status, const char *text)
{
	struct hash_link *link, *next;

	if (signer->end.code)
		return;
	(void)cell_fail(&signer->end, status, "%s", text);
	list_unlink(&signer->in_runtime);
	signer->rt->tickets->n_signers--;
	wheel_disarm(&signer->rt->wheel, &signer->silence);
	condition_wake(&signer->changed);
	if (signer->task)
		cell_task_cancel(signer->task);
	signer->n_users++;
	for (link = hash_each(&signer->tickets, NULL); link; link = next) {
		next = hash_each(&signer->tickets, link);
		ticket_end(
			list_entry(link, struct cell_ticket, by_serial), CELL_UNAVAILABLE,
			"the cell auth no longer vouches for the user's ticket; call again");
	}
	signer->n_users--;
	free_if_unused(signer);
}

void signer_put(struct signer *signer)
{
	if (--signer->n_users > 0)
		return;
	if (signer->end.code)
		free_if_unused(signer);
	else
		signer_end(signer, CELL_CANCELLED, "it has no tickets here");
}

static void on_silence(struct wheel_timer *timer)
{
	struct signer *signer = list_entry(timer, struct signer, silence);

	cell_log(CELL_LOG_WARN, "auth", "signer_silent", "node=%s tickets=%zu", signer->node,
		 signer->tickets.n);
	signer_end(signer, CELL_UNAVAILABLE, "it is silent");
}

static int take_revocation(struct signer *signer, uint64_t serial, uint64_t now_ns)
{
	struct hash_link *link = hash_first(&signer->tickets, serial);
	struct revocation *revocation;

	if (hash_first(&signer->revoked, serial))
		return 0;
	revocation = calloc(1, sizeof *revocation);
	if (!revocation || hash_add(&signer->revoked, &revocation->link, serial) < 0) {
		free(revocation);
		return -ENOMEM;
	}
	revocation->until_ns = now_ns + 2 * TICKET_LIFE_MAX_MS * MS;
	list_append(&signer->revocations, &revocation->node);
	if (link) {
		struct cell_ticket *ticket = list_entry(link, struct cell_ticket, by_serial);

		ticket->is_revoked = true;
		ticket_end(ticket, CELL_UNAUTHENTICATED, "the user's ticket was revoked");
	}
	return 0;
}

/*
 * News that waited long must not prolong the trust. So the quickest news tell how the clocks
 * stand, and the trust counts from when the signer spoke.
 */
static void trust(struct signer *signer, const struct ticket_news *news, uint64_t now_ns)
{
	const int64_t ahead_ns = (int64_t)(now_ns - news->now_ms * MS);
	const uint64_t trust_ms =
		news->trust_ms < TICKET_TRUST_MAX_MS ? news->trust_ms : TICKET_TRUST_MAX_MS;

	signer->ahead_ns += (int64_t)((now_ns - signer->heard_ns) / DRIFT_PARTS);
	if (!signer->trusted_ns || ahead_ns < signer->ahead_ns)
		signer->ahead_ns = ahead_ns;
	signer->heard_ns = now_ns;
	signer->trusted_ns = (news->now_ms + trust_ms) * MS + (uint64_t)signer->ahead_ns;
	wheel_arm(&signer->rt->wheel, &signer->silence, signer->trusted_ns);
}

static void take_news(struct signer *signer, const struct ticket_news *news)
{
	const uint64_t now_ns = clock_now_ns();

	if (!signer->trusted_ns && news->n_public_key == TICKET_KEY_BYTES)
		memcpy(signer->public_key, news->public_key, TICKET_KEY_BYTES);
	else if (!signer->trusted_ns)
		signer_end(signer, CELL_UNAVAILABLE, "its first news have no key");
	forget_revocations(signer, now_ns);
	for (size_t i = 0; i < news->n_revoked && !signer->end.code; i++)
		if (take_revocation(signer, news->revoked[i], now_ns) < 0)
			signer_end(signer, CELL_UNAVAILABLE, "no memory for its revocations");
	if (signer->end.code)
		return;
	trust(signer, news, now_ns);
	condition_wake(&signer->changed);
}

struct cell_call *signer_call(const struct signer *signer, struct cell_call *call)
{
	char name[sizeof AUTH_CELL + sizeof signer->node];

	if (strcmp(signer->node, signer->rt->node) == 0)
		return cell_to(call, AUTH_CELL, 0);
	(void)snprintf(name, sizeof name, AUTH_CELL "@%s", signer->node);
	return cell_to(call, name, 0);
}

/* Returns why the stream ended, and whether it brought anything. */
static int listen_once(struct signer *signer, struct cell_call *call, bool *ret_has_heard)
{
	struct ticket_tickets_watch_cursor cursor =
		ticket_tickets_watch(signer_call(signer, call),
				     &(struct ticket_watch_request){ .key = signer->key });
	const bool is_local = strcmp(signer->node, signer->rt->node) == 0;
	const struct ticket_news *news;

	*ret_has_heard = false;
	while (!signer->end.code && (news = ticket_tickets_watch_next(&cursor))) {
		take_news(signer, news);
		*ret_has_heard = true;
		if (is_local)
			signer->news = cursor.stream;
	}
	signer->doubted_ns = signer->news ? clock_coarse_ns() + DOUBT_MS * MS : 0;
	signer->news = NULL;
	condition_wake(&signer->changed);
	return ticket_tickets_watch_end(&cursor)
		       ?: call_refuse(call, CELL_UNAVAILABLE, "it has stopped");
}

static void watch(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct signer *signer = userdata;
	unsigned n_failures = 0;

	signer->task = call;
	cell_idle_begin(call);
	while (!signer->end.code) {
		bool has_heard;
		int r = listen_once(signer, call, &has_heard);

		n_failures = has_heard ? 0 : n_failures + 1;
		if (r == CELL_NOT_FOUND)
			signer_end(signer, CELL_UNAUTHENTICATED, "it does not have that key");
		else if (!signer->trusted_ns ||
			 cell_sleep_ms(call, backoff_nth(n_failures, RETRY_MIN_MS,
							 RETRY_MAX_MS)) < 0)
			signer_end(signer, CELL_UNAVAILABLE, cell_error(call)->text);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	signer->task = NULL;
	signer->has_task = false;
	free_if_unused(signer);
}

static bool is_behind(const struct signer *signer)
{
	if (signer->end.code)
		return false;
	if (signer->news)
		return cell_stream_is_readable(signer->news);
	return signer->doubted_ns && clock_coarse_ns() < signer->doubted_ns;
}

int ticket_catch_up(struct cell_call *call, const struct cell_ticket *ticket)
{
	struct signer *signer = ticket->signer;
	int r;

	if (!signer || !is_behind(signer))
		return 0;
	signer->n_users++;
	do
		r = condition_wait_ms(&signer->changed, call, DOUBT_MS / 10);
	while (r == 0 && is_behind(signer));
	signer_put(signer);
	return r;
}

static int signer_find(struct cell_call *call, const char *node, uint32_t key,
		       struct signer **ret_signer)
{
	struct runtime *rt = call->root->rt;
	struct signer *signer;

	list_walk(signer, &rt->tickets->signers, struct signer, in_runtime)
		if (signer->key == key && strcmp(signer->node, node) == 0) {
			*ret_signer = signer;
			return 0;
		}
	if (rt->tickets->n_signers >= SIGNERS_MAX)
		return call_refuse(call, CELL_UNAVAILABLE, "tickets name more than %d keys",
				   SIGNERS_MAX);
	signer = calloc(1, sizeof *signer);
	if (!signer || (*node && cell_spawn_task(call, watch, signer) < 0)) {
		free(signer);
		return call_refuse(call, CELL_UNAVAILABLE,
				   "no task can ask for a ticket's key");
	}
	signer->rt = rt;
	signer->key = key;
	signer->is_test = !*node;
	signer->has_task = !signer->is_test;
	signer->silence.on_due = on_silence;
	(void)snprintf(signer->node, sizeof signer->node, "%s", node);
	list_init(&signer->revocations);
	list_append(&rt->tickets->signers, &signer->in_runtime);
	rt->tickets->n_signers++;
	if (signer->is_test)
		signer->trusted_ns = UINT64_MAX;
	else
		wheel_arm(&rt->wheel, &signer->silence,
			  clock_coarse_ns() + FIRST_NEWS_MS * MS);
	*ret_signer = signer;
	return 0;
}

int signer_get(struct cell_call *call, const char *node, uint32_t key,
	       struct signer **ret_signer)
{
	struct signer *signer = NULL;
	int r;

	/*
	 * Only a test's node takes a ticket that names no node. This also keeps out "mesh:NAME":
	 * no other mesh signs for ours.
	 */
	if ((!*node && !call->root->rt->is_test) || strlen(node) >= sizeof signer->node ||
	    strpbrk(node, ":@/*"))
		return call_refuse(call, CELL_UNAUTHENTICATED,
				   "the user's ticket is malformed");
	r = signer_find(call, node, key, &signer);
	if (r < 0 || !signer)
		return r;
	signer->n_users++;
	while (r == 0 && !signer->end.code && signer->trusted_ns <= clock_coarse_ns())
		r = condition_wait(&signer->changed, call);
	if (r == 0 && signer->end.code)
		r = call_refuse(call, signer->end.code,
				"asking auth@%s about the user's ticket: %s", signer->node,
				signer->end.text);
	if (r < 0)
		signer_put(signer);
	else
		*ret_signer = signer;
	return r;
}
