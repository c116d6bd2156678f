#include "request.h"

#include "../source/defines.h"
#include "../util/fs.h"
#include "../util/writer.h"
#include "missing.h"
#include "session.h"

#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <cell/internal/trust.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- paths ---- */

/* Without ".", ".." and double slashes, by its text alone. */
static const char *plain_path(const char *path, struct cell_arena *arena)
{
	char *copy = must_printf(arena, "%s", path), *save = NULL;
	const char **parts = NULL;
	struct strbuf out = writer_new(arena);
	size_t n = 0;

	for (char *part = strtok_r(copy, "/", &save); part;
	     part = strtok_r(NULL, "/", &save)) {
		if (strcmp(part, ".") == 0)
			continue;
		if (strcmp(part, "..") == 0)
			n -= n > 0;
		else
			*must_add(arena, parts, n) = part;
	}
	for (size_t i = 0; i < n; i++)
		strbuf_put(&out, "/%s", parts[i]);
	return out.text;
}

const char *request_path(const char *place_file, const char *cwd, const char *root,
			 struct cell_arena *arena)
{
	const char *path, *slash;
	size_t len = strlen(root);

	path = plain_path(*place_file == '/' ? place_file
					     : must_printf(arena, "%s/%s", cwd, place_file),
			  arena);
	if (strcmp(root, "/") == 0)
		return path + 1;
	if (strncmp(path, root, len) == 0 && path[len] == '/')
		return path + len + 1;
	slash = strrchr(path, '/');
	return must_printf(arena, "<%s>", slash ? slash + 1 : path);
}

bool request_is_off(const struct project *project, const char *ns)
{
	return strings_have(project->features_off, strings_count(project->features_off), ns);
}

bool request_is_attribute_off(const struct project *project, const char *ns, const char *name)
{
	for (const char *const *off = project->features_off; off && *off; off++) {
		const char *rest = text_after(*off, ns);

		if (rest &&
		    (!*rest || (starts_with(rest, "::") && strcmp(rest + 2, name) == 0)))
			return true;
	}
	return false;
}

bool request_is_guard(const char *ns)
{
	return strcmp(ns, MACRO_GUARDS) == 0;
}

bool request_is_personal(const char *ns, const char *name)
{
	return strcmp(ns, "security") == 0 &&
	       (strcmp(name, "pii") == 0 || strcmp(name, "subject") == 0);
}

bool request_is_emit(const char *ns, const char *name)
{
	return strcmp(ns, "cell") == 0 && strcmp(name, "emit") == 0;
}

/* ---- checking ---- */

struct preparing {
	const struct declaration *declaration;
	struct providers *providers;
	const struct project *project;
	struct signatures check;
	struct cell_arena *arena;
	struct diag *diag;
	enum macro_place *places;    /* of each attribute; 0: it is of another declaration */
	struct macro_value **values; /* checked copies */
	int err;
};

static const struct attribute *source_of(const struct preparing *p, uint32_t id)
{
	return id > 0 && id <= p->declaration->n_attributes
		       ? p->declaration->attributes[id - 1]
		       : NULL;
}

/* A program without its guards would let everybody in. Another cell may have their name. */
static bool always_stays(const struct preparing *p, const char *ns)
{
	const struct provider *provider = providers_find(p->providers, ns);
	const char *cell = provider ? provider->cell ?: provider->silent : NULL;

	return request_is_guard(ns) && (!cell || strcmp(cell, "macro") == 0);
}

static bool is_left_out(const struct preparing *p, const struct macro_attribute *attribute)
{
	const struct attribute *a = source_of(p, attribute->id);

	if (a && a->implied_by)
		a = a->implied_by;
	return !a || request_is_emit(a->ns, a->name) ||
	       (request_is_attribute_off(p->project, a->ns, a->name) &&
		!always_stays(p, a->ns));
}

