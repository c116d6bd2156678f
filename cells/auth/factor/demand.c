/* What the node's owner decides: whether users may add factors, and which roles demand one.
 */
#include "factor.h"

#include "../retry.h"
#include "../signup/signup.h"

#include "http_roles.cell.h"
#include "signer.cell.h"

#include <cell/internal/deployed_mark.h>
#include <cell/internal/text.h>
#include <errno.h>

#define FEATURE  "second factors"
#define WATCH_MS 5000

/* The row's `state` is 1 if factors are enabled. Its `templates` are the demanding roles. */
static int settings_get(struct cell_call *call, struct signup_row *ret_row)
{
	struct signup_row row = { .name = "factor", .url = "", .link_path = "" };
	int err = cell_table_get(call, &signup_table, 0, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_row = row;
	return 0;
}

static struct grants demands_of(const struct signup_row *row)
{
	return (struct grants){ row->n_templates, row->templates };
}

int factors_are_enabled(struct cell_call *call, bool *ret_is_enabled)
{
	struct signup_row row;
	int err = settings_get(call, &row);

	if (!err)
		*ret_is_enabled = row.state;
	return err;
}

/* ---- grants ---- */

static int demands_apply(struct cell_call *call, struct grants *grants,
			 struct withheld *withheld)
{
	const size_t before = grants->n;

	if (!grants_filter(grants, withheld->demands, withheld->n_demands, false,
			   cell_arena(call)))
		return out_of_memory(call);
	withheld->needs_factor |= grants->n < before;
	return 0;
}

int grants_withhold(struct cell_call *call, struct grants *grants, struct withheld *withheld)
{
	struct signup_row row;
	int err;

	if (!grants->n)
		return 0;
	err = settings_get(call, &row);
	if (err)
		return err;
	withheld->n_demands = row.n_templates;
	withheld->demands = row.templates;
	return demands_apply(call, grants, withheld);
}

int grants_in_force(struct cell_call *call, struct grants *grants, bool has_factor,
		    struct withheld *withheld)
{
	int err;

	if (has_factor || !grants->n)
		return grants_expand(call, grants);
	/* A withheld role gives no permissions. And another role may list it. */
	err = grants_withhold(call, grants, withheld);
	if (err)
		return err;
	err = grants_expand(call, grants);
	if (err)
		return err;
	return demands_apply(call, grants, withheld);
}

int program_roles_check(struct cell_call *call, struct identity *who)
{
	struct withheld *withheld = &who->withheld;
	struct http_role_list list;
	int err;

	if (withheld->needs_factor || !withheld->n_demands)
		return 0;
	err = http_roles_list(cell_to(call, "http", 0), &list);
	/* During an upgrade, the door may be the older one. */
	if (err)
		return err == CELL_UNIMPLEMENTED ? 0 : err;
	for (size_t i = 0; i < list.n_roles; i++) {
		const struct auth_role *role = &list.roles[i];

		if (!strings_have(who->grants, who->n_grants, role->name))
			continue;
		for (size_t k = 0; k < role->n_may; k++)
			if (strings_have(withheld->demands, withheld->n_demands,
					 role->may[k]))
				withheld->needs_factor = true;
	}
	return 0;
}

/* ---- nodes of an earlier release ---- */

static int nodes_check(const struct auth *auth, struct cell_call *call)
{
	return nodes_must_know(auth, call, FEATURE, signer_peers_check_factors);
}

/* The code of *RET_TROUBLE stays 0 unless a node falls short of the settings in ROW. */
static int older_find(const struct auth *auth, struct cell_call *call,
		      const struct signup_row *row, struct cell_error *ret_trouble)
{
	const char *harm = "ignores the demands for a factor, and refuses users who have one";
	const char *older = NULL;
	int err = nodes_find_older(auth, call, FEATURE, signer_peers_check_factors, &older);

	/* Only the programs know which names their roles give. So each demand counts. */
	if (!err && !older && row->n_templates) {
		harm = "lets a program's role give a permission that demands a factor";
		err = nodes_find_older(auth, call, "such demands",
				       signer_peers_check_withheld, &older);
	}
	if (!err && older)
		(void)cell_fail(ret_trouble, CELL_FAILED_PRECONDITION, "a node %s: %s", harm,
				older);
	return err;
}

/* Only an auth that runs can tell of an older node. */
static int start_with_node(struct cell_call *call)
{
	if (!store_is_shared() || deployed_mark_exists())
		return 0;
	return deployed_mark_put(cell_error_slot(call));
}

/* Such a node may join at any time. So this is repeated while a role demands a factor. */
static int nodes_watch(struct auth *auth, struct cell_call *call)
{
	struct cell_error trouble = { 0 };
	struct signup_row row;
	int err = settings_get(call, &row);

	if (!err && row.state)
		err = older_find(auth, call, &row, &trouble);
	if (err)
		return err;
	auth->demand_trouble = trouble;
	if (!row.n_templates)
		return trouble.code;
	return start_with_node(call) ?: -EAGAIN;
}

void demands_watch(struct auth *auth)
{
	static struct retry watching = { .attempt = nodes_watch,
					 .min_ms = WATCH_MS,
					 .max_ms = WATCH_MS };

	if (store_is_shared())
		retry_start(&watching, auth);
}

const char *demands_trouble(const struct auth *auth)
{
	return auth->demand_trouble.code ? auth->demand_trouble.text : NULL;
}

/* ---- the handlers ---- */

int on_get_factor_settings(struct cell_call *call, void *self, const struct auth_done *,
			   struct auth_factor_settings *out)
{
	struct signup_row row;
	int err = caller_must_be_owner(self, call) ?: settings_get(call, &row);

	if (err)
		return err;
	*out = (struct auth_factor_settings){ .enabled = row.state,
					      .n_demanded_by = row.n_templates,
					      .demanded_by = row.templates };
	return 0;
}

static int settings_change(struct cell_call *call, void *userdata)
{
	const struct auth_factor_change *in = userdata;
	struct signup_row row;
	struct grants roles;
	int err = settings_get(call, &row);

	if (err)
		return err;
	roles = demands_of(&row);
	for (size_t i = 0; i < in->n_waive; i++)
		if (!strings_have(roles.items, roles.n, in->waive[i]))
			return cell_refuse(
				call, CELL_NOT_FOUND,
				"'%s' demands no factor; `cell auth factor` lists the roles that do",
				in->waive[i]);
	if (!grants_add(&roles, in->demand, in->n_demand, cell_arena(call)) ||
	    !grants_filter(&roles, in->waive, in->n_waive, false, cell_arena(call)))
		return out_of_memory(call);
	if (in->has_enabled)
		row.state = in->enabled;
	if (!row.state && in->n_demand)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"nobody can add a second factor; run `cell auth factor on` first");
	if (!row.state && roles.n)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"a role demands a second factor; run `cell auth waive %s` first",
			roles.items[0]);
	row.n_templates = roles.n;
	row.templates = roles.items;
	return grants_check(roles.items, roles.n, cell_error_slot(call))
		       ?: cell_table_put(call, &signup_table, &row);
}

