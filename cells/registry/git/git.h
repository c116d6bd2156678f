/*
 * The only module that runs git. It allows the protocols file, ssh and https, runs no hooks
 * and never checks files out.
 *
 * REPO is a folder. Each function blocks, and returns 0 or an error of process_call(). Those
 * with an ADDRESS check it, and return CELL_UNAVAILABLE if git fails.
 */
#pragma once

#include "tree.h"

#define TAG_MAX_BYTES ((size_t)1 << 20)

/* The most that one fetch may download. */
#define GIT_FETCH_MAX_BYTES ((size_t)512 << 20)

/* Make what a user typed an address: a path becomes absolute. */
int git_address(const char *text, const char **ret_address, struct cell_error *err);

/* ---- Remote repositories ---- */

/* The id of REF, or with NULL of any ref. *ret_id is NULL if there is none. */
int git_remote_id(const char *address, const char *ref, const char **ret_id,
		  struct cell_error *err);

/*
 * Fetch REF into the bare REPO, which is created if it is missing. The caller keeps other
 * processes out of REPO. Returns CELL_NOT_FOUND if there is no such ref.
 */
int git_fetch(const char *repo, const char *address, const char *ref, bool is_shallow,
	      const char **ret_id, struct cell_error *err);

/* Set REF at ADDRESS to ID, without force. With NULL, push as git does to REPO's origin. */
int git_push(const char *repo, const char *address, const char *id, const char *ref,
	     struct cell_error *err);

/*
 * An empty repository does not tell every git which hash it uses. If ADDRESS would take a
 * commit with another hash than that of ID, make REPO an empty repository of that kind.
 * Returns whether it did.
 */
bool git_switch_hash(const char *repo, const char *address, const char *id, const char *ref);

/* ---- Objects ---- */

/* The object that NAME means. *ret_id is NULL if there is none. */
int git_resolve(const char *repo, const char *name, const char **ret_id,
		struct cell_error *err);

/* The text of the tag object ID; "" if ID is another kind of object. */
int git_read_tag(const char *repo, const char *id, const char **ret_text,
		 struct cell_error *err);

/* All entries of COMMIT, without their content. */
int git_list_tree(const char *repo, const char *commit, struct tree *ret_tree,
		  struct cell_error *err);

/* Add the content to the files and links of TREE. The caller has checked their sizes. */
int git_read_tree(const char *repo, struct tree *tree, struct cell_error *err);

/* Store the tag object TEXT under REF, which must be new. */
int git_write_tag(const char *repo, const char *ref, const char *text, const char **ret_id,
		  struct cell_error *err);

/* Store a commit that writes the text files CHANGES over PARENT, which may be NULL. */
int git_write_commit(const char *repo, const char *parent, const char *identity,
		     const char *message, const struct tree *changes, const char **ret_id,
		     struct cell_error *err);

/* ---- The user's repositories ---- */

/* Create a repository whose branch is main. */
int git_init(const char *repo, bool is_bare, struct cell_error *err);

/* The top of the work tree that holds FOLDER. */
int git_top(const char *folder, const char **ret_repo, struct cell_error *err);

/* The setting NAME, with a leading "~" expanded; NULL if it is not set. */
const char *git_setting(const char *repo, const char *name);

/* The address that git fetches the remote "origin" from, as it is written; or NULL. */
const char *git_origin(const char *repo);

/* ADDRESS after the user's insteadOf rules. */
const char *git_rewrite(const char *repo, const char *address);

/* "NAME <EMAIL> SECONDS ZONE" of the user, now. */
int git_identity(const char *repo, const char **ret_identity, struct cell_error *err);

/* A tracked file that differs from HEAD; *ret_path is NULL if there is none. */
int git_changed_file(const char *repo, const char **ret_path, struct cell_error *err);
