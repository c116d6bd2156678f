#include "expand_internal.h"

#include "session.h"
#include "header_mutex.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- preparing the requests ---- */

static void collect_emits(struct work *w)
{
	for (size_t i = 0; i < w->unit->scan.n_attributes; i++) {
		const struct attribute *a = &w->unit->scan.attributes[i];

		if (!request_is_emit(a->ns, a->name) || request_is_off(w->project, a->ns))
			continue;
		if (a->n_values != 1 || a->values[0].kind != MACRO_VALUE_KIND_IDENTIFIER ||
		    *a->values[0].name) {
			diag_say(w->diag, SEVERITY_ERROR, &a->name_at, a->ns,
				 "cell::emit: expects a header's name, with '_' for each "
				 "character that is not a letter or digit");
			diag_say(w->diag, SEVERITY_NOTE, NULL, a->ns,
				 "write [[cell::emit(users_h)]]; for users.h");
			w->err = -EINVAL;
		} else if (!a->is_in_header) {
			*must_add(w->arena, w->emitted, w->n_emitted) = a->values[0].text;
		}
	}
}

/* Whether any attribute needs a cell. */
static bool is_anything_asked(const struct work *w)
{
	for (size_t i = 0; i < w->unit->scan.n_attributes; i++) {
		const struct attribute *a = &w->unit->scan.attributes[i];

		if (request_is_guard(a->ns) ||
		    (!request_is_attribute_off(w->project, a->ns, a->name) &&
		     !request_is_emit(a->ns, a->name)))
			return true;
	}
	return false;
}

static const char *file_of(const struct work *w, const struct declaration *d)
{
	return request_path(d->at.file ? d->at.file : w->main_marker, w->cwd,
			    w->project->root, w->arena);
}

/* Select this unit's lock lines: a large project has thousands of others. */
static struct lock_about about_unit(const struct work *w)
{
	size_t n = w->unit->n_declarations, n_names = n;
	const char **files = must_new(w->arena, const char *, n + 1);
	const char **names = must_new(w->arena, const char *, 2 * n);

	for (size_t i = 0; i < n; i++) {
		const char *former = request_former(&w->unit->declarations[i], w->arena);

		if (former)
			names[n_names++] = former;
		files[i] = file_of(w, &w->unit->declarations[i]);
		names[i] = names_plain(&w->unit->declarations[i], w->arena);
	}
	files[n] = w->main_file;
	return lock_about(files, n + 1, names, n_names, w->arena);
}

static void prepare(struct work *w)
{
	const bool has_pii = queries_see_pii(w);

	for (size_t i = 0; i < w->unit->n_declarations; i++) {
		const struct declaration *d = &w->unit->declarations[i];
		const char *file = file_of(w, d);
		const char *name = names_declaration(w, d, file);
		struct item *item = must_add(w->arena, w->items, w->n_items);
		bool any = false;

		item->is_beside_pii = has_pii;
		item->prepared.file = file;
		item->prepared.name = name;
		if (request_prepare(&item->prepared, &any, d, file, name, &w->providers,
				    w->project, w->arena, w->diag) < 0)
			w->err = -EINVAL;
		if (!any)
			w->n_items--;
		else if (strcmp(file, w->main_file) == 0)
			*must_add(w->arena, w->main_names, w->n_main_names) = name;
	}
}

/* ---- looking ---- */

static void fail(struct work *w, const struct cell_error *err)
{
	diag_say(w->diag, SEVERITY_ERROR, NULL, NULL, "%s", err->text);
	w->err = -EINVAL;
}

