/*
 * The copies of a content on the servers' disks. Nothing records where they are: a reader
 * asks each server. The functions wait.
 */
#pragma once

#include "layout.h"
#include "peers.h"

/* The most blocks that one round trip brings. */
#define READ_BLOCKS 4

/* Make NODE, which may be this one, have a whole copy. */
int copy_make(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	      const char *node);

/* Only one task at a time may write this node's copy of a content. */
struct copy_lock {
	struct list node;
	struct blob *blob; /* NULL unless it was taken */
	char id[ID_LEN + 1];
};

int copy_lock_take(struct copy_lock *lock, struct blob *blob, struct cell_call *call,
		   const char *id);
void copy_lock_release(struct copy_lock *lock);

/* Make this node have one. It asks the node SOURCE first, unless that is NULL. */
int copy_fetch(struct blob *blob, struct cell_call *call, const struct blob_content *content,
	       const char *source);

/* Remove it from each server that answers. Fails if one does not. */
int copies_remove(struct blob *blob, struct cell_call *call,
		  const struct blob_content *content);
