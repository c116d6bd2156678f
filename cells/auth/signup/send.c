/* Mailing a link, within the limits. Nothing here may reveal an account; see signup.h. */
#include "inside.h"

#include "mail.cell.h"

#include <cell/internal/bucket.h>
#include <cell/internal/clock.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <string.h>
#include <sys/param.h>

#define SECOND_NS UINT64_C(1000000000)
#define HOUR_S    3600

/* A whole class may sign up from one address. */
#define CLIENT_BURST  30
#define CLIENT_COST_S 60
/* Unused links of one purpose in an hour. If a stranger asks for them, they still work. */
#define ADDRESS_LINKS_MAX 3

/* A new address needs new keys, and a known one does not. This hides the difference. */
#define SEALED_MIN_MS 300

#define TIMEOUT_MS 15000
#define TROUBLE_MS (10 * 60 * 1000)

const char *signup_trouble(const struct auth *auth)
{
	const struct signup *signup = auth->signup;

	if (!signup->trouble.code ||
	    clock_ms(CLOCK_MONOTONIC) - signup->trouble_ms > TROUBLE_MS)
		return NULL;
	return signup->trouble.text;
}

static void trouble_set(struct signup *signup, const char *reason)
{
	(void)cell_fail(&signup->trouble, CELL_UNAVAILABLE,
			"sign-up cannot mail its links: %s", reason);
	signup->trouble_ms = clock_ms(CLOCK_MONOTONIC);
}

/* ---- limits ---- */

static int limit_refuse(struct cell_call *call, const char *reason, unsigned wait_s)
{
	int err = cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "%s; try again in %u min",
			      reason, (wait_s + 59) / 60);

	return retry_after(call, err, wait_s);
}

static int client_charge(struct auth *auth, struct cell_call *call, const char *client)
{
	const unsigned slot = brake_client_slot(&auth->users->brake, client);
	const uint64_t cost_ns = CLIENT_COST_S * SECOND_NS;

	if (bucket_take(&auth->signup->client_full_ns[slot], cost_ns, CLIENT_BURST * cost_ns,
			clock_ns(CLOCK_MONOTONIC)))
		return 0;
	return limit_refuse(call, "you have asked for too many mails", CLIENT_COST_S);
}

static int node_charge(struct signup *signup, struct cell_call *call, uint32_t per_hour)
{
	if (signup->mails_per_hour != per_hour)
		signup->node_full_ns = 0;
	signup->mails_per_hour = per_hour;
	if (bucket_take(&signup->node_full_ns, HOUR_S * SECOND_NS / per_hour,
			HOUR_S * SECOND_NS, clock_ns(CLOCK_MONOTONIC)))
		return 0;
	trouble_set(signup, "the node is at its limit; if `cell mail list` shows no abuse, "
			    "raise it with `cell auth signup --mails-per-hour N`");
	return limit_refuse(call, "this site has sent too many mails", HOUR_S / per_hour + 1);
}

/* The rows are the count, so this limit holds for all nodes together. */
static int address_check(struct cell_call *call, const struct link_row *link)
{
	struct cell_cursor rows = links_scan(call, link->email);
	const struct link_row *row;
	cell_time first_end = INT64_MAX;
	unsigned n = 0;
	int err;

	while ((row = cell_cursor_next(&rows))) {
		const cell_time end =
			MIN(row->expires, row->created + HOUR_S * CELL_TIME_SECOND);

		if (row->purpose == link->purpose && end > link->created) {
			first_end = MIN(first_end, end);
			n++;
		}
	}
	err = cell_cursor_end(&rows);
	if (err || n < ADDRESS_LINKS_MAX)
		return err;
	return limit_refuse(
		call, "this address has several links that still work, maybe among its spam",
		(unsigned)((first_end - link->created) / CELL_TIME_SECOND) + 1);
}

/* ---- the link ---- */