bool request_is_silent(const struct provider *provider)
{
	return provider && *provider->trouble && !provider->is_stopped;
}

/* Nobody runs who could answer, and nothing is known. */
static void say_missing(struct preparing *p, const struct attribute *a,
			enum macro_place place)
{
	const struct missing missing = { .providers = p->providers,
					 .project = p->project,
					 .attribute = a,
					 .arena = p->arena,
					 .diag = p->diag };

	p->err = -EINVAL;
	/* Among complete catalogues a near name is the likelier explanation. */
	if (providers_find(p->providers, a->ns) || !p->providers->is_complete)
		missing_say(&missing, "", "");
	else
		missing_say_unknown(&missing, &p->check, place);
}

static bool user_trusts(struct preparing *p, const struct provider *provider,
			const struct attribute *a)
{
	struct cell_error err;
	int r = trust_check(provider->key, &err);

	if (r < 0)
		diag_say(p->diag, SEVERITY_ERROR, &a->at, a->ns,
			 "%s:: is provided by cell '%s': %s", a->ns, provider->cell,
			 err.text);
	if (r == CELL_PERMISSION_DENIED)
		diag_say(p->diag, SEVERITY_NOTE, NULL, a->ns,
			 "to trust it: cell registry trust add NAME %s", provider->key);
	return r == 0;
}

/* The key that signed the provider is pinned at its first use. */
static bool project_trusts(struct preparing *p, const struct provider *provider,
			   const struct attribute *a)
{
	const struct lock *lock = &provider->lock;

	if (!lock->cell || (strcmp(lock->key, provider->key) == 0 &&
			    strcmp(lock->cell, provider->cell) == 0))
		return true;
	diag_say(p->diag, SEVERITY_ERROR, &a->at, a->ns,
		 "%s:: is provided by cell '%s' with key %s, but this project trusts '%s' "
		 "with key %s",
		 a->ns, provider->cell, provider->key, lock->cell, lock->key);
	diag_say(p->diag, SEVERITY_NOTE, NULL, a->ns,
		 "if that is right: cell macro trust %s %s", a->ns, provider->key);
	return false;
}

/* The first attribute of a namespace decides for all. */
static void use_namespace(struct preparing *p, struct provider *provider,
			  const struct attribute *a)
{
	if (!provider->is_used && provider->catalog)
		provider->is_suspect =
			!project_trusts(p, provider, a) || !user_trusts(p, provider, a);
	provider->is_used = true;
	if (provider->is_suspect)
		p->err = -EINVAL;
}

static void check_one(struct preparing *p, const struct macro_attribute *attribute,
		      enum macro_place place)
{
	const struct attribute *a = source_of(p, attribute->id);
	struct provider *provider = providers_find(p->providers, attribute->ns);
	struct macro_value *values;

	if (is_left_out(p, attribute) || p->places[attribute->id - 1])
		return;
	p->places[attribute->id - 1] = place;
	if (!provider || !provider->cell) {
		say_missing(p, a, place);
		return;
	}
	use_namespace(p, provider, a);
	provider_use_macro(provider, attribute, place);
	values = must_new(p->arena, struct macro_value, attribute->n_values);
	if (attribute->n_values)
		memcpy(values, attribute->values, attribute->n_values * sizeof *values);
	p->values[attribute->id - 1] = values;
	if (attribute->n_values == a->n_values &&
	    check_attribute(&p->check, a, place, values, p->diag) < 0)
		p->err = -EINVAL;
}