/* Look up each declaration in .cell. */
static void look(struct work *w)
{
	struct cell_error err;

	w->providers = (struct providers){ 0 };
	w->n_items = w->n_main_names = 0;
	w->items = NULL;
	w->main_names = NULL;
	if (providers_load(&w->providers, w->project, &w->about, w->session, &w->unit->scan,
			   w->arena, w->diag) < 0) {
		w->err = -EINVAL;
		return;
	}
	/* Writers add to the pack before the locks, so it is read after them. */
	if (folder_read(&w->pack, w->project, w->arena, &err) < 0) {
		fail(w, &err);
		return;
	}
	w->context.check = providers_signatures(&w->providers, w->arena);
	prepare(w);
	for (int is_query = 0; is_query < 2; is_query++)
		for (size_t i = 0; i < w->n_items && w->err == 0; i++)
			if (queries_has(&w->items[i]) == is_query)
				lookup_item(w, &w->items[i]);
}

/* Another cellc may be expanding the same header. Wait for it, then look again. */
static void look_under_mutex(struct work *w, struct header_mutex *mutex)
{
	const char **paths = NULL;
	size_t n = 0;

	look(w);
	for (size_t i = 0; i < w->n_items && w->err == 0; i++) {
		const struct item *item = &w->items[i];

		if (!item->is_there && !lookup_unreachable(item) &&
		    *item->prepared.file != '<' &&
		    strcmp(item->prepared.file, w->main_file) != 0)
			*must_add(w->arena, paths, n) =
				must_printf(w->arena, "%s/%s", w->project->root,
					    item->prepared.file);
	}
	if (n == 0)
		return;
	header_mutex_lock(mutex, paths, n, w->arena);
	look(w);
}

/* ---- expanding ---- */

static struct cell_manifest *read_manifest(struct work *w)
{
	struct cell_manifest *manifest = NULL;
	struct cell_error err;

	if (!w->project->manifest)
		return NULL;
	if (cell_manifest_read(&manifest, w->project->manifest, &err) < 0)
		fail(w, &err);
	return manifest;
}

static void make(struct work *w, struct expansion *e, struct header_mutex *mutex)
{
	struct assembly assembly;

	look_under_mutex(w, mutex);
	if (w->err == 0)
		ask_missing(w);
	if (w->err == 0)
		outcome_check(w);
	if (w->err < 0)
		return;
	outcome_assemble(w, &assembly);
	outcome_collect(w, e);
	tables_check_references(w, e);
	nested_check_attributes(w);
	gossip_check_writers(w);
	stored_collect(w, e);
	caution_homes(w);
	caution_public(w);
	engines_check_transactions(w);
	if (w->err < 0)
		return;
	tables_note_replaced(w, e);
	outcome_save(w, &assembly);
	outcome_set_basis(w, &assembly, e);
	report_stopped_cells(w);
	e->splice.insertions = assembly.insertions;
	e->splice.n_insertions = assembly.n_insertions;
	e->splice.renamings = assembly.renamings;
	e->splice.n_renamings = assembly.n_renamings;
	e->splice.barriers = assembly.barriers;
	e->splice.n_barriers = assembly.n_barriers;
	e->units = assembly.units;
	e->n_units = assembly.n_units;
}

static void run(struct work *w, struct expansion *e)
{
	struct header_mutex mutex = { .n = 0 };

	make(w, e, &mutex);
	header_mutex_unlock(&mutex);
}

static const char *pieces_text(const struct work *w, const struct macro_generated_code *code,
			       enum macro_piece_kind kind)
{
	const char *text = "";

	for (size_t i = 0; i < code->n_pieces; i++)
		if (code->pieces[i].kind == kind)
			text = must_printf(w->arena, "%s%s", text, code->pieces[i].text);
	return text;
}

/* Saves nothing: expand_unit() repeats the requests. */
static void run_types(struct work *w, struct expansion *)
{
	struct attribute *all = w->unit->scan.attributes;

	look(w);
	if (w->err == 0)
		ask_missing(w);
	for (size_t i = 0; i < w->n_items && w->err == 0; i++) {
		const struct macro_generated_code *code = &w->items[i].answer.code;
		struct attribute *first =
			&all[w->items[i].prepared.declaration->attributes[0] - all];

		first->types = pieces_text(w, code, MACRO_PIECE_KIND_DECL);
		first->codecs = pieces_text(w, code, MACRO_PIECE_KIND_ONCE);
	}
}

