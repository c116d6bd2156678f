#include "unit_entry.h"

#include "../expand/references.h"
#include "entry.h"

#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Shorter matches with the source are stored, not referenced. */
#define COPY_MIN 32
/* Bytes that are compared at once. */
#define BLOCK 256
/* The longest expanded text. */
#define TEXT_MAX (1u << 30)

/* ---- hashes ---- */

/* Output and dependency paths do not affect the text. */
static void add_line(struct entry_key *key, const struct command_line *line)
{
	entry_key_words(key, line->preprocess);
	entry_key_words(key, line->compile);
	entry_key_words(key, line->defines);
	entry_key_words(key, line->target_flags);
	entry_key_text(key, line->standard);
}

static void add_project(struct entry_key *key, const struct project *project)
{
	entry_key_text(key, project->root);
	entry_key_text(key, project->folder);
	entry_key_text(key, project->settings);
	entry_key_text(key, project->program);
	entry_key_text(key, project->manifest);
	entry_key_words(key, (const char *const *)project->features_off);
	entry_key_words(key, (const char *const *)project->order);
	entry_key_number(key, project->locked);
	entry_key_number(key, project->offline);
	entry_key_number(key, project->strict);
	entry_key_number(key, project->is_read_only);
	entry_key_number(key, project->is_old && !project_is_tended(project));
}

void unit_entry_key(uint8_t hash[UNIT_HASH_SIZE], const struct unit_key *source)
{
	struct entry_key key;

	entry_key_begin(&key);
	entry_key_bytes(&key, source->build, source->build_len);
	entry_key_text(&key, source->cwd);
	entry_key_text(&key, source->path);
	entry_key_number(&key, source->is_plain);
	add_line(&key, source->line);
	entry_key_compiler(&key, source->compiler);
	add_project(&key, source->project);
	entry_key_number(&key, source->manifest != NULL);
	entry_key_bytes(&key, source->manifest ? source->manifest : "", source->manifest_len);
	entry_key_text(&key, source->libclang);
	entry_key_bytes(&key, source->text, source->len);
	entry_key_end(&key, hash);
}

/* ---- context ---- */

static bool is_declared(const struct expansion_basis *basis, const char *file,
			const char *declaration)
{
	for (size_t i = 0; i < basis->n_declarations; i++)
		if (strcmp(basis->declarations[i].name, declaration) == 0 &&
		    (!file || strcmp(basis->declarations[i].file, file) == 0))
			return true;
	return false;
}

/* LOCK without the lines about other units. */
static struct lock lock_narrow(const struct expansion_basis *basis, const struct lock *lock,
			       struct cell_arena *arena)
{
	struct lock narrow = lock_copy(lock, arena);

	narrow.n_uses = narrow.n_kept = narrow.n_others = 0;
	for (size_t i = 0; i < lock->n_uses; i++) {
		const struct lock_use *use = &lock->uses[i];

		/* Include stale uses of the main file: an expansion would drop them. */
		if (strcmp(use->file, basis->main_file) == 0 ||
		    is_declared(basis, use->file, use->declaration))
			narrow.uses[narrow.n_uses++] = *use;
	}
	/* If a declaration moved here, its kept lines still name the old file. */
	for (size_t i = 0; i < lock->n_kept; i++)
		if (is_declared(basis, NULL, lock->kept[i].declaration))
			narrow.kept[narrow.n_kept++] = lock->kept[i];
	lock_trim_states(&narrow, arena);
	return narrow;
}

static int locks_order(const void *a, const void *b)
{
	const struct lock *const *x = a, *const *y = b;

	return strcmp((*x)->ns, (*y)->ns);
}

static void add_locks(struct entry_key *key, const struct expansion_basis *basis,
		      const struct lock *locks, size_t n, const char *root,
		      struct cell_arena *arena)
{
	const struct lock **sorted = must_new(arena, const struct lock *, n);

	for (size_t i = 0; i < n; i++)
		sorted[i] = &locks[i];
	qsort((void *)sorted, n, sizeof *sorted, locks_order);
	for (size_t i = 0; i < n; i++) {
		struct lock narrow;

		/* An empty lock counts as no lock. */
		if (!sorted[i]->cell)
			continue;
		narrow = lock_narrow(basis, sorted[i], arena);
		if (!strings_have(basis->namespaces, basis->n_namespaces, narrow.ns) &&
		    narrow.n_uses == 0 && narrow.n_kept == 0)
			continue;
		entry_key_text(key, narrow.ns);
		entry_key_text(key, lock_text(&narrow, arena));
		for (size_t k = 0; k < narrow.n_kept; k++)
			entry_key_number(key, is_declared(basis, narrow.kept[k].file,
							  narrow.kept[k].declaration) ||
						      access(must_printf(arena, "%s/%s", root,
									 narrow.kept[k].file),
							     F_OK) == 0);
	}
	entry_key_text(key, NULL);
}