/* Without its marks, personal data would be stored in the clear, and never be forgotten. */
static void check_not_off(struct preparing *p, const struct attribute *a)
{
	const struct provider *provider;
	const char *cell;

	if (!a || p->err || !request_is_personal(a->ns, a->name) ||
	    !request_is_attribute_off(p->project, a->ns, a->name))
		return;
	/* A user's cell may have the namespace. */
	provider = providers_find(p->providers, a->ns);
	cell = provider ? provider->cell ?: provider->silent : NULL;
	if (cell && !facts_shipped(cell))
		return;
	if (p->providers->session && session_is_namesake(p->providers->session, a->ns))
		return;
	diag_say(p->diag, SEVERITY_ERROR, &a->at, a->ns,
		 "%s::%s cannot be switched off: a forget would miss this data", a->ns,
		 a->name);
	diag_say(p->diag, SEVERITY_NOTE, NULL, a->ns,
		 "take it out of --features, and of [features] in .cell/project");
	p->err = -EINVAL;
}

/* All at one place: each alone, and none twice that may stand once only. */
static void check_list(struct preparing *p, const struct macro_attribute *list, size_t n,
		       enum macro_place place)
{
	const struct attribute **sources = must_new(p->arena, const struct attribute *, n);
	size_t n_sources = 0;

	for (size_t i = 0; i < n; i++) {
		check_not_off(p, source_of(p, list[i].id));
		if (is_left_out(p, &list[i]) || p->places[list[i].id - 1])
			continue;
		check_one(p, &list[i], place);
		sources[n_sources++] = source_of(p, list[i].id);
	}
	if (check_repeated(&p->check, sources, n_sources, place, p->diag) < 0)
		p->err = -EINVAL;
}

static enum macro_place place_of_type(enum macro_type_kind kind)
{
	switch (kind) {
	case MACRO_TYPE_KIND_UNION: return MACRO_PLACE_UNION;
	case MACRO_TYPE_KIND_ENUM: return MACRO_PLACE_ENUM;
	case MACRO_TYPE_KIND_TYPEDEF: return MACRO_PLACE_TYPEDEF;
	default: return MACRO_PLACE_STRUCT;
	}
}

/* Parts first: what is left in the request's list then stands on the declaration itself. */
static void check_all(struct preparing *p)
{
	const struct macro_plan_request *request = &p->declaration->request;
	const struct macro_declaration *declaration = request->declaration;

	for (size_t i = 0; i < declaration->n_parameters; i++)
		check_list(p, declaration->parameters[i].attributes,
			   declaration->parameters[i].n_attributes, MACRO_PLACE_PARAMETER);
	for (size_t i = 0; i < request->n_types; i++) {
		const struct macro_type *type = &request->types[i];

		for (size_t k = 0; k < type->n_members; k++)
			check_list(p, type->members[k].attributes,
				   type->members[k].n_attributes, MACRO_PLACE_MEMBER);
		for (size_t k = 0; k < type->n_enumerators; k++)
			check_list(p, type->enumerators[k].attributes,
				   type->enumerators[k].n_attributes, MACRO_PLACE_ENUMERATOR);
		if (i + 1 != declaration->type)
			check_list(p, type->attributes, type->n_attributes,
				   place_of_type(type->kind));
	}
	check_list(p, request->attributes, request->n_attributes, declaration->place);
	/* Each at a place of its own. */
	for (size_t i = 0; i < request->n_context; i++)
		check_list(p, &request->context[i], 1, MACRO_PLACE_FILE);
}

/* ---- rewriting ---- */

static void rewrite(const struct preparing *p, const struct macro_attribute **list, size_t *n)
{
	struct macro_attribute *made = must_new(p->arena, struct macro_attribute, *n);
	size_t n_made = 0;

	for (size_t i = 0; i < *n; i++) {
		struct macro_attribute attribute = (*list)[i];

		if (is_left_out(p, &attribute))
			continue;
		if (attribute.n_values && p->values[attribute.id - 1])
			attribute.values = p->values[attribute.id - 1];
		made[n_made++] = attribute;
	}
	*list = made;
	*n = n_made;
}

