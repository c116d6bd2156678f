#include "link_info.h"

#include "../expand/references.h"
#include "../util/writer.h"
#include "elf_note.h"
#include "link.h"
#include "link_names.h"

#include <cell/internal/elf_section.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Write the fields added to DECLARATION to OUT. Returns whether there are any. */
static bool write_fields(FILE *out, const struct declaration *declaration,
			 const struct splice *splice)
{
	bool any = false;

	for (size_t i = 0; i < splice->n_insertions; i++) {
		const struct insertion *insertion = &splice->insertions[i];

		if (!declaration->open || insertion->at <= declaration->open ||
		    insertion->at > declaration->close)
			continue;
		(void)fputs(insertion->text, out);
		any = true;
	}
	return any;
}

/* Write what two objects must agree on: the offset and size of each member. */
static void write_layout(FILE *out, const struct macro_plan_request *request)
{
	const struct macro_type *type;

	if (request->declaration->type == 0 || request->declaration->type > request->n_types)
		return;
	type = &request->types[request->declaration->type - 1];
	(void)fprintf(out, "%llu %u\n", (unsigned long long)type->size, type->align);
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];
		const struct macro_type *of = member->type && member->type <= request->n_types
						      ? &request->types[member->type - 1]
						      : NULL;

		(void)fprintf(out, "%s %llu %u %llu\n", member->name,
			      (unsigned long long)member->offset_bits, member->bits,
			      of ? (unsigned long long)of->size : 0ull);
	}
}

/* Fills NOTE if DECLARATION is a struct or union with added fields. */
static bool layout_note(struct elf_note *note, const struct declaration *declaration,
			const struct expansion *expansion, struct cell_arena *arena)
{
	const struct macro_declaration *what = declaration->request.declaration;
	bool is_union = what && what->place == MACRO_PLACE_UNION, any;
	char *text = NULL;
	size_t len = 0;
	FILE *out;

	if (!what || (!is_union && what->place != MACRO_PLACE_STRUCT))
		return false;
	out = open_memstream(&text, &len);
	if (!out)
		return false;
	any = write_fields(out, declaration, &expansion->splice);
	write_layout(out, &declaration->request);
	any &= fclose(out) == 0;
	if (any) {
		note->kind = ELF_NOTE_LAYOUT;
		note->name = cell_arena_printf(arena, "%s %s", is_union ? "union" : "struct",
					       what->name);
		elf_note_digest(note->digest, text, len);
	}
	free(text);
	return any;
}

/*
 * The compiler's options, one a line. Warning options are dropped: the code is generated.
 */
static const char *words_join(const struct command_line *line, struct cell_arena *arena)
{
	const char *const *const lists[] = { line->preprocess, line->compile };
	char *text = NULL, *copy;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	if (!out)
		return NULL;
	for (size_t i = 0; i < 2; i++)
		for (const char *const *word = lists[i]; *word; word++)
			if (!strchr(*word, '\n') && strncmp(*word, "-W", 2) != 0 &&
			    strncmp(*word, "-save-temps", 11) != 0 &&
			    strncmp(*word, "-pedantic", 9) != 0)
				(void)fprintf(out, "%s\n", *word);
	copy = fclose(out) == 0 ? cell_arena_strndup(arena, text, len) : NULL;
	free(text);
	return copy;
}

static bool is_private(const char *ns, const struct table_table *table)
{
	return table && !table->shared && strcmp(ns, LINK_TABLES) == 0;
}

static struct elf_note replicated_note(const struct macro_declared *declared,
				       struct cell_arena *arena)
{
	struct elf_note note = { .kind = ELF_NOTE_REPLICATED,
				 .name = declared->name,
				 .text = hex_of(arena, declared->body, declared->n_body) };

	elf_note_digest(note.digest, declared->body, declared->n_body);
	return note;
}

/* Write notes for the tables of EXPANSION, and for the N references in OPEN. Returns how
 * many. */
static size_t table_notes(struct elf_note *notes, const struct expansion *expansion,
			  const struct reference *open, size_t n, struct cell_arena *arena)
{
	struct elf_note *note = notes;

	for (size_t i = 0; i < expansion->n_declared; i++) {
		const struct table_table *table =
			references_table(&expansion->declared[i], arena);

		if (table && references_is_replicated(table))
			*note++ = replicated_note(&expansion->declared[i], arena);
		if (is_private(expansion->declared[i].ns, table))
			*note++ = (struct elf_note){
				.kind = ELF_NOTE_TABLE,
				.name = must_printf(arena, "%s/%s", table->store,
						    table->name),
			};
	}
	for (size_t i = 0; i < n; i++)
		if (is_private(open[i].ns, open[i].table))
			*note++ = (struct elf_note){
				.kind = ELF_NOTE_REFERENCE,
				.name = must_printf(arena, "%s/%s", open[i].table->store,
						    open[i].target),
				.words = must_printf(arena, "%s.%s", open[i].table->name,
						     open[i].member),
			};
	return (size_t)(note - notes);
}