bool unit_entry_states_hold(const struct expansion_basis *basis,
			    const struct macro_macros *catalogs, struct cell_arena *arena)
{
	for (size_t i = 0; catalogs && i < basis->n_states; i++)
		if (strcmp(references_digest(catalogs, basis->states[i].id, arena),
			   basis->states[i].digest) != 0)
			return false;
	return true;
}

bool unit_entry_uses(const struct expansion_basis *basis, const struct macro_catalog *catalog)
{
	for (size_t i = 0; i < catalog->n_namespaces; i++)
		if (strings_have(basis->namespaces, basis->n_namespaces,
				 catalog->namespaces[i]))
			return true;
	return false;
}

static void add_catalogs(struct entry_key *key, const struct expansion_basis *basis,
			 const struct macro_macros *catalogs)
{
	entry_key_number(key, catalogs->n_catalogs);
	for (size_t i = 0; i < catalogs->n_catalogs; i++) {
		const struct macro_catalog *one = &catalogs->catalogs[i];

		entry_key_text(key, one->cell);
		entry_key_number(key, one->n_namespaces);
		for (size_t k = 0; k < one->n_namespaces; k++)
			entry_key_text(key, one->namespaces[k]);
		entry_key_text(key, one->key);
		entry_key_bytes(key, one->digest, one->n_digest);
		entry_key_text(key, one->trouble);
		/*
		 * Another build of the provider may generate other text with the same
		 * signatures.
		 */
		if (unit_entry_uses(basis, one))
			entry_key_bytes(key, one->program, one->n_program);
	}
}

void unit_entry_context(uint8_t hash[UNIT_HASH_SIZE], const struct expansion_basis *basis,
			const struct lock *locks, size_t n,
			const struct macro_macros *catalogs, const char *trouble,
			const char *root, struct cell_arena *arena)
{
	struct entry_key key;

	entry_key_begin(&key);
	entry_key_number(&key, catalogs != NULL);
	if (catalogs)
		add_catalogs(&key, basis, catalogs);
	else
		entry_key_text(&key, trouble);
	add_locks(&key, basis, locks, n, root, arena);
	entry_key_end(&key, hash);
}

/* ---- writing ---- */

static void put_place(struct strbuf *out, const struct place *place)
{
	entry_put_text(out, place->file);
	entry_put_number(out, place->line);
	entry_put_number(out, place->column);
	entry_put_number(out, place->width);
}

/* One step: copy N bytes of the preprocessed text at FROM, then insert BYTES. */
static void put_step(struct strbuf *out, size_t from, size_t n, const char *bytes, size_t len)
{
	entry_put_number(out, from);
	entry_put_number(out, n);
	entry_put_bytes(out, bytes, len);
}

static void put_result(struct strbuf *out, const struct unit_entry *entry, const char *text)
{
	size_t done = 0, from = 0, copied = 0;

	entry_put_number(out, entry->text_len);
	/* Each step is one long match and the literal bytes after it. */
	for (size_t i = 0; i < entry->n_copies; i++) {
		const struct splice_copy *copy = &entry->copies[i];

		for (size_t at = 0; at < copy->n;) {
			size_t start = at;

			while (copy->n - at >= BLOCK &&
			       memcmp(entry->text + copy->to + at, text + copy->from + at,
				      BLOCK) == 0)
				at += BLOCK;
			while (at < copy->n &&
			       entry->text[copy->to + at] == text[copy->from + at])
				at++;
			if (at - start >= COPY_MIN) {
				put_step(out, from, copied, entry->text + done,
					 copy->to + start - done);
				from = copy->from + start;
				copied = at - start;
				done = copy->to + at;
			}
			while (at < copy->n &&
			       entry->text[copy->to + at] != text[copy->from + at])
				at++;
		}
	}
	put_step(out, from, copied, entry->text + done, entry->text_len - done);
}