static void rewrite_type(const struct preparing *p, struct macro_type *type)
{
	struct macro_member *members =
		must_new(p->arena, struct macro_member, type->n_members);
	struct macro_enumerator *enumerators =
		must_new(p->arena, struct macro_enumerator, type->n_enumerators);

	for (size_t i = 0; i < type->n_members; i++) {
		members[i] = type->members[i];
		rewrite(p, &members[i].attributes, &members[i].n_attributes);
	}
	for (size_t i = 0; i < type->n_enumerators; i++) {
		enumerators[i] = type->enumerators[i];
		rewrite(p, &enumerators[i].attributes, &enumerators[i].n_attributes);
	}
	type->members = members;
	type->enumerators = enumerators;
	rewrite(p, &type->attributes, &type->n_attributes);
}

static void rewrite_request(const struct preparing *p, struct macro_plan_request *request)
{
	struct macro_declaration *declaration =
		must_new(p->arena, struct macro_declaration, 1);
	struct macro_type *types = must_new(p->arena, struct macro_type, request->n_types);
	struct macro_parameter *parameters = must_new(p->arena, struct macro_parameter,
						      request->declaration->n_parameters);

	*declaration = *request->declaration;
	for (size_t i = 0; i < declaration->n_parameters; i++) {
		parameters[i] = declaration->parameters[i];
		rewrite(p, &parameters[i].attributes, &parameters[i].n_attributes);
	}
	declaration->parameters = parameters;
	for (size_t i = 0; i < request->n_types; i++) {
		types[i] = request->types[i];
		rewrite_type(p, &types[i]);
	}
	request->declaration = declaration;
	request->types = types;
	rewrite(p, &request->attributes, &request->n_attributes);
	rewrite(p, &request->context, &request->n_context);
	request->features_off = p->project->features_off;
	request->n_features_off = strings_count(p->project->features_off);
	request->program = p->project->program ? p->project->program : "";
	request->order = p->project->order;
	request->n_order = strings_count(p->project->order);
}

static void read_files(struct preparing *p, struct prepared *ret)
{
	size_t n = ret->request.n_attributes;
	struct macro_attribute *attributes = must_new(p->arena, struct macro_attribute, n);

	for (size_t i = 0; i < n; i++) {
		attributes[i] = ret->request.attributes[i];
		if (file_arguments_read(&ret->files, &attributes[i], source_of(p, attributes[i].id),
					p->project->root, p->arena, p->diag) < 0)
			p->err = -EINVAL;
	}
	ret->request.attributes = attributes;
}

static int namespaces_order(const void *a, const void *b)
{
	return strcmp((*(struct provider *const *)a)->ns, (*(struct provider *const *)b)->ns);
}

static void collect_namespaces(const struct preparing *p, struct prepared *ret)
{
	for (size_t i = 0; i < ret->request.n_attributes; i++) {
		struct provider *provider =
			providers_find(p->providers, ret->request.attributes[i].ns);
		bool is_there = !provider;

		for (size_t k = 0; k < ret->n_namespaces && !is_there; k++)
			is_there = ret->namespaces[k] == provider;
		if (!is_there)
			*must_add(p->arena, ret->namespaces, ret->n_namespaces) = provider;
	}
	if (ret->n_namespaces)
		qsort(ret->namespaces, ret->n_namespaces, sizeof(struct provider *),
		      namespaces_order);
}

int request_prepare(struct prepared *ret, bool *ret_any,
		    const struct declaration *declaration, const char *file, const char *name,
		    struct providers *providers, const struct project *project,
		    struct cell_arena *arena, struct diag *diag)
{
	struct preparing p = {
		.declaration = declaration,
		.providers = providers,
		.project = project,
		.check = providers_signatures(providers, arena),
		.arena = arena,
		.diag = diag,
		.places = must_new(arena, enum macro_place, declaration->n_attributes),
		.values = must_new(arena, struct macro_value *, declaration->n_attributes),
	};

