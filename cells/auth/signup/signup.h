/*
 * Sign-up, password reset and login by mailed link.
 *
 * A link proves only that its holder can read the mail of an address. Sending one reads no
 * account, so no answer or delay can reveal one. Name and password come with the link's use,
 * so nobody can choose them for another's address.
 *
 * A sealed link needs the key of its account, so sending one then takes a fixed least time.
 */
#pragma once

#include "../auth.h"

/* Serve proto/signup.proto. */
int signup_open(struct auth *auth, struct cell_call *call);
void signup_close(struct auth *auth);

/* Whether USER has the form of the random names that a sign-up gives. */
bool signup_made_name(const char *user);

/* 0 if the owner lets users remove their own accounts; else an error. Waits. */
int signup_must_allow_removal(struct cell_call *call);

/* Tell USER by mail that the account now HAS_FACTOR or not, unless sign-up is off. Waits. */
void signup_notify_factor(struct auth *auth, struct cell_call *call, const char *user,
			  bool has_factor);

/* For the health: why a recent mail was not sent, or NULL. */
const char *signup_trouble(const struct auth *auth);