struct new_link {
	const struct visit *visit;
	struct secret secret;
	struct link_row row;
	const char *about; /* the subject of the mail, or "" */
	bool is_charged;   /* by an earlier run of the transaction */
};

/* While sealing is on, give LINK the account whose key seals it and its mail. */
static int account_find(struct cell_call *call, struct new_link *link)
{
	enum sealing sealing;
	const char *new_name;
	int err = sealing_get(call, &sealing);

	link->about = "";
	if (err || sealing == SEALING_OFF)
		return err;
	if (link->row.purpose == PURPOSE_EMAIL)
		return account_about(call, link->row.user, &link->about);
	new_name = name_draw(call);
	if (!new_name)
		return out_of_memory(call);
	return email_reserve(call, link->row.email, new_name, &link->row.user)
		       ?: account_about(call, link->row.user, &link->about);
}

static int link_insert(struct cell_call *call, void *userdata)
{
	struct new_link *link = userdata;
	const struct visit *visit = link->visit;
	int err = address_check(call, &link->row);

	if (err)
		return err;
	if (!link->is_charged)
		err = node_charge(visit->auth->signup, call, visit->settings.mails_per_hour);
	link->is_charged = !err;
	if (err)
		return err;
	return account_find(call, link) ?: link_put(call, link->row);
}

static int template_mail(const struct visit *visit, struct cell_call *call,
			 enum template_id id, const char *const values[VALUES],
			 const char *address, const char *about)
{
	const struct mail_address to = { .address = address };
	const struct mail_header no_auto_reply = { .name = "Auto-Submitted",
						   .value = "auto-generated" };
	struct mail_message message = { .about = about,
					.n_to = 1,
					.to = &to,
					.n_headers = 1,
					.headers = &no_auto_reply };
	struct mail_receipt receipt;

	if (!template_fill_mail(cell_arena(call), template_text(&visit->settings, id), values,
				&message.subject, &message.text))
		return out_of_memory(call);
	return mail_send(cell_within_ms(call, TIMEOUT_MS), &message, &receipt);
}

static int link_mail(const struct visit *visit, struct cell_call *call,
		     const struct link_row *link, const char *token, const char *about)
{
	static const enum template_id mails[] = {
		[PURPOSE_SIGNUP] = TEMPLATE_SIGNUP_MAIL,
		[PURPOSE_RESET] = TEMPLATE_RESET_MAIL,
		[PURPOSE_LOGIN] = TEMPLATE_LINK_MAIL,
		[PURPOSE_EMAIL] = TEMPLATE_EMAIL_MAIL,
	};
	const struct signup_row *settings = &visit->settings;
	struct cell_arena *arena = cell_arena(call);
	const char *const values[VALUES] = {
		[VALUE_HOST] = visit->host,
		[VALUE_EMAIL] = link->email,
		[VALUE_LINK] = cell_arena_printf(arena, "%s%s?token=%s", settings->url,
						 settings->link_path, token),
		[VALUE_MINUTES] = cell_arena_printf(arena, "%" PRIu64,
						    visit->auth->conf.reset_life_ms / 60000),
	};

	if (!values[VALUE_LINK] || !values[VALUE_MINUTES])
		return out_of_memory(call);
	return template_mail(visit, call, mails[link->purpose], values, link->email, about);
}

/* This runs apart from the request, so a client that leaves is no failure of the cell mail.
 */
static int link_deliver(struct cell_call *call, void *userdata)
{
	const struct new_link *link = userdata;
	struct signup *signup = link->visit->auth->signup;
	int err = link_mail(link->visit, call, &link->row, link->secret.text, link->about);

	if (!err) {
		signup->trouble.code = 0;
		return 0;
	}
	trouble_set(signup, cell_error(call)->text);
	/* A link that nobody has must not count against the address. */
	(void)cell_table_delete(cell_within_ms(call, TIMEOUT_MS), &link_table, &link->row);
	return err;
}

