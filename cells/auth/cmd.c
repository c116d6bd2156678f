/* cell auth: users, roles, sessions and API keys. See cell-auth(1). */
#include "auth.cell.h"
#include "cmd_password.h"
#include "cmd_signup.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <string.h>

#define NO_END UINT64_MAX
/* Each account needs a key and a commit. */
#define SEAL_MS (3600 * 1000)

static struct options {
	bool no_password, keeps_codes;
	const char *label;
	uint64_t life_ns;
	struct signup_options signup;
} options = { .life_ns = NO_END, .signup.mails_per_hour = NOT_GIVEN };

/* The arguments after the first. */
#define REST(n, items)                                                                       \
	.n = command->opts.n_args - 1, .items = (const char *const *)command->opts.args + 1

static const char *subject(const struct command *command)
{
	return command_arg(command, 0) ?: "";
}

/* DONE says what has happened to the first argument, and ENDED what that can end. */
static int outcome_show(struct command *command, const struct auth_outcome *outcome,
			const char *done, const char *ended)
{
	if (command->is_json)
		return command_json(command, show_value(&auth_outcome_type, outcome, NULL));
	if (!outcome->changed)
		command_note(command, "%s: nothing changed", subject(command));
	else if (!outcome->ended)
		command_note(command, "%s: %s", subject(command), done);
	else
		command_note(command, "%s: %s; %s ended: %u", subject(command), done, ended,
			     outcome->ended);
	return 0;
}

static int secret_show(struct command *command, const struct auth_secret *secret)
{
	if (command->is_json)
		return command_json(command, show_value(&auth_secret_type, secret, NULL));
	out_print(&command->out, OUT_PLAIN, "%s\n", secret->token);
	command_note(command,
		     "keep it now: the node has only its hash; `cell auth revoke %s` ends it",
		     secret->id);
	return 0;
}

/* ---- listings ---- */

static int list(struct command *command, const char *method, const void *request,
		const struct show *how)
{
	return show_method(command, &auth_ref, &auth_service, method, request, how);
}

static int users(struct command *command)
{
	static const struct show how = {
		.rows = "users",
		.columns = { { .key = "name" },
			     { "disabled", "STATE", .words = "disabled|active",
			       .style_if_set = OUT_WARN },
			     { "has_password", .title = "PASSWORD" },
			     { "has_factor", .title = "FACTOR" },
			     { "created_ms", "CREATED", .as = SHOW_DAY, .leaves = 1 },
			     { "grants", .may_shrink = true },
			     { .key = "email" } },
		.none = "no users; `cell auth add NAME` adds one",
	};

	return list(command, "ListUsers", &(struct auth_name){ subject(command) }, &how);
}

static int roles(struct command *command)
{
	static const struct show how = {
		.rows = "roles",
		.columns = { { .key = "name" }, { "may", .may_shrink = true } },
		.none = "no roles besides those that programs declare",
	};

	return list(command, "ListRoles", &(struct auth_name){ subject(command) }, &how);
}

static int sessions(struct command *command)
{
	static const struct show how = {
		.rows = "sessions",
		.columns = { { .key = "id" },
			     { .key = "user" },
			     { "label", .title = "FROM" },
			     { "created_ms", "CREATED", .as = SHOW_DAY },
			     { "expires_ms", "EXPIRES", .as = SHOW_DAY, .leaves = 1 } },
		.none = "no sessions",
	};

	return list(command, "ListSessions",
		    &(struct auth_session_filter){ .user = subject(command) }, &how);
}

static int keys(struct command *command)
{
	static const struct show how = {
		.rows = "keys",
		.columns = { { .key = "id" },
			     { .key = "user" },
			     { "label", .may_shrink = true },
			     { "created_ms", "CREATED", .as = SHOW_DAY, .leaves = 1 },
			     { "expires_ms", "EXPIRES", .as = SHOW_DAY, .none = "never" },
			     { "grants", .none = "(the user's)", .may_shrink = true } },
		.none = "no keys; `cell auth key USER` makes one",
	};

	return list(command, "ListSessions",
		    &(struct auth_session_filter){ .user = subject(command), .keys = true },
		    &how);
}

