/*
 * The folders of a key-value store: the one in use, and one in which a snapshot is put
 * together. They have numbers; the highest that is whole counts, which is so once it has a
 * state. So one commit puts a snapshot in the place of what was there.
 */
#pragma once

#include <cell/error.h>
#include <cell/store.h>

struct kv_place {
	struct cell_store *store;
	char *dir; /* of all of them */
	uint64_t number;
	unsigned refs; /* snapshots are read from it until they end */
	bool is_removed;
};

/* The one that counts, of those in DIR, or a new one; others are removed. */
int kv_place_open(struct kv_place **ret_place, const char *dir, uint64_t max_bytes,
		  struct cell_error *err);
/* The next one beside PLACE, empty. */
int kv_place_next(struct kv_place **ret_place, const struct kv_place *place,
		  uint64_t max_bytes, struct cell_error *err);

struct kv_place *kv_place_ref(struct kv_place *place);
/* The last one closes it. NULL is fine. */
void kv_place_unref(struct kv_place *place);
/* It is of no use any more: its files go as soon as it is closed. */
void kv_place_remove(struct kv_place *place);
