/*
 * A release in the making, in the publisher's repository. Each step accepts what an earlier,
 * interrupted run has done. Each blocks, and returns 0 or an error that names its cause.
 */
#pragma once

#include "../package/package.h"
#include "release.h"
#include "../git/tree.h"

struct draft {
	const char *repo;
	bool is_in_git;     /* otherwise `repo` is a plain folder */
	const char *commit; /* NULL if there is none */
	struct tree tree;
	const char *tree_hash;
	struct package package;
	const char *tag_name;
	struct tag tag;     /* its text is NULL until it is signed */
	const char *tag_id; /* NULL until the tag is in the repository */
};

/* Find the package that holds FOLDER, and its commit. DRAFT is zeroed. */
int draft_locate(struct draft *draft, const char *folder, struct cell_error *err);

/* Read and check the commit. Returns CELL_NOT_FOUND if it has no cell.package. */
int draft_read(struct draft *draft, struct cell_error *err);

/*
 * Choose the tag's name: the spare one if the project has its own tag of this version, here
 * or at ADDRESS, which may be NULL. Take the tag if the repository has it. It must be a
 * release of these files.
 */
int draft_find_tag(struct draft *draft, const char *address, struct cell_error *err);

/* Check that ADDRESS has no other tag of that name, and tell whether it has ours. */
int draft_check_served(const struct draft *draft, const char *address, bool *ret_is_served,
		       struct cell_error *err);

/* Sign a new tag, in memory only. */
int draft_sign(struct draft *draft, const char *build_record, const char *key,
	       struct cell_error *err);

/* Store the tag, and make ADDRESS serve it by a push to PUSH_ADDRESS; see git_push(). */
int draft_push(struct draft *draft, const char *address, const char *push_address,
	       struct cell_error *err);
