/* The service Signup of proto/signup.proto. Each request reads its row of settings. */
#include "inside.h"

#include "url.h"

#include "mail.cell.h"

#include <cell/internal/text.h>

#define MAILS_PER_HOUR_MAX 1000000

static int settings_get(struct cell_call *call, struct signup_row *ret_settings)
{
	struct signup_row settings = { .name = "signup",
				       .state = SIGNUP_STATE_OFF,
				       .url = "",
				       .link_path = "/auth/pages/confirm",
				       .mails_per_hour = 1000 };
	int err = cell_table_get(call, &signup_table, 0, &settings, &settings);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_settings = settings;
	return 0;
}

int visit_begin(struct visit *ret_visit, struct auth *auth, struct cell_call *call)
{
	return caller_must_be_door(auth, call) ?: visit_read(ret_visit, auth, call);
}

int visit_read(struct visit *ret_visit, struct auth *auth, struct cell_call *call)
{
	struct visit visit = { .auth = auth };
	int err = settings_get(call, &visit.settings);

	if (err)
		return store_blame(auth, err);
	visit.host = url_host(visit.settings.url);
	if (visit.settings.state == SIGNUP_STATE_OFF || !visit.host)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "sign-up is off; `cell auth signup on` turns it on");
	*ret_visit = visit;
	return 0;
}

int signup_must_be_open(const struct visit *visit, struct cell_call *call)
{
	if (visit->settings.state == SIGNUP_STATE_ON)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED, "this site takes no new accounts");
}

/* This setting has a row of its own, so that the table keeps its released columns. */
static const struct signup_row removal_default = {
	.name = "removal", .state = SIGNUP_STATE_OFF, .url = "", .link_path = ""
};

static int removal_get(struct cell_call *call, enum signup_state *ret_state)
{
	struct signup_row row = removal_default;
	int err = cell_table_get(call, &signup_table, 0, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_state = row.state;
	return 0;
}

static int removal_set(struct cell_call *call, enum signup_state state)
{
	struct signup_row row = removal_default;

	row.state = state;
	return cell_table_put(call, &signup_table, &row);
}

int signup_must_allow_removal(struct cell_call *call)
{
	enum signup_state state;
	int err = removal_get(call, &state);

	if (err || state == SIGNUP_STATE_ON)
		return err;
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"users cannot remove their accounts; `cell auth signup --removal on` lets them");
}

static int get_settings(struct cell_call *call, void *self, struct signup_settings *out)
{
	struct signup_row settings;
	int err = caller_must_be_owner(self, call) ?: settings_get(call, &settings);

	if (err)
		return err;
	*out = (struct signup_settings){ .state = settings.state,
					 .url = settings.url,
					 .link_path = settings.link_path,
					 .mails_per_hour = settings.mails_per_hour,
					 .shared = store_is_shared() };
	return removal_get(call, &out->removal);
}

/* A cell mail that works refuses an empty message as invalid. */
static int mail_probe(struct cell_call *call)
{
	struct mail_receipt receipt;

	if (mail_send(call, &(struct mail_message){ 0 }, &receipt) == CELL_INVALID_ARGUMENT)
		return 0;
	return cell_wrap(cell_error_slot(call), CELL_FAILED_PRECONDITION,
			 "sign-up needs the cell mail, of the package cell-mail");
}

static int change_check(struct cell_call *call, const struct signup_settings *change)
{
	if ((unsigned)change->state > SIGNUP_STATE_CLOSED)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the state is unknown");
	if (change->removal && change->removal != SIGNUP_STATE_ON &&
	    change->removal != SIGNUP_STATE_OFF)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "removal is on or off");
	if (*change->url && !url_host(change->url))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"'%.100s' is not a URL such as https://shop.example.org; it may have a port, but no path",
			change->url);
	if (*change->link_path && !is_link_path(change->link_path))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.100s' is not a path such as /welcome, without a query",
				   change->link_path);
	if (change->mails_per_hour > MAILS_PER_HOUR_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a node sends at most %d mails an hour",
				   MAILS_PER_HOUR_MAX);
	if (change->state && change->state != SIGNUP_STATE_OFF)
		return mail_probe(call);
	return 0;
}

