#include "lookup.h"

#include "blob_web.cell.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/encode.h>
#include <stdlib.h>
#include <string.h>

/* The calls for one address, one after the other. It lasts while a request needs it. */
struct lookup {
	struct hash_link link;
	unsigned n_requests;
	uint64_t n_begun, n_ended;
	struct condition ended;
	struct cell_arena arena;
	struct cell_bytes reply; /* of the last call; empty if that failed */
	char url[];
};

static struct lookup *lookup_join(struct hash *lookups, const char *url)
{
	const size_t size = strlen(url) + 1;
	const uint64_t hash = hash_bytes(0, url, size);
	struct lookup *lookup;

	for (struct hash_link *at = hash_first(lookups, hash); at; at = hash_next(at)) {
		lookup = cell_container_of(at, struct lookup, link);
		if (strcmp(lookup->url, url) == 0) {
			lookup->n_requests++;
			return lookup;
		}
	}
	lookup = malloc(sizeof *lookup + size);
	if (!lookup)
		return NULL;
	*lookup = (struct lookup){ .n_requests = 1 };
	memcpy(lookup->url, url, size);
	if (hash_add(lookups, &lookup->link, hash) < 0) {
		free(lookup);
		return NULL;
	}
	return lookup;
}

static void lookup_leave(struct hash *lookups, struct lookup *lookup)
{
	if (--lookup->n_requests)
		return;
	hash_remove(lookups, &lookup->link);
	cell_arena_deinit(&lookup->arena);
	free(lookup);
}

static int ask_for_all(struct lookup *lookup, struct cell_call *call,
		       const struct blob_open_request *request,
		       struct blob_download *download)
{
	int r;

	lookup->n_begun++;
	r = blob_web_open(call, request, download);
	lookup->n_ended++;
	cell_arena_reset(&lookup->arena);
	lookup->reply = (struct cell_bytes){ 0 };
	if (r == 0 && lookup->n_requests > 1)
		lookup->reply = message_encode(&lookup->arena, &blob_download_type, download);
	condition_wake(&lookup->ended);
	return r;
}

static int reply_get(struct lookup *lookup, struct cell_call *call,
		     const struct blob_open_request *request, struct blob_download *download)
{
	const uint64_t next = lookup->n_begun + 1;

	while (lookup->n_ended < next) {
		int r;

		if (lookup->n_begun == lookup->n_ended)
			return ask_for_all(lookup, call, request, download);
		r = condition_wait(&lookup->ended, call);
		if (r < 0)
			return r;
	}
	/* An error is not shared: the other request's client may just have gone. */
	if (!lookup->reply.len)
		return blob_web_open(call, request, download);
	return message_decode(cell_arena(call), &blob_download_type, lookup->reply, download,
			      cell_error_slot(call));
}

int lookup_open(struct hash *lookups, struct cell_call *call,
		const struct blob_open_request *request, struct blob_download *ret_download)
{
	struct lookup *lookup = lookup_join(lookups, request->url);
	int r;

	if (!lookup)
		return no_memory(cell_error_slot(call), "a download");
	r = reply_get(lookup, call, request, ret_download);
	lookup_leave(lookups, lookup);
	return r;
}