/* The unit is not parsed yet, so the lock's lines are chosen by the files alone. */
static void run_headers(struct work *w, struct expansion *)
{
	const struct scan *scan = &w->unit->scan;
	const char **files = must_new(w->arena, const char *, scan->n_attributes + 1);
	const char *last = w->main_marker;
	size_t n = 0;

	files[n++] = w->main_file;
	for (size_t i = 0; i < scan->n_attributes; i++) {
		const char *file = scan->attributes[i].at.file;

		if (!file || strcmp(file, last) == 0)
			continue;
		files[n++] = request_path(file, w->cwd, w->project->root, w->arena);
		last = file;
	}
	w->about = lock_about(files, n, files, 0, w->arena);
	if (providers_load(&w->providers, w->project, &w->about, w->session, scan, w->arena,
			   w->diag) < 0) {
		w->err = -EINVAL;
		return;
	}
	w->context.check = providers_signatures(&w->providers, w->arena);
	headers_of_signatures(w);
}

static int expand(struct work *w, struct expansion *e,
		  void (*step)(struct work *w, struct expansion *e))
{
	struct cell_manifest *manifest = NULL;
	char *cwd = getcwd(NULL, 0);
	bool is_tended = project_is_tended(w->project);
	struct cell_error err;

	w->cwd = must_printf(w->arena, "%s", cwd ? cwd : "/");
	free(cwd);
	w->folder = names_prefix(w->cwd, w->project, w->arena);
	w->prefix = w->project->is_old && !is_tended
			    ? w->folder
			    : must_printf(w->arena, "%s" FOLDER_COPIES, w->folder);
	w->main_marker = names_main_marker(w->unit, w->arena);
	w->main_file = request_path(w->main_marker, w->cwd, w->project->root, w->arena);
	e->basis.main_file = w->main_file;
	w->about = about_unit(w);
	session_begin_file(w->session);
	collect_emits(w);
	if (w->err == 0 && is_anything_asked(w)) {
		if (w->project->is_old && is_tended && folder_migrate(w->project, &err) < 0)
			fail(w, &err);
		manifest = read_manifest(w);
		w->context = (struct conflict_context){ .unit = w->unit,
							.project = w->project,
							.manifest = manifest };
		if (w->err == 0)
			step(w, e);
		cell_manifest_free(manifest);
	}
	return w->err < 0 || diag_errors(w->diag) > 0 ? -EINVAL : 0;
}

int expand_unit(struct expansion *ret, const struct unit *unit, struct session *session,
		const struct project *project, struct cell_arena *arena, struct diag *diag)
{
	struct work w = { .unit = unit,
			  .session = session,
			  .project = project,
			  .arena = arena,
			  .diag = diag };
	struct expansion expansion = { .n_units = 0 };
	int r = expand(&w, &expansion, run);

	if (r == 0)
		*ret = expansion;
	return r;
}

/* Run a STEP that makes no expansion. */
static int expand_early(void (*step)(struct work *w, struct expansion *e),
			const struct unit *unit, struct session *session,
			const struct project *project, struct cell_arena *arena,
			struct diag *diag)
{
	struct work w = { .unit = unit,
			  .session = session,
			  .project = project,
			  .arena = arena,
			  .diag = diag };
	struct expansion none = { .n_units = 0 };

	return expand(&w, &none, step);
}

int expand_headers(const struct unit *unit, struct session *session,
		   const struct project *project, struct cell_arena *arena, struct diag *diag)
{
	return expand_early(run_headers, unit, session, project, arena, diag);
}

int expand_types(const struct unit *unit, struct session *session,
		 const struct project *project, struct cell_arena *arena, struct diag *diag)
{
	return expand_early(run_types, unit, session, project, arena, diag);
}