static void put_basis(struct strbuf *out, const struct expansion_basis *basis)
{
	entry_put_number(out, basis->asks);
	entry_put_text(out, basis->main_file);
	entry_put_number(out, basis->n_namespaces);
	for (size_t i = 0; i < basis->n_namespaces; i++)
		entry_put_text(out, basis->namespaces[i]);
	entry_put_number(out, basis->n_declarations);
	for (size_t i = 0; i < basis->n_declarations; i++) {
		entry_put_text(out, basis->declarations[i].file);
		entry_put_text(out, basis->declarations[i].name);
	}
	entry_put_number(out, basis->n_states);
	for (size_t i = 0; i < basis->n_states; i++) {
		entry_put_text(out, basis->states[i].id);
		entry_put_text(out, basis->states[i].digest);
	}
	entry_put_number(out, basis->n_files);
	for (size_t i = 0; i < basis->n_files; i++) {
		entry_put_text(out, basis->files[i].path);
		entry_put_text(out, basis->files[i].hash);
	}
}

static void put_site(struct strbuf *out, const struct expansion_site *site)
{
	entry_put_text(out, site->ns);
	entry_put_text(out, site->name);
	put_place(out, &site->at);
	entry_put_number(out, site->n_spots);
	for (size_t i = 0; i < site->n_spots; i++) {
		entry_put_text(out, site->spots[i].member);
		entry_put_text(out, site->spots[i].macro);
		entry_put_text(out, site->spots[i].argument);
		put_place(out, &site->spots[i].at);
	}
}

static void put_rest(struct strbuf *out, const struct unit_entry *entry)
{
	entry_put_number(out, entry->n_messages);
	for (size_t i = 0; i < entry->n_messages; i++) {
		entry_put_number(out, entry->messages[i].severity);
		put_place(out, &entry->messages[i].place);
		entry_put_text(out, entry->messages[i].ns);
		entry_put_text(out, entry->messages[i].text);
	}
	entry_put_number(out, entry->n_depends);
	for (size_t i = 0; i < entry->n_depends; i++)
		entry_put_text(out, entry->depends[i]);
	entry_put_number(out, entry->n_declared);
	for (size_t i = 0; i < entry->n_declared; i++) {
		entry_put_text(out, entry->declared[i].ns);
		entry_put_text(out, entry->declared[i].name);
		entry_put_bytes(out, entry->declared[i].digest, entry->declared[i].n_digest);
		entry_put_bytes(out, entry->declared[i].body, entry->declared[i].n_body);
		entry_put_number(out, entry->declared[i].attribute);
		put_site(out, &entry->sites[i]);
	}
	entry_put_number(out, entry->n_files);
	for (size_t i = 0; i < entry->n_files; i++) {
		entry_put_text(out, entry->files[i].path);
		entry_put_bytes(out, entry->files[i].content, entry->files[i].n_content);
	}
}

void unit_entry_encode(const struct unit_entry *entry, const char *text, size_t len,
		       struct cell_arena *arena, const uint8_t **ret_bytes, size_t *ret_len)
{
	struct strbuf out = entry_begin(arena);

	entry_put_number(&out, len);
	strbuf_add(&out, (const char *)entry->context, UNIT_HASH_SIZE);
	entry_put_stamp(&out, &entry->libclang);
	put_basis(&out, &entry->basis);
	put_rest(&out, entry);
	put_result(&out, entry, text);
	entry_end(&out);
	*ret_bytes = (const uint8_t *)out.text;
	*ret_len = out.len;
}

/* ---- reading ---- */

static struct place take_place(struct entry_input *in)
{
	struct place place = { .file = entry_take_text(in) };

	place.line = (uint32_t)entry_take_number(in);
	place.column = (uint32_t)entry_take_number(in);
	place.width = (uint32_t)entry_take_number(in);
	return place;
}

static void take_basis(struct entry_input *in, struct expansion_basis *basis)
{
	struct expansion_declaration *declarations;
	struct expansion_file *files;
	struct lock_state *states;

	basis->asks = entry_take_number(in);
	basis->main_file = entry_take_string(in);
	basis->namespaces = entry_take_list(in, &basis->n_namespaces);
	basis->n_declarations = entry_take_count(in);
	basis->declarations = declarations =
		must_new(in->arena, struct expansion_declaration, basis->n_declarations);
	for (size_t i = 0; i < basis->n_declarations; i++) {
		declarations[i].file = entry_take_string(in);
		declarations[i].name = entry_take_string(in);
	}
	basis->n_states = entry_take_count(in);
	basis->states = states = must_new(in->arena, struct lock_state, basis->n_states);
	for (size_t i = 0; i < basis->n_states; i++) {
		states[i].id = entry_take_string(in);
		states[i].digest = entry_take_string(in);
	}
	basis->n_files = entry_take_count(in);
	basis->files = files = must_new(in->arena, struct expansion_file, basis->n_files);
	for (size_t i = 0; i < basis->n_files; i++) {
		files[i].path = entry_take_string(in);
		files[i].hash = entry_take_string(in);
	}
}