/* ---- changes ---- */

static int add(struct command *command)
{
	struct auth_new_user in = { .name = subject(command),
				    .has_password = !options.no_password,
				    REST(n_grants, grants) };
	struct auth_user user;
	int err = in.has_password ? password_read(command, in.name, &in.password) : 0;

	err = err ? err : auth_add_user(command_call(command), &in, &user);
	if (!err && command->is_json)
		return command_json(command, show_value(&auth_user_type, &user, NULL));
	if (!err)
		command_note(command, "%s: added", user.name);
	return err;
}

static int change(struct command *command, struct auth_user_change in, const char *done)
{
	struct auth_outcome outcome;
	int err;

	in.name = subject(command);
	err = in.has_password ? password_read(command, in.name, &in.password) : 0;
	err = err ? err : auth_change_user(command_call(command), &in, &outcome);
	return err ? err : outcome_show(command, &outcome, done, "sessions");
}

static int passwd(struct command *command)
{
	return change(command, (struct auth_user_change){ .has_password = true },
		      "has a new password");
}

static int email(struct command *command)
{
	const struct auth_user_change in = { .has_email = true,
					     .email = command_arg(command, 1) };

	return change(command, in, *in.email ? "has a new address" : "has no address now");
}

static int grant(struct command *command)
{
	return change(command, (struct auth_user_change){ REST(n_grant, grant) }, "granted");
}

static int withdraw(struct command *command)
{
	return change(command, (struct auth_user_change){ REST(n_withdraw, withdraw) },
		      "withdrawn");
}

static int disable(struct command *command)
{
	return change(command,
		      (struct auth_user_change){ .has_disabled = true, .disabled = true },
		      "disabled");
}

static int enable(struct command *command)
{
	return change(command, (struct auth_user_change){ .has_disabled = true }, "enabled");
}

static int by_name(struct command *command,
		   int (*stub)(struct cell_call *, const struct auth_name *,
			       struct auth_outcome *),
		   const char *done)
{
	struct auth_outcome outcome;
	int err = stub(command_call(command), &(struct auth_name){ subject(command) },
		       &outcome);

	return err ? err : outcome_show(command, &outcome, done, "sessions and keys");
}

static int user_remove(struct command *command)
{
	return by_name(command, auth_remove_user, "removed");
}

static int role_remove(struct command *command)
{
	return by_name(command, auth_remove_role, "removed");
}

static int revoke_any(struct command *command)
{
	return by_name(command, auth_revoke, "revoked");
}

static int role(struct command *command)
{
	const struct auth_role_grants in = { .name = subject(command), REST(n_may, may) };
	struct auth_outcome outcome;
	int err = auth_set_role(command_call(command), &in, &outcome);

	return err ? err : outcome_show(command, &outcome, "set", "sessions");
}

static int key(struct command *command)
{
	const uint64_t life_ns = options.life_ns == NO_END ? 0 : options.life_ns;
	const struct auth_new_key in = { .user = subject(command),
					 .label = options.label,
					 .life_ms =
						 life_ns / 1000000 + (life_ns % 1000000 != 0),
					 REST(n_grants, grants) };
	struct auth_secret secret;
	int err;

	if (!options.life_ns)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"--expires is 0; leave it out for a key that never expires");
	err = auth_add_key(command_call(command), &in, &secret);
	return err ? err : secret_show(command, &secret);
}

static int reset(struct command *command)
{
	struct auth_secret secret;
	int err = auth_add_reset(command_call(command),
				 &(struct auth_name){ subject(command) }, &secret);

	return err ? err : secret_show(command, &secret);
}

static int signup(struct command *command)
{
	return signup_run(command, &options.signup);
}

static int seal(struct command *command)
{
	static const struct show how = { 0 };
	const struct auth_done nothing = { 0 };
	struct auth_sealing sealing;
	int err;

	if (!command_arg(command, 0))
		return show_method(command, &auth_ref, &auth_service, "GetSealing", &nothing,
				   &how);
	err = auth_seal(cell_within_ms(command_call(command), SEAL_MS), &nothing, &sealing);
	if (err)
		return err;
	/* Not a note, as -q must not hide it. */
	out_print(
		&command->err, OUT_WARN,
		"warning: backups now need their key file, personal-ID.keys, which `cell backup` writes\n"
		"  beside them. After a restore without it, nobody can log in.\n");
	return show_reply(command, &auth_sealing_type, &sealing, &how);
}

