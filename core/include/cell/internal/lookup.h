/*
 * The addresses of a host, without blocking the loop. All of it is in this header, because
 * libcell must not link the resolver.
 */
#pragma once

#include <arpa/inet.h>
#include <cell/cell.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define ADDRESS_MAX   64
#define ADDRESSES_MAX 16

struct addresses {
	size_t n;                              /* at least 1 */
	char text[ADDRESSES_MAX][ADDRESS_MAX]; /* as numbers, in the order to try them */
};

/* getaddrinfo() blocks, so a thread asks; it may outlive who waits for it. */
struct lookup_question {
	char host[256];
	struct addresses found;
	char why[128];
	int event;
	int users; /* the thread and who waits for it */
};

static inline void lookup_drop(struct lookup_question *question)
{
	if (__atomic_sub_fetch(&question->users, 1, __ATOMIC_ACQ_REL))
		return;
	if (question->event >= 0)
		(void)close(question->event);
	free(question);
}

static inline void *lookup_run(void *userdata)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
					.ai_flags = AI_ADDRCONFIG };
	struct lookup_question *question = userdata;
	struct addresses *found = &question->found;
	struct addrinfo *all = NULL;
	int r = getaddrinfo(question->host, NULL, &hints, &all);

	if (r)
		(void)snprintf(question->why, sizeof question->why, "%s", gai_strerror(r));
	for (struct addrinfo *at = all; at && found->n < ADDRESSES_MAX; at = at->ai_next)
		if (getnameinfo(at->ai_addr, at->ai_addrlen, found->text[found->n],
				ADDRESS_MAX, NULL, 0, NI_NUMERICHOST) == 0)
			found->n++;
	if (all)
		freeaddrinfo(all);
	(void)eventfd_write(question->event, 1);
	lookup_drop(question);
	return NULL;
}

/* Whether HOST is a name to be looked up: no socket's folder, no address. */
static inline bool lookup_is_name(const char *host)
{
	uint8_t address[16];

	return *host && *host != '/' && *host != '@' &&
	       inet_pton(AF_INET, host, address) != 1 &&
	       inet_pton(AF_INET6, host, address) != 1;
}

/* The first 16 of HOST. Waits. CELL_UNAVAILABLE: it has none, or they cannot be asked for. */
static inline int lookup(struct cell_call *call, const char *host, struct addresses *ret)
{
	struct lookup_question *question = calloc(1, sizeof *question);
	pthread_attr_t attributes;
	pthread_t thread;
	int r;

	if (!question)
		return cell_refuse(call, -ENOMEM, "looking up '%.200s'", host);
	question->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	question->users = 2;
	(void)snprintf(question->host, sizeof question->host, "%s", host);
	(void)pthread_attr_init(&attributes);
	(void)pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	r = question->event < 0 ? errno
				: pthread_create(&thread, &attributes, lookup_run, question);
	(void)pthread_attr_destroy(&attributes);
	if (r) {
		question->users = 1;
		lookup_drop(question);
		return cell_refuse(call, CELL_UNAVAILABLE, "looking up '%.150s': %s", host,
				   strerror(r));
	}
	r = cell_wait_readable(call, question->event);
	if (!r && question->found.n)
		*ret = question->found;
	else if (!r)
		r = cell_refuse(call, CELL_UNAVAILABLE, "host '%.100s': %.100s", host,
				*question->why ? question->why : "no address");
	lookup_drop(question);
	return r;
}