	*ret = (struct prepared){ .declaration = declaration,
				  .file = file,
				  .name = name,
				  .request = declaration->request };
	p.check.request = &declaration->request;
	check_all(&p);
	rewrite_request(&p, &ret->request);
	read_files(&p, ret);
	collect_namespaces(&p, ret);
	*ret_any = ret->request.n_attributes > 0;
	return p.err;
}

/* ---- kept values ---- */

static int kept_order(const void *a, const void *b)
{
	const struct macro_kept *x = a, *y = b;
	int order = strcmp(x->key, y->key);

	return order ? order : strcmp(x->value, y->value);
}

struct macro_kept_of request_sort_kept(const struct macro_kept_of *kept,
				       struct cell_arena *arena)
{
	struct macro_kept *list = must_new(arena, struct macro_kept, kept->n_kept);

	if (kept->n_kept) {
		memcpy(list, kept->kept, kept->n_kept * sizeof *list);
		qsort(list, kept->n_kept, sizeof *list, kept_order);
	}
	return (struct macro_kept_of){ .ns = kept->ns, .n_kept = kept->n_kept, .kept = list };
}

static struct macro_kept_of kept_of(const struct lock *lock, const char *file,
				    const char *declaration, struct cell_arena *arena)
{
	struct macro_kept *kept = NULL;
	size_t n = 0;

	for (size_t i = 0; i < lock->n_kept; i++)
		if (strcmp(lock->kept[i].file, file) == 0 &&
		    strcmp(lock->kept[i].declaration, declaration) == 0)
			*must_add(arena, kept, n) =
				(struct macro_kept){ lock->kept[i].key, lock->kept[i].value };
	return request_sort_kept(
		&(struct macro_kept_of){ .ns = lock->ns, .n_kept = n, .kept = kept }, arena);
}

/* Whether the file at PATH no longer has DECLARATION: "struct:account". */
static bool has_lost(const char *path, const char *declaration, struct cell_arena *arena)
{
	const char *colon = strchr(declaration, ':');
	size_t len;
	char *text;

	/* A name with a dot is none of C's. */
	if (!colon || strchr(colon, '.'))
		return false;
	return fs_read(path, FS_SOURCE_MAX, arena, &text, &len, NULL) == 0 &&
	       !text_defines(text, len, colon + 1);
}

/*
 * The one other file that had this declaration and is gone: it was renamed. If none is gone,
 * the one that has lost the declaration: that was moved. NULL if there are several.
 */
static const char *old_file(const struct lock *lock, const char *file,
			    const char *declaration, const char *root,
			    struct cell_arena *arena)
{
	const char **seen = NULL, *gone = NULL, *lost = NULL;
	size_t n_seen = 0, n_gone = 0, n_lost = 0;

	for (size_t i = 0; i < lock->n_kept; i++) {
		const struct lock_kept *kept = &lock->kept[i];
		const char *path;

		if (strcmp(kept->declaration, declaration) != 0 ||
		    strcmp(kept->file, file) == 0 || strings_have(seen, n_seen, kept->file))
			continue;
		*must_add(arena, seen, n_seen) = kept->file;
		path = must_printf(arena, "%s/%s", root, kept->file);
		if (access(path, F_OK) < 0) {
			gone = kept->file;
			n_gone++;
		} else if (has_lost(path, declaration, arena)) {
			lost = kept->file;
			n_lost++;
		}
	}
	if (n_gone > 0)
		return n_gone == 1 ? gone : NULL;
	return n_lost == 1 ? lost : NULL;
}

const char *request_former(const struct declaration *declaration, struct cell_arena *arena)
{
	const struct macro_plan_request *request = &declaration->request;
	uint32_t index = request->declaration->type;
	const struct macro_type *type;

	if (request->declaration->place != MACRO_PLACE_STRUCT || index == 0 ||
	    index > request->n_types)
		return NULL;
	type = &request->types[index - 1];
	for (size_t i = 0; i < type->n_attributes; i++)
		if (strcmp(type->attributes[i].name, "renamed") == 0 &&
		    type->attributes[i].n_values == 1)
			return must_printf(arena, "struct:%s",
					   type->attributes[i].values->text);
	return NULL;
}