static void take_messages(struct entry_input *in, struct unit_entry *entry)
{
	entry->n_messages = entry_take_count(in);
	entry->messages = must_new(in->arena, struct unit_message, entry->n_messages);
	for (size_t i = 0; i < entry->n_messages; i++) {
		uint64_t severity = entry_take_number(in);

		in->reader.failed |= severity > SEVERITY_CAUTION;
		entry->messages[i].severity = (enum severity)severity;
		entry->messages[i].place = take_place(in);
		entry->messages[i].ns = entry_take_text(in);
		entry->messages[i].text = entry_take_string(in);
	}
}

static struct expansion_site take_site(struct entry_input *in)
{
	struct expansion_site site = { .ns = entry_take_string(in) };
	struct expansion_spot *spots;

	site.name = entry_take_string(in);
	site.at = take_place(in);
	site.n_spots = entry_take_count(in);
	site.spots = spots = must_new(in->arena, struct expansion_spot, site.n_spots);
	for (size_t i = 0; i < site.n_spots; i++) {
		spots[i].member = entry_take_string(in);
		spots[i].macro = entry_take_string(in);
		spots[i].argument = entry_take_string(in);
		spots[i].at = take_place(in);
	}
	return site;
}

static void take_declared(struct entry_input *in, struct unit_entry *entry)
{
	struct macro_declared *declared;
	struct expansion_site *sites;

	entry->n_declared = entry_take_count(in);
	entry->declared = declared =
		must_new(in->arena, struct macro_declared, entry->n_declared);
	entry->sites = sites = must_new(in->arena, struct expansion_site, entry->n_declared);
	for (size_t i = 0; i < entry->n_declared; i++) {
		declared[i].ns = entry_take_string(in);
		declared[i].name = entry_take_string(in);
		declared[i].digest = entry_take_bytes(in, &declared[i].n_digest);
		declared[i].body = entry_take_bytes(in, &declared[i].n_body);
		declared[i].attribute = (uint32_t)entry_take_number(in);
		sites[i] = take_site(in);
	}
}

static void take_files(struct entry_input *in, struct unit_entry *entry)
{
	struct macro_file *files;

	entry->n_files = entry_take_count(in);
	entry->files = files = must_new(in->arena, struct macro_file, entry->n_files);
	for (size_t i = 0; i < entry->n_files; i++) {
		files[i].path = entry_take_string(in);
		files[i].content = entry_take_bytes(in, &files[i].n_content);
	}
}

/* Run the remaining steps. They must produce exactly the announced length. */
static void take_result(struct entry_input *in, struct unit_entry *entry, const char *text,
			size_t len)
{
	uint64_t whole = entry_take_number(in);
	char *made;
	size_t at = 0;

	if (in->reader.failed || whole > TEXT_MAX) {
		in->reader.failed = true;
		return;
	}
	made = must(cell_arena_alloc(in->arena, whole + 1));
	while (!in->reader.failed && in->reader.at < in->reader.end) {
		uint64_t from = entry_take_number(in), n = entry_take_number(in);
		size_t n_bytes;
		const uint8_t *bytes = entry_take_bytes(in, &n_bytes);

		if (!bytes || from > len || n > len - from || n > whole - at ||
		    n_bytes > whole - at - n) {
			in->reader.failed = true;
			return;
		}
		memcpy(made + at, text + from, n);
		memcpy(made + at + n, bytes, n_bytes);
		at += n + n_bytes;
	}
	in->reader.failed |= at != whole;
	made[at] = '\0';
	entry->text = made;
	entry->text_len = at;
}

bool unit_entry_decode(struct unit_entry *ret, const uint8_t *bytes, size_t n_bytes,
		       const char *text, size_t len, struct cell_arena *arena)
{
	struct entry_input in;
	const uint8_t *context;
	struct unit_entry entry = { .n_copies = 0 };

	if (!entry_open(&in, bytes, n_bytes, arena) || entry_take_number(&in) != len)
		return false;
	context = cell_read_bytes(&in.reader, UNIT_HASH_SIZE);
	if (!context)
		return false;
	memcpy(entry.context, context, UNIT_HASH_SIZE);
	entry.libclang = entry_take_stamp(&in);
	take_basis(&in, &entry.basis);
	take_messages(&in, &entry);
	entry.depends = entry_take_list(&in, &entry.n_depends);
	take_declared(&in, &entry);
	take_files(&in, &entry);
	take_result(&in, &entry, text, len);
	if (!cell_reader_is_done(&in.reader))
		return false;
	*ret = entry;
	return true;
}