static int factor_change(struct command *command, struct auth_factor_change change)
{
	return list(command, "ChangeFactorSettings", &change, &(struct show){ 0 });
}

static int factor(struct command *command)
{
	const struct auth_factor_change change = {
		.has_enabled = true, .enabled = strcmp(subject(command), "on") == 0
	};

	if (*subject(command))
		return factor_change(command, change);
	return list(command, "GetFactorSettings", &(struct auth_done){ 0 },
		    &(struct show){ 0 });
}

/* The roles of programs are not known here. But such a role counts only if a user has it. */
static bool grant_is_known(struct cell_call *call, const char *name)
{
	const struct auth_name all = { "" };
	struct auth_list_roles_cursor role_rows = auth_list_roles(call, &all);
	struct auth_list_users_cursor user_rows;
	const struct auth_role_grants *role;
	const struct auth_user *user;
	bool is_known = false;

	while (!is_known && (role = auth_list_roles_next(&role_rows)))
		is_known = strcmp(role->name, name) == 0 ||
			   strings_have(role->may, role->n_may, name);
	(void)auth_list_roles_end(&role_rows);
	if (is_known)
		return true;
	user_rows = auth_list_users(call, &all);
	while (!is_known && (user = auth_list_users_next(&user_rows)))
		is_known = strings_have(user->grants, user->n_grants, name);
	(void)auth_list_users_end(&user_rows);
	return is_known;
}

static int demand(struct command *command)
{
	const char *name = subject(command);
	int err = factor_change(command, (struct auth_factor_change){ .n_demand = 1,
								      .demand = &name });

	if (err)
		return err;
	command_note(command,
		     "users without a second factor now lack %s, and so do their API keys",
		     name);
	if (!grant_is_known(command_call(command), name))
		out_print(
			&command->err, OUT_WARN,
			"warning: %s is in neither `cell auth roles` nor `cell auth users`;\n"
			"  if no program gives it either, run `cell auth waive %s`\n",
			name, name);
	return 0;
}

static int waive(struct command *command)
{
	const char *name = subject(command);

	return factor_change(command,
			     (struct auth_factor_change){ .n_waive = 1, .waive = &name });
}

static int factor_reset(struct command *command)
{
	return by_name(command, auth_reset_factor, "has no second factor now");
}

static int restore_accept(struct command *command)
{
	const struct auth_acceptance in = { .keeps_recovery_codes = options.keeps_codes };
	struct auth_outcome outcome;
	int err = auth_accept_restore(cell_within_ms(command_call(command), SEAL_MS), &in,
				      &outcome);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&auth_outcome_type, &outcome, NULL));
	if (!outcome.changed)
		command_note(command, "no restore waits for this; nothing changed");
	else if (!options.keeps_codes)
		command_note(command,
			     "accepted; users with a second factor need new recovery codes");
	return 0;
}

static int key_rotate(struct command *command)
{
	struct auth_outcome outcome;
	const int err =
		auth_rotate_key(command_call(command), &(struct auth_done){ 0 }, &outcome);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, show_value(&auth_outcome_type, &outcome, NULL));
	command_note(command, "all access tokens have ended; sessions and API keys stay");
	return 0;
}

/* ---- the verbs ---- */

#define ARGUMENTS(...)                                                                       \
	.arguments = (const struct opts_argument[])                                          \
	{                                                                                    \
		__VA_ARGS__, { 0 }                                                           \
	}
#define OPTIONS(...)                                                                         \
	.options = (const struct opts_option[])                                              \
	{                                                                                    \
		__VA_ARGS__, { 0 }                                                           \
	}
#define USER        { "USER", .help = "the user's name or address" }
#define ROLE        { "ROLE", .help = "the role's name" }
#define ONLY(name)  { name, .help = "show only this one's", .is_optional = true }
#define GRANTS(...) { "GRANT", .help = "a role or permission", .repeats = true, __VA_ARGS__ }

