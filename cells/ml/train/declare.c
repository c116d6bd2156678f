/* Trainings come from builds, starts and releases. They go with the data of their program. */
#include "macros.h"
#include "source.h"
#include "trainer.h"

#include <cell/internal/erase.h>
#include <cell/internal/release.h>

struct declaring {
	const struct ml_declaration *declaration;
	bool is_released;
	bool yields_to_release;
};

static int declaration_take(struct cell_call *, struct ml_training *training, void *userdata)
{
	const struct declaring *it = userdata;

	if (training->is_released && it->yields_to_release)
		return 0;
	training->is_released = it->is_released;
	training_declare(training, it->declaration);
	return 0;
}

static int declare(struct cell_call *call, const char *name, struct declaring it,
		   struct ml_training *ret_training)
{
	return store_create(call, name, it.declaration)
		       ?: store_change(call, name, declaration_take, &it, ret_training);
}

/* ---- builds and starts ---- */

int declare_started(struct cell_call *call, const char *name,
		    const struct ml_declaration *declaration,
		    struct ml_training *ret_training)
{
	const struct declaring it = {
		.declaration = declaration,
		.yields_to_release = release_is_in_force(call, declaration->store),
	};

	return declare(call, name, it, ret_training);
}

static int provision(struct trainer *trainer, struct cell_call *call, struct cell_bytes body)
{
	struct ml_declaration declaration;
	const struct declaring built = { .declaration = &declaration,
					 .yields_to_release = true };
	struct ml_training training;
	const char *name = NULL;
	int err = declaration_parse(cell_arena(call), body, &declaration, &name,
				    cell_error_slot(call));

	if (err)
		return err;
	/* Its release has done all, so it starts also without a majority. */
	if (release_is_in_force(call, declaration.store))
		return 0;
	/* A build starts no run. */
	if (facts_caller_is(call, "macro"))
		return declare(call, name, built, NULL);
	err = source_check_caller(call, &declaration, SOURCE_OWN);
	/* A program may only read the table. */
	if (err == CELL_PERMISSION_DENIED || err == CELL_NOT_FOUND)
		return 0;
	if (err)
		return err;
	return declare_started(call, name, &declaration, &training)
		       ?: schedule_next(trainer, call, &training);
}

int train_provision(struct cell_macro_work *work, const struct macro_declared *declared,
		    bool only_check)
{
	const struct cell_bytes body = { .at = declared->body, .len = declared->n_body };
	struct cell_call *call = cell_macro_call(work);
	int err;

	if (only_check || !starts_with(declared->name, TRAINING_TITLE))
		return 0;
	err = provision(cell_macro_self(work), call, body);
	if (err)
		return cell_provision_refuse(work, declared, err, "%s",
					     cell_error(call)->text);
	return 0;
}

/* ---- releases ---- */

/* The name of the training that ITEM declares; or NULL. */
static const char *name_of(const struct ops_declaration *item)
{
	return strcmp(item->cell, "ml") == 0 ? text_after(item->name, TRAINING_TITLE) : NULL;
}

/* The newest version wins. */
static const struct ops_declaration *item_find(const struct ops_release *release,
					       const char *name)
{
	for (size_t i = 0; i < release->n_versions; i++)
		for (size_t k = 0; k < release->versions[i].n_items; k++)
			if (strcmp(name_of(&release->versions[i].items[k]) ?: "", name) == 0)
				return &release->versions[i].items[k];
	return NULL;
}

static int item_match(struct trainer *trainer, struct cell_call *call,
		      const struct ops_release *release, const struct ops_declaration *item)
{
	const struct cell_bytes body = { .at = item->body, .len = item->n_body };
	struct ml_declaration declaration;
	const struct declaring it = { .declaration = &declaration, .is_released = true };
	const char *name = name_of(item);
	struct ml_training training;
	int err;

	if (!name || item != item_find(release, name) || release->only_updates)
		return 0;
	err = declaration_parse(cell_arena(call), body, &declaration, &name,
				cell_error_slot(call));
	if (err || strcmp(declaration.store, release->program) != 0)
		return err;
	return declare(call, name, it, &training) ?: schedule_next(trainer, call, &training);
}

/* The models stay, for a rollback. */
static int withdraw(struct cell_call *, struct ml_training *training, void *userdata)
{
	const struct ops_release *release = userdata;

	if (release->n_versions || release_withdraws(release, training->is_released))
		training->is_withdrawn = true;
	training->is_released = release->n_versions > 0;
	return 0;
}

static int others_withdraw(struct cell_call *call, const struct ops_release *release)
{
	const struct ml_training *all = NULL;
	size_t n = 0;
	int err = store_list(call, &all, &n);

	for (size_t i = 0; !err && i < n; i++)
		if (strcmp(all[i].declaration->store, release->program) == 0 &&
		    !item_find(release, all[i].name))
			err = store_change(call, all[i].name, withdraw, (void *)release,
					   NULL);
	return err;
}

static int match(struct cell_call *call, void *self, const struct ops_release *in)
{
	struct trainer *trainer = self;
	int err = release_check(call, trainer->node, in);

	for (size_t i = 0; i < in->n_versions; i++)
		for (size_t k = 0; !err && k < in->versions[i].n_items; k++)
			err = item_match(trainer, call, in, &in->versions[i].items[k]);
	if (err || !trainer->is_active || in->is_behind)
		return err;
	return others_withdraw(call, in);
}

/* ---- removed programs ---- */

static int training_erase(struct cell_call *call, const char *name, bool only_lists,
			  struct ops_erased *out)
{
	const int err = only_lists ? 0 : store_delete(call, name);

	/* Another node may have been faster. */
	if (err && err != CELL_NOT_FOUND)
		return err;
	return erased_add(call, out,
			  cell_arena_printf(cell_arena(call), "models of %s", name), NULL);
}

static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct trainer *trainer = self;
	const struct ml_training *all = NULL;
	size_t n = 0;
	int err = erasure_check(call);

	if (err || !trainer->is_active)
		return err;
	if (store_list(call, &all, &n) < 0)
		return erased_add(call, out, "what ml has", "its table cannot be read");
	for (size_t i = 0; !err && i < n; i++)
		if (erasure_has(in, all[i].declaration->store))
			err = training_erase(call, all[i].name, in->only_lists, out);
	served_expire(trainer);
	return err;
}

int declare_serve(struct trainer *trainer, struct cell_call *call)
{
	static const struct ops_releases_handlers releases = { .match = match };
	static const struct ops_eraser_handlers eraser = { .erase = erase };

	return cell_serve(call, &ops_releases_service, &releases, trainer)
		       ?: cell_serve(call, &ops_eraser_service, &eraser, trainer);
}