int on_change_factor_settings(struct cell_call *call, void *self,
			      const struct auth_factor_change *in,
			      struct auth_factor_settings *out)
{
	int err = caller_must_be_owner(self, call);

	if (!err && (in->enabled || in->n_demand))
		err = nodes_check(self, call);
	if (!err && in->n_demand)
		err = start_with_node(call);
	if (err)
		return err;
	err = cell_atomically(call, settings_change, (void *)in);
	if (in->n_demand || in->n_waive)
		err = tickets_end(self, call, err, "", "");
	if (err)
		return err;
	demands_watch(self);
	err = on_get_factor_settings(call, self, NULL, out);
	if (!err)
		change_log("factors_set", out->enabled ? "on" : "off",
			   (struct grants){ out->n_demanded_by, out->demanded_by });
	return err;
}

int on_reset_factor(struct cell_call *call, void *self, const struct auth_name *in,
		    struct auth_outcome *out)
{
	struct account_change change = { .removes_factor = true };
	struct user_row user;
	int err = caller_must_be_owner(self, call) ?: user_find(call, in->name, &user);

	if (err)
		return err;
	change.name = user.name;
	err = account_change(self, call, &change);
	*out = change.outcome;
	if (!err && user.has_factor)
		signup_notify_factor(self, call, user.name, false);
	return err;
}