static const struct verb {
	struct opts_command table;
	int (*run)(struct command *command);
} verbs[] = {
	{ { "users", .summary = "list the users", ARGUMENTS(ONLY("USER")) }, users },
	{ { "add", .summary = "add a user; the password comes from standard input",
	    ARGUMENTS(USER, GRANTS(.is_optional = true)),
	    OPTIONS({ 0, "no-password", OPTS_FLAG, offsetof(struct options, no_password),
		      .help = "for a user of API keys, or before `cell auth reset`" }) },
	  add },
	{ { "remove", .summary = "remove a user, with all sessions and keys",
	    ARGUMENTS(USER) },
	  user_remove },
	{ { "passwd", .summary = "set a user's password", ARGUMENTS(USER) }, passwd },
	{ { "email", .summary = "set the address that a user's mailed links go to",
	    ARGUMENTS(USER, { "ADDRESS", .help = "it counts as verified; '' removes it" }) },
	  email },
	{ { "reset", .summary = "print a token with which a user sets a password",
	    ARGUMENTS(USER) },
	  reset },
	{ { "disable", .summary = "refuse a user's password, sessions and keys",
	    ARGUMENTS(USER) },
	  disable },
	{ { "enable", .summary = "accept a disabled user again", ARGUMENTS(USER) }, enable },
	{ { "grant", .summary = "give a user roles or permissions",
	    ARGUMENTS(USER, GRANTS()) },
	  grant },
	{ { "withdraw", .summary = "take roles or permissions from a user",
	    ARGUMENTS(USER, GRANTS()) },
	  withdraw },
	{ { "roles", .summary = "list the roles that `role` has set",
	    ARGUMENTS(ONLY("ROLE")) },
	  roles },
	{ { "role", .summary = "set the permissions of a role",
	    ARGUMENTS(ROLE, { "PERMISSION", .help = "what it may do", .repeats = true }) },
	  role },
	{ { "remove-role", .summary = "remove what `role` has set", ARGUMENTS(ROLE) },
	  role_remove },
	{ { "keys", .summary = "list the API keys", ARGUMENTS(ONLY("USER")) }, keys },
	{ { "key", .summary = "print a new API key, with all or some of a user's grants",
	    ARGUMENTS(USER, GRANTS(.is_optional = true)),
	    OPTIONS({ 0, "label", OPTS_TEXT, offsetof(struct options, label), "TEXT",
		      .help = "what the key is for" },
		    { 0, "expires", OPTS_DURATION, offsetof(struct options, life_ns), "TIME",
		      .help = "end it after this time, such as 90d (never)" }) },
	  key },
	{ { "sessions", .summary = "list the logins", ARGUMENTS(ONLY("USER")) }, sessions },
	{ { "revoke", .summary = "end one session or key, or all of a user",
	    ARGUMENTS({ "USER|ID", .help = "a user, or an id from `sessions` or `keys`" }) },
	  revoke_any },
	{ { "rotate-key", .summary = "end all access tokens, and sign with new keys" },
	  key_rotate },
	{ { "signup", .summary = "show sign-up by mail, or turn it on or off",
	    ARGUMENTS({ "STATE", .help = "closed allows only resets and logins",
			.choices = "on|closed|off", .is_optional = true }),
	    OPTIONS({ 0, "url", OPTS_TEXT, offsetof(struct options, signup.url), "URL",
		      .help = "links begin with this (the front door's site)" },
		    { 0, "link-path", OPTS_TEXT, offsetof(struct options, signup.link_path),
		      "PATH", .help = "links open this page (/auth/pages/confirm)" },
		    { 0, "removal", OPTS_TEXT, offsetof(struct options, signup.removal),
		      "STATE", .help = "users may remove their accounts (off)",
		      .choices = "on|off" },
		    { 0, "mails-per-hour", OPTS_NUMBER,
		      offsetof(struct options, signup.mails_per_hour), "N",
		      .help = "the limit of each node (1000)" }) },
	  signup },
	{ { "seal", .summary = "show whether accounts are sealed, or seal them for good",
	    ARGUMENTS({ "STATE", .help = "backups then need the key file", .choices = "on",
			.is_optional = true }) },
	  seal },
	{ { "factor", .summary = "show whether users may add a second factor, or let them",
	    ARGUMENTS({ "STATE", .help = "off keeps the factors that exist",
			.choices = "on|off", .is_optional = true }) },
	  factor },
	{ { "demand", .summary = "give a role only to users with a second factor",
	    ARGUMENTS(ROLE) },
	  demand },
	{ { "waive", .summary = "undo `demand`", ARGUMENTS(ROLE) }, waive },
	{ { "reset-factor", .summary = "remove a user's lost second factor",
	    ARGUMENTS(USER) },
	  factor_reset },
	{ { "accept", .summary = "confirm the accounts that a restore has brought back",
	    OPTIONS({ 0, "keep-recovery-codes", OPTS_FLAG,
		      offsetof(struct options, keeps_codes),
		      .help = "none was used since the backup, so do not delete them" }) },
	  restore_accept },
	{ { "templates", .summary = "list the pages and mails of sign-up, or print one",
	    ARGUMENTS({ "NAME", .help = "print this one", .is_optional = true }) },
	  templates_run },
	{ { "set-template", .summary = "replace one with the text on standard input",
	    ARGUMENTS({ "NAME", .help = "a name from `templates`" }) },
	  template_set_run },
	{ { "remove-template", .summary = "bring its default text back",
	    ARGUMENTS({ "NAME", .help = "a name from `templates`" }) },
	  template_remove_run },
};

