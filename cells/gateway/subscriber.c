#include "subscriber.h"

#include "peer.h"
#include "trunk.h"

#include <cell/internal/facts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct news {
	struct news *next;
	enum gateway_notice_kind kind;
	uint32_t rtt_us;
	size_t len;
	char node[ROSTER_NAME_SIZE];
	char reason[128];
	uint8_t bytes[];
};

/* It lives on the stack of its handler. */
struct subscriber {
	struct subscriber *next;
	const char *name;
	struct news *first, **last;
	unsigned n_news, n_parcels;
	size_t bytes;
	struct cell_event has_news;
	bool takes_round_trips;
	bool is_behind; /* it read so slowly that news are missing */
};

static void push(struct subscriber *subscriber, enum gateway_notice_kind kind,
		 const char *node, uint32_t rtt_us, const char *reason, const uint8_t *bytes,
		 size_t len)
{
	struct news *news = malloc(sizeof *news + len);

	if (!news) {
		subscriber->is_behind = true;
		return;
	}
	*news = (struct news){ .kind = kind, .rtt_us = rtt_us, .len = len };
	(void)snprintf(news->node, sizeof news->node, "%s", node);
	(void)snprintf(news->reason, sizeof news->reason, "%s", reason ? reason : "");
	if (len)
		memcpy(news->bytes, bytes, len);
	*subscriber->last = news;
	subscriber->last = &news->next;
	subscriber->n_news++;
	subscriber->n_parcels += kind == GATEWAY_NOTICE_KIND_MESSAGE;
	subscriber->bytes += len;
	cell_event_set(&subscriber->has_news);
}

void subscriber_parcel(struct gateway *gateway, const char *topic, const char *node,
		       const uint8_t *bytes, size_t len)
{
	for (struct subscriber *subscriber = gateway->subscribers; subscriber;
	     subscriber = subscriber->next)
		if (strcmp(subscriber->name, topic) == 0 &&
		    subscriber->n_parcels < SUBSCRIBER_PARCELS_MAX &&
		    subscriber->bytes + len <= SUBSCRIBER_BYTES_MAX)
			push(subscriber, GATEWAY_NOTICE_KIND_MESSAGE, node, 0, NULL, bytes,
			     len);
}

void subscriber_news(struct gateway *gateway, enum gateway_notice_kind kind, const char *node,
		     uint32_t rtt_us, const char *reason)
{
	for (struct subscriber *subscriber = gateway->subscribers; subscriber;
	     subscriber = subscriber->next) {
		if (kind == GATEWAY_NOTICE_KIND_ROUND_TRIP && !subscriber->takes_round_trips)
			continue;
		if (subscriber->n_news < SUBSCRIBER_NEWS_MAX) {
			push(subscriber, kind, node, rtt_us, reason, NULL, 0);
		} else if (kind != GATEWAY_NOTICE_KIND_ROUND_TRIP) {
			subscriber->is_behind = true;
			cell_event_set(&subscriber->has_news);
		}
	}
}

/* A new subscriber gets the current members and links before any change. */
static void push_state(struct gateway *gateway, struct subscriber *subscriber)
{
	for (size_t i = 0; i < roster_count(gateway->roster); i++) {
		const struct roster_member *member = roster_at(gateway->roster, i);

		if (member != roster_self(gateway->roster) && !member->statement.is_removed)
			push(subscriber, GATEWAY_NOTICE_KIND_MEMBER, member->name, 0, NULL,
			     NULL, 0);
	}
	for (const struct peer *peer = gateway->peers; peer; peer = peer->next)
		if (peer->best)
			push(subscriber, GATEWAY_NOTICE_KIND_UP, peer->name,
			     (uint32_t)(mux_rtt_ns(peer->best->mux) / 1000), NULL, NULL, 0);
	if (gateway_is_server(gateway))
		push(subscriber, GATEWAY_NOTICE_KIND_SERVERS, "", 0, NULL, NULL, 0);
	push(subscriber, GATEWAY_NOTICE_KIND_TOLD, "", 0, NULL, NULL, 0);
}

static struct news *pop(struct subscriber *subscriber)
{
	struct news *news = subscriber->first;

	if (!news)
		return NULL;
	subscriber->first = news->next;
	if (!subscriber->first)
		subscriber->last = &subscriber->first;
	subscriber->n_news--;
	subscriber->n_parcels -= news->kind == GATEWAY_NOTICE_KIND_MESSAGE;
	subscriber->bytes -= news->len;
	return news;
}

static int send_next(struct subscriber *subscriber, struct gateway_notice_sink *out)
{
	struct news *news = pop(subscriber);
	int err;

	if (!news)
		return 0;
	err = gateway_notice_send(out, &(struct gateway_notice){
					       .kind = news->kind,
					       .node = news->node,
					       .n_data = news->len,
					       .data = news->bytes,
					       .rtt_us = news->rtt_us,
					       .reason = news->reason,
				       });
	free(news);
	return err;
}

/* They come each second, and would wake the shipped cells that only follow the members. */
static bool takes_round_trips(const struct cell_call *call)
{
	return !facts_of_caller(call) || facts_caller_is(call, "nucleus") ||
	       facts_caller_is(call, "vivaldi");
}

int subscriber_attend(struct cell_call *call, struct gateway *gateway,
		      struct gateway_notice_sink *out)
{
	struct subscriber subscriber = { .next = gateway->subscribers,
					 .name = cell_call_peer(call)->cell,
					 .last = &subscriber.first,
					 .takes_round_trips = takes_round_trips(call) };
	struct subscriber **at;
	int err = 0;

	gateway->subscribers = &subscriber;
	push_state(gateway, &subscriber);
	while (!err) {
		while (!err && subscriber.first)
			err = send_next(&subscriber, out);
		if (!err && subscriber.is_behind)
			err = cell_refuse(
				call, CELL_RESOURCE_EXHAUSTED,
				"the caller read too slowly and missed messages: attend again");
		if (!err)
			err = cell_event_wait(call, &subscriber.has_news);
	}
	for (at = &gateway->subscribers; *at != &subscriber; at = &(*at)->next)
		;
	*at = subscriber.next;
	for (struct news *news = pop(&subscriber); news; news = pop(&subscriber))
		free(news);
	return err;
}