static int link_issue(const struct visit *visit, struct cell_call *call, struct link_row row)
{
	struct new_link link = { .visit = visit,
				 .row = row,
				 .secret = secret_draw(SECRET_LINK, NULL) };
	const struct auth *auth = visit->auth;
	const uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + SEALED_MIN_MS;
	uint64_t now_ms;
	int err;

	link.row.id = link.secret.id;
	link.row.created = cell_time_now();
	link.row.expires = link.row.created + (cell_time)auth->conf.reset_life_ms * 1000;
	memcpy(link.row.hash, link.secret.hash, sizeof link.row.hash);
	err = cell_atomically(call, link_insert, &link);
	if (!err && cell_call_apart(call, link_deliver, &link) < 0)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_UNAVAILABLE, "%s",
				      auth->signup->trouble.text);
	now_ms = clock_ms(CLOCK_MONOTONIC);
	if (!err && *link.about && now_ms < end_ms)
		return cell_sleep_ms(call, end_ms - now_ms);
	return err;
}

int next_check(struct cell_call *call, const char *next)
{
	if (!*next || is_local_path(next))
		return 0;
	return cell_refuse(call, CELL_INVALID_ARGUMENT,
			   "next must be a path of this site, of up to %d bytes",
			   LOCAL_PATH_MAX_BYTES);
}

int link_send_to(const struct visit *visit, struct cell_call *call, struct link_row link,
		 const char *text, const char *client)
{
	char email[PROFILE_EMAIL_MAX + 1];

	if (!email_fold(email, text))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"the email address must look like ada@example.org, in ASCII");
	link.email = email;
	return client_charge(visit->auth, call, client) ?: link_issue(visit, call, link);
}

int link_send(const struct visit *visit, struct cell_call *call, enum purpose purpose,
	      const struct signup_link_request *in)
{
	const struct link_row link = { .purpose = purpose,
				       .next = *in->next ? in->next : "/" };
	int err = next_check(call, in->next);

	if (!err && purpose == PURPOSE_SIGNUP)
		err = signup_must_be_open(visit, call);
	return err ?: link_send_to(visit, call, link, in->email, in->client);
}

/* ---- notices ---- */

struct notice {
	struct auth *auth;
	enum template_id id;
	const char *user;
	const char *to; /* NULL: the present address */
};

static int notice_mail(struct cell_call *call, const struct notice *notice)
{
	const char *values[VALUES] = { 0 };
	struct profile_row profile;
	struct visit visit;
	const char *about;
	int err = visit_read(&visit, notice->auth, call)
			  ?: profile_get(call, notice->user, &profile);

	/* Sign-up is off, or the account has gone. */
	if (err == CELL_NOT_FOUND)
		return 0;
	if (err || !*(notice->to ?: profile.email))
		return err;
	values[VALUE_HOST] = visit.host;
	values[VALUE_EMAIL] = profile.email;
	return account_about(call, notice->user, &about)
		       ?: template_mail(&visit, call, notice->id, values,
					notice->to ?: profile.email, about);
}

/* This runs apart from the request, so a client that leaves cannot stop it. */
static int notice_deliver(struct cell_call *call, void *userdata)
{
	const struct notice *notice = userdata;

	if (notice_mail(call, notice) < 0) {
		trouble_set(notice->auth->signup, cell_error(call)->text);
		change_log("notice_lost", notice->user, (struct grants){ 0 });
	}
	return 0;
}

void notice_send(struct auth *auth, struct cell_call *call, enum template_id id,
		 const char *user, const char *to)
{
	struct notice notice = { .auth = auth, .id = id, .user = user, .to = to };

	(void)cell_call_apart(call, notice_deliver, &notice);
}

void signup_notify_factor(struct auth *auth, struct cell_call *call, const char *user,
			  bool has_factor)
{
	notice_send(auth, call,
		    has_factor ? TEMPLATE_FACTOR_ADDED_NOTICE
			       : TEMPLATE_FACTOR_REMOVED_NOTICE,
		    user, NULL);
}
