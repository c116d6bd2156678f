/* What everybody may see of a person. Articles and comments show their authors this way. */
#pragma once

#include <cell/cell.h>

struct [[cell::message]] profile {
	const char *username;
	bool has_bio;
	const char *bio;
	bool has_image;
	const char *image;
	/* Whether the caller follows this person. */
	bool following;
};

/* A profile with these values. An empty BIO or IMAGE is null in JSON. */
struct profile profile_of(const char *username, const char *bio, const char *image,
			  bool following);

/*
 * Read the profile of the person PERSON_ID, as the caller sees it. Its texts live as long as
 * the call. Returns 0, CELL_NOT_FOUND, or another error of the database.
 */
int profile_read(struct cell_call *call, int64_t person_id, struct profile *ret_profile);