/* Where LOCK has lines for PREPARED, if its file or its struct was renamed. */
static struct kept_origin origin_of(const struct prepared *prepared, const struct lock *lock,
				    const char *root, struct cell_arena *arena)
{
	const char *file = old_file(lock, prepared->file, prepared->name, root, arena);
	const char *former = request_former(prepared->declaration, arena);

	if (file || !former)
		return (struct kept_origin){ file, prepared->name };
	if (kept_of(lock, prepared->file, former, arena).n_kept)
		return (struct kept_origin){ prepared->file, former };
	return (struct kept_origin){ old_file(lock, prepared->file, former, root, arena),
				     former };
}

static bool kept_has(const struct macro_kept_of *kept, const char *key, const char *value)
{
	for (size_t i = 0; i < kept->n_kept; i++)
		if (strcmp(kept->kept[i].key, key) == 0 &&
		    (!value || strcmp(kept->kept[i].value, value) == 0))
			return true;
	return false;
}

/*
 * Whether OLD has a line "WORD MEMBER" that OWN lacks. So it is when one branch added the
 * member and the other renamed the file or struct. A mere namesake in a deleted file has
 * none.
 */
static bool knows_more(const struct prepared *prepared, const struct macro_kept_of *old,
		       const struct macro_kept_of *own)
{
	const struct macro_plan_request *request = &prepared->declaration->request;
	uint32_t index = request->declaration->type;
	size_t n =
		index && index <= request->n_types ? request->types[index - 1].n_members : 0;

	for (size_t i = 0; i < old->n_kept; i++) {
		const char *key = old->kept[i].key, *name = strchr(key, ' ');

		for (size_t k = 0; name && k < n; k++)
			if (strcmp(name + 1, request->types[index - 1].members[k].name) ==
				    0 &&
			    !kept_has(own, key, NULL))
				return true;
	}
	return false;
}

static struct macro_kept_of kept_join(const struct macro_kept_of *a,
				      const struct macro_kept_of *b, struct cell_arena *arena)
{
	struct macro_kept *kept = NULL;
	size_t n = 0;

	for (size_t i = 0; i < a->n_kept; i++)
		*must_add(arena, kept, n) = a->kept[i];
	for (size_t i = 0; i < b->n_kept; i++)
		if (!kept_has(a, b->kept[i].key, b->kept[i].value))
			*must_add(arena, kept, n) = b->kept[i];
	return request_sort_kept(
		&(struct macro_kept_of){ .ns = a->ns, .n_kept = n, .kept = kept }, arena);
}

void request_take_kept(struct prepared *prepared, const char *root, struct cell_arena *arena)
{
	struct macro_kept_of *list = NULL;
	size_t n = 0;

	for (size_t i = 0; i < prepared->n_namespaces; i++) {
		const struct lock *lock = &prepared->namespaces[i]->lock;
		struct macro_kept_of kept =
			kept_of(lock, prepared->file, prepared->name, arena);
		struct kept_origin from = origin_of(prepared, lock, root, arena);

		if (from.file) {
			struct macro_kept_of old =
				kept_of(lock, from.file, from.declaration, arena);

			if (kept.n_kept == 0 || knows_more(prepared, &old, &kept)) {
				prepared->kept_from = from;
				kept = kept_join(&kept, &old, arena);
			}
		}
		if (kept.n_kept)
			*must_add(arena, list, n) = kept;
	}
	prepared->request = request_with_kept(&prepared->request, list, n);
}

struct macro_plan_request request_with_kept(const struct macro_plan_request *request,
					    const struct macro_kept_of *kept, size_t n)
{
	struct macro_plan_request copy = *request;

	copy.kept = kept;
	copy.n_kept = n;
	return copy;
}