#define N_VERBS (sizeof verbs / sizeof *verbs)

/*
 * The audit entry hides an address. This names its user instead, or, if that name is an
 * address too, gives the time when the user was added. False if there is no such user.
 */
static bool audit_user(struct command *command)
{
	struct cell_call *call = command_call(command);
	const struct cell_error before = *cell_error(call);
	struct auth_list_users_cursor cursor =
		auth_list_users(call, &(struct auth_name){ subject(command) });
	const struct auth_user *user = auth_list_users_next(&cursor);

	if (user) {
		command_audit_set_subject(user->name);
		command_audit_add("user_created_ms",
				  command_text(command, "%" PRIu64, user->created_ms));
	}
	(void)auth_list_users_end(&cursor);
	*cell_error_slot(call) = before;
	return user;
}

static int verb_run(const struct verb *verb, struct command *command)
{
	const bool is_hidden = command_on_end && strchr(subject(command), '@');
	const bool is_named = is_hidden && audit_user(command);
	const int err = verb->run(command);

	if (!err && is_hidden && !is_named)
		(void)audit_user(command);
	return err;
}

int main(int argc, char **argv)
{
	const struct opts_command *commands[N_VERBS + 1] = { 0 };
	const struct opts_command table = {
		.name = "cell auth",
		.summary = "manage users, roles, sessions and API keys",
		.text = "Without a command, it lists the users. See cell-users(7).",
		.examples =
			(const struct opts_example[]){
				{ "cell auth add ada admin", "add ada, with the role admin" },
				{ "cell auth key ada --label ci", "print a new API key" },
				{ "cell auth revoke ada", "end all her sessions and keys" },
				{ 0 } },
		.commands = commands,
		.stands_alone = true,
		.has_json = true,
	};
	const struct verb *verb = verbs;
	struct command command;

	for (size_t i = 0; i < N_VERBS; i++)
		commands[i] = &verbs[i].table;
	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(
		&command,
		"auth.add auth.remove auth.passwd auth.reset auth.disable "
		"auth.enable auth.grant auth.withdraw auth.role "
		"auth.remove-role auth.key auth.revoke auth.signup.on "
		"auth.signup.closed auth.signup.off auth.seal.on auth.factor.on "
		"auth.factor.off auth.demand auth.waive auth.reset-factor auth.accept auth.rotate-key",
		argv);
	command_audit(&command, "auth.email", NULL);
	if (command.opts.command != &table)
		verb = (const struct verb *)command.opts.command;
	return command_end(&command, verb_run(verb, &command));
}
