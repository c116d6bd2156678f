/* People look at each other's profiles, and follow each other. */
#include "profiles.h"

#include "caller.h"
#include "conduit.h"
#include "tables.h"

struct [[cell::message]] profile_request {
	const char *username;
};

struct profile profile_of(const char *username, const char *bio, const char *image,
			  bool following)
{
	return (struct profile){
		.username = username,
		.has_bio = bio[0] != '\0',
		.bio = bio,
		.has_image = image[0] != '\0',
		.image = image,
		.following = following,
	};
}

static int person_find(struct cell_call *call, const char *username, struct person *ret_person)
{
	int err = person_by_username(call, username, ret_person);

	if (err == CELL_NOT_FOUND)
		return cell_refuse_field(call, err, "profile", "not found");
	return err;
}

/* Make the profile of PERSON, as the caller sees it. */
static int profile_make(struct cell_call *call, const struct person *person,
			struct profile *ret_profile)
{
	struct follow row;
	int err;

	err = follow_get(call, caller_id(call), person->id, &row);
	if (err && err != CELL_NOT_FOUND)
		return err;

	*ret_profile = profile_of(person->username, person->bio, person->image,
				  err != CELL_NOT_FOUND);
	return 0;
}

int profile_read(struct cell_call *call, int64_t person_id, struct profile *ret_profile)
{
	struct person person;
	int err;

	err = person_get(call, person_id, &person);
	if (err)
		return err;
	return profile_make(call, &person, ret_profile);
}

/* Get a person's profile. Guests may, too. */
[[cell::handler, auth::optional, http::get("/profiles/{username}", envelope = "profile")]]
static int get_profile(struct cell_call *call, const struct profile_request *in,
		       struct profile *out)
{
	struct person person;
	int err;

	err = person_find(call, in->username, &person);
	if (err)
		return err;
	return profile_make(call, &person, out);
}

/* Follow a person. Doing it again changes nothing. */
[[cell::handler, auth::protected,
  http::post("/profiles/{username}/follow", envelope = "profile", body = "-")]]
static int follow(struct cell_call *call, const struct profile_request *in,
		  struct profile *out)
{
	struct person followee;
	struct follow row;
	int err;

	err = person_find(call, in->username, &followee);
	if (err)
		return err;

	row = (struct follow){ .follower = caller_id(call), .followee = followee.id };
	err = follow_put(call, &row);
	if (err)
		return err;
	return profile_make(call, &followee, out);
}

/* Stop following a person. Doing it again changes nothing. */
[[cell::handler, auth::protected,
  http::delete("/profiles/{username}/follow", envelope = "profile")]]
static int unfollow(struct cell_call *call, const struct profile_request *in,
		    struct profile *out)
{
	struct person followee;
	int err;

	err = person_find(call, in->username, &followee);
	if (err)
		return err;

	err = follow_delete(call, caller_id(call), followee.id);
	if (err && err != CELL_NOT_FOUND)
		return err;
	return profile_make(call, &followee, out);
}
