/*
 * People sign up, log in, and change their settings. conduit keeps them in its own table.
 * The cell auth only hashes passwords and issues tokens; see cell_issue(3).
 */
#include "caller.h"
#include "checks.h"
#include "conduit.h"
#include "logins.h"
#include "tables.h"

#include <cell/issue.h>

struct [[cell::message]] signup {
	[[validate::characters(0, 40)]] const char *username;
	const char *email;
	[[cell::secret]] const char *password;
};

struct [[cell::message]] credentials {
	const char *email;
	[[cell::secret]] const char *password;
};

/*
 * The settings to change. Those that the request leaves out stay as they are. One that it
 * sends as null arrives empty.
 */
struct [[cell::message]] settings {
	[[validate::characters(0, 40)]] const char *username;
	const char *email;
	[[cell::secret]] const char *password;
	[[validate::characters(0, 1000)]] const char *bio;
	[[validate::length(0, 1000)]] const char *image;

	[[http::sent("username")]] bool username_sent;
	[[http::sent("email")]] bool email_sent;
	[[http::sent("password")]] bool password_sent;
	[[http::sent("bio")]] bool bio_sent;
	[[http::sent("image")]] bool image_sent;
};

/* What people see of themselves. */
struct [[cell::message]] user {
	const char *username;
	const char *email;
	bool has_bio;
	const char *bio;
	bool has_image;
	const char *image;
	[[cell::secret]] const char *token;
};

/* The reply for PERSON, still without its token. */
static struct user user_of(const struct person *person)
{
	return (struct user){
		.username = person->username,
		.email = person->email,
		.has_bio = person->bio[0] != '\0',
		.bio = person->bio,
		.has_image = person->image[0] != '\0',
		.image = person->image,
	};
}

/* Web clients never see the text of a table's error. So say which unique value is taken. */
static int refuse_duplicate(struct cell_call *call)
{
	const char *field = cell_error_violates(call, "person", "email") ? "email" : "username";

	return cell_refuse_field(call, CELL_ALREADY_EXISTS, field, "has already been taken");
}

static int person_check_names(struct cell_call *call, const struct person *person)
{
	int err = check_filled(call, "username", person->username);

	if (err)
		return err;
	return check_email(call, person->email);
}

/* Change PERSON in memory only. */
static int password_set(struct cell_call *call, struct person *person, const char *password)
{
	int err = check_new_password(call, password);

	if (err)
		return err;
	return cell_issue_hash(call, password, &person->hash);
}

/* Create a user. */
[[cell::handler, validate::checked,
  http::post("/users", envelope = "user", status = 201, public = true)]]
static int sign_up(struct cell_call *call, const struct signup *in, struct user *out)
{
	struct person person = {
		.username = in->username,
		.email = in->email,
		.bio = "",
		.image = "",
	};
	int err;

	err = person_check_names(call, &person);
	if (err)
		return err;
	err = password_set(call, &person, in->password);
	if (err)
		return err;

	/* The insert sets person.id. */
	err = person_insert(call, &person);
	if (err == CELL_ALREADY_EXISTS)
		return refuse_duplicate(call);
	if (err)
		return err;
	*out = user_of(&person);
	return logins_add(call, person.id, &out->token);
}

/* Get a token for an email address and its password. */
[[cell::handler, http::post("/users/login", envelope = "user", public = true)]]
static int log_in(struct cell_call *call, const struct credentials *in, struct user *out)
{
	struct person person = { .hash = NULL };
	int err;

	err = check_email(call, in->email);
	if (err)
		return err;
	err = check_filled(call, "password", in->password);
	if (err)
		return err;
	err = person_by_email(call, in->email, &person);
	if (err && err != CELL_NOT_FOUND)
		return err;

	/*
	 * An unknown address has no hash. It is refused like a wrong password, and as slowly,
	 * so a login does not tell who has an account.
	 */
	err = cell_issue_verify(call, in->email, in->password, person.hash);
	if (err == CELL_UNAUTHENTICATED)
		return cell_refuse_field(call, err, "credentials", "invalid");
	if (err)
		return err;
	*out = user_of(&person);
	return logins_add(call, person.id, &out->token);
}

/* Get the user who calls. */
[[cell::handler, auth::protected, http::get("/user", envelope = "user")]]
static int get_user(struct cell_call *call, struct user *out)
{
	struct person person;
	int err;

	err = person_get(call, caller_id(call), &person);
	if (err)
		return err;
	*out = user_of(&person);
	return logins_continue(call, &out->token);
}

/* Change PERSON in memory only. */
static int settings_apply(struct cell_call *call, const struct settings *settings,
			  struct person *person)
{
	if (settings->username_sent)
		person->username = settings->username;
	if (settings->email_sent)
		person->email = settings->email;
	if (settings->bio_sent)
		person->bio = settings->bio;
	if (settings->image_sent)
		person->image = settings->image;
	if (settings->password_sent)
		return password_set(call, person, settings->password);
	return 0;
}

/* Change the caller's settings. A new password ends the other logins. */
[[cell::handler, auth::protected, validate::checked, http::put("/user", envelope = "user")]]
static int update_user(struct cell_call *call, const struct settings *in, struct user *out)
{
	struct person person;
	int err;

	err = person_get(call, caller_id(call), &person);
	if (err)
		return err;
	err = settings_apply(call, in, &person);
	if (err)
		return err;
	err = person_check_names(call, &person);
	if (err)
		return err;

	err = person_update(call, &person);
	if (err == CELL_ALREADY_EXISTS)
		return refuse_duplicate(call);
	if (err)
		return err;

	if (in->password_sent) {
		err = logins_end_others(call);
		if (err)
			return err;
	}
	*out = user_of(&person);
	return logins_continue(call, &out->token);
}
