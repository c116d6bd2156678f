/* What the node's owner decides: whether users may add factors, and which roles demand one.
 */
#include "factor.h"

#include "../signup/signup.h"

#include "signer.cell.h"

#include <cell/extend.h>
#include <cell/internal/text.h>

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

static int demands_apply(struct cell_call *call, struct grants demands, struct grants *grants,
			 bool *needs_factor)
{
	const size_t before = grants->n;

	if (!grants_filter(grants, demands.items, demands.n, false, cell_arena(call)))
		return out_of_memory(call);
	*needs_factor |= grants->n < before;
	return 0;
}

int grants_withhold(struct cell_call *call, struct grants *grants, bool *needs_factor)
{
	struct signup_row row;

	if (!grants->n)
		return 0;
	return settings_get(call, &row)
		       ?: demands_apply(call, demands_of(&row), grants, needs_factor);
}

int grants_in_force(struct cell_call *call, struct grants *grants, bool has_factor,
		    bool *needs_factor)
{
	struct signup_row row;
	int err;

	if (has_factor || !grants->n)
		return grants_expand(call, grants);
	/* A withheld role gives no permissions. And another role may list it. */
	err = settings_get(call, &row)
		      ?: demands_apply(call, demands_of(&row), grants, needs_factor);
	if (err)
		return err;
	return grants_expand(call, grants)
		       ?: demands_apply(call, demands_of(&row), grants, needs_factor);
}

/* ---- nodes of an earlier release ---- */

static int nodes_check(const struct auth *auth, struct cell_call *call)
{
	return nodes_must_know(auth, call, "second factors", signer_peers_check_factors);
}

/* Such a node may have joined, or been downgraded, since `cell auth factor on`. */
static void nodes_task(struct cell_call *call, void *userdata)
{
	struct auth *auth = userdata;
	struct signup_row row;

	cell_idle_begin(call);
	if (settings_get(call, &row) == 0 && row.state &&
	    nodes_check(auth, call) == CELL_FAILED_PRECONDITION)
		(void)cell_fail(
			&auth->demand_trouble, CELL_FAILED_PRECONDITION,
			"a node ignores the demands for a factor, and refuses users who have one: %s",
			cell_error(call)->text);
	else
		auth->demand_trouble.code = 0;
	cell_idle_end(call);
	auth->is_asking_nodes = false;
}

const char *demands_trouble(struct auth *auth)
{
	if (!auth->is_asking_nodes && store_is_shared())
		auth->is_asking_nodes = cell_spawn_task(auth->root, nodes_task, auth) == 0;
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
	if (err)
		return err;
	err = cell_atomically(call, settings_change, (void *)in);
	if (in->n_demand || in->n_waive)
		err = tickets_end(self, call, err, "", "");
	if (err)
		return err;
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