static int change_apply(struct cell_call *call, void *userdata)
{
	const struct signup_settings *change = userdata;
	struct signup_row settings;
	int err = settings_get(call, &settings);

	if (err)
		return err;
	if (change->state)
		settings.state = change->state;
	if (*change->url)
		settings.url = change->url;
	if (*change->link_path)
		settings.link_path = change->link_path;
	if (change->mails_per_hour)
		settings.mails_per_hour = (uint32_t)change->mails_per_hour;
	if (settings.state != SIGNUP_STATE_OFF && !*settings.url)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "sign-up needs a url");
	if (change->removal)
		err = removal_set(call, change->removal);
	return err ?: cell_table_put(call, &signup_table, &settings);
}

static int set_settings(struct cell_call *call, void *self, const struct signup_settings *in,
			struct signup_settings *out)
{
	static const char *const states[] = { [SIGNUP_STATE_OFF] = "off",
					      [SIGNUP_STATE_ON] = "on",
					      [SIGNUP_STATE_CLOSED] = "closed" };
	struct auth *auth = self;
	struct signup_settings change = *in;
	int err = caller_must_be_owner(auth, call);

	if (err)
		return err;
	if (len_before(in->url, "/"))
		change.url =
			cell_arena_strndup(cell_arena(call), in->url, strlen(in->url) - 1);
	if (!change.url)
		return out_of_memory(call);
	err = change_check(call, &change) ?: cell_atomically(call, change_apply, &change);
	if (err)
		return err;
	auth->signup->trouble.code = 0;
	cell_log(CELL_LOG_INFO, "signup", "signup_set", "state=%s url=%s",
		 states[change.state] ?: "", change.url);
	return get_settings(call, auth, out);
}

/* ---- templates ---- */

static const char *replacement_of(const struct signup_row *settings, enum template_id id)
{
	return id < settings->n_templates ? settings->templates[id] : "";
}

const char *template_text(const struct signup_row *settings, enum template_id id)
{
	const char *text = replacement_of(settings, id);

	return *text ? text : templates[id].text;
}

static int name_refuse(struct cell_call *call, const char *name)
{
	return cell_refuse(call, CELL_NOT_FOUND,
			   "there is no template '%s'; `cell auth templates` lists them",
			   name);
}

static int list_templates(struct cell_call *call, void *self,
			  const struct signup_template *in, struct signup_templates *out)
{
	struct signup_row settings;
	int err = caller_must_be_owner(self, call) ?: settings_get(call, &settings);

	for (enum template_id id = 0; !err && id < TEMPLATES; id++) {
		const struct signup_template shown = { .name = templates[id].name,
						       .text = template_text(&settings, id),
						       .replaced = *replacement_of(&settings,
										   id) };

		if (!*in->name || strcmp(in->name, shown.name) == 0)
			err = cell_append(call, out->n_templates, out->templates, shown);
	}
	if (!err && !out->n_templates)
		return name_refuse(call, in->name);
	return err;
}

static int template_store(struct cell_call *call, void *userdata)
{
	const struct signup_template *in = userdata;
	const enum template_id changed = template_find(in->name);
	const char *texts[TEMPLATES];
	struct signup_row settings;
	int err = settings_get(call, &settings);

	if (err)
		return err;
	for (enum template_id id = 0; id < TEMPLATES; id++)
		texts[id] = id == changed ? in->text : replacement_of(&settings, id);
	settings.n_templates = TEMPLATES;
	settings.templates = texts;
	return cell_table_put(call, &signup_table, &settings);
}

static int set_template(struct cell_call *call, void *self, const struct signup_template *in)
{
	const enum template_id id = template_find(in->name);
	int err = caller_must_be_owner(self, call);

	if (err)
		return err;
	if (id == TEMPLATES)
		return name_refuse(call, in->name);
	if (*in->text)
		err = template_check(id, in->text, cell_error_slot(call));
	if (err)
		return err;
	return cell_atomically(call, template_store, (void *)in);
}

const struct signup_handlers settings_handlers = {
	.get_settings = get_settings,
	.set_settings = set_settings,
	.list_templates = list_templates,
	.set_template = set_template,
};