/* The digest of STATE that the generated code was made from; NULL if it is not known. */
static const char *digest_used(const struct expansion_basis *basis,
			       const struct lock_state *state)
{
	const char *digest = *state->digest ? state->digest : NULL;

	for (size_t i = 0; !digest && i < basis->n_locks; i++)
		digest = lock_find_state(&basis->locks[i], state->id);
	return digest;
}

/* The structs of a cell::remote follow that cell's schema. Returns how many notes. */
static size_t remote_notes(struct elf_note *notes, const struct expansion_basis *basis,
			   struct cell_arena *arena)
{
	size_t n = 0;

	for (size_t i = 0; i < basis->n_states; i++) {
		const char *cell = text_after(basis->states[i].id, REMOTE_STATE), *digest;

		if (!cell)
			continue;
		digest = digest_used(basis, &basis->states[i]);
		if (!digest)
			continue;
		notes[n] = (struct elf_note){
			.kind = ELF_NOTE_LAYOUT,
			.name = must_printf(arena, "the schema of cell %s", cell),
			.words = "; compile the older one again",
		};
		elf_note_digest(notes[n++].digest, digest, strlen(digest));
	}
	return n;
}

static void section_add(struct strbuf *out, const char *section, size_t i, const char *text)
{
	strbuf_put(out,
		   "\n# 1 \"<cell notes>\" 3\n"
		   "static const char cell_table_text_%zu[] __attribute__((used, "
		   "retain, section(\"%s\"))) = \"%s\";\n",
		   i, section, text);
}

/* NOTES, and the declarations for `cell deploy`. */
static const char *tables_add(const char *notes, const struct expansion *expansion,
			      struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, "%s", notes);
	for (size_t i = 0; i < expansion->n_declared; i++) {
		const struct macro_declared *declared = &expansion->declared[i];

		if (references_table(declared, arena))
			section_add(&out, ELF_SECTION_TABLES, i,
				    must_printf(arena, "%s %s", declared->ns,
						hex_of(arena, declared->body, declared->n_body)));
		else
			section_add(&out, ELF_SECTION_DECLARED, i,
				    must_printf(arena, "%s ", declared->ns));
	}
	for (size_t i = 0; i < expansion->n_numberings; i++)
		section_add(&out, ELF_SECTION_NUMBERS, expansion->n_declared + i,
			    expansion->numberings[i]);
	for (size_t i = 0; i < expansion->n_stored; i++)
		section_add(&out, "cell_stored",
			    expansion->n_declared + expansion->n_numberings + i,
			    expansion->stored[i]);
	for (size_t i = 0; i < expansion->n_registrations; i++)
		strbuf_put(&out, "\n# 1 \"<cell notes>\" 3\n%s", expansion->registrations[i]);
	return out.text;
}

const char *link_info_source(const struct unit *unit, const struct expansion *expansion,
			     const struct command_line *line, const char *source,
			     struct cell_arena *arena)
{
	const struct reference *open;
	size_t n_open =
		references_open(expansion->declared, expansion->n_declared, arena, &open);
	const struct elf_note *names;
	/* With clang, any note costs an object its link-time optimization. */
	size_t n_names =
		link_names_notes(unit, expansion, line->optimizes_links, arena, &names);
	size_t most = unit->n_declarations + expansion->n_units + expansion->n_link +
		      2 * expansion->n_declared + n_open + n_names +
		      expansion->basis.n_states;
	size_t n = 0;
	struct elf_note *notes = cell_arena_calloc(arena, most, sizeof *notes);
	const char *words = expansion->n_units ? words_join(line, arena) : "", *text;

	if (!notes || !words)
		return NULL;
	for (size_t i = 0; i < unit->n_declarations; i++)
		if (layout_note(&notes[n], &unit->declarations[i], expansion, arena))
			n++;
	for (size_t i = 0; i < n_names; i++)
		notes[n++] = names[i];
	for (size_t i = 0; i < expansion->n_units; i++, n++) {
		const struct expansion_unit *of = &expansion->units[i];

		notes[n] = (struct elf_note){ .kind = ELF_NOTE_UNIT,
					      .name = of->name,
					      .words = words,
					      .text = of->text };
		elf_note_digest(notes[n].digest, of->text, strlen(of->text));
	}
	for (size_t i = 0; i < expansion->n_link; i++, n++)
		notes[n] = (struct elf_note){ .kind = ELF_NOTE_LINK,
					      .name = expansion->link[i] };
	n += remote_notes(notes + n, &expansion->basis, arena);
	n += table_notes(notes + n, expansion, open, n_open, arena);
	for (size_t i = 0; i < n; i++) {
		notes[i].source = source;
		notes[i].words = notes[i].words ? notes[i].words : "";
		notes[i].text = notes[i].text ? notes[i].text : "";
	}
	text = elf_note_source(notes, n, arena);
	return text ? tables_add(text, expansion, arena) : NULL;
}
