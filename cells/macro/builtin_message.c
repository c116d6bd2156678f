#include "builtin_part.h"

#include <cell/cell.h>
#include <cell/internal/descriptor_numbers.h>
#include <cell/internal/facts.h>
#include <cell/internal/macrocheck.h>
#include <string.h>

/*
 * cell::message: the struct stays as it is; beside it come its codec and streams of it for
 * handlers.
 *
 * The codec is static: whoever includes a header of a hundred messages has the compiler read
 * those that he does not use, and no more.
 */

struct job {
	struct cell_macro_work *work;
	const struct macro_attribute *mine;
	struct live_schema live;
};

static const struct macro_type *own_type(struct cell_macro_work *work)
{
	return cell_macro_type(work, cell_macro_declaration(work)->type);
}

static struct gen_message *own_message(struct job *job, struct reading *reading, bool keep)
{
	struct gen_message *m;

	*reading = reading_begin(job->work);
	m = reading_declared(reading, job->mine);
	if (!m || message_number(job->work, &job->live, m, keep) < 0)
		return NULL;
	return m;
}

/*
 * Whether another attribute makes a NAME_send() of its own. A user's older macro may have the
 * same name, but takes no file.
 */
static bool has_sender(const struct cell_macro_work *work)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);

	for (size_t i = 0; type && i < type->n_attributes; i++) {
		const struct macro_attribute *it = &type->attributes[i];

		if (facts_have(facts_shipped(it->ns), "macros", "senders", it->name))
			return it->n_values && it->values[0].kind == MACRO_VALUE_KIND_FILE;
	}
	return false;
}

static void put_streams(const struct job *job, struct gen_text *out,
			const struct gen_message *m)
{
	gen_emit_source_type(out, m);
	if (!has_sender(job->work))
		gen_emit_sink_type(out, m);
}

/* Whether somebody else may add members to the struct. */
static bool is_shared(const struct cell_macro_work *work)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	for (size_t i = 0; i < request->n_attributes; i++)
		if (strcmp(request->attributes[i].ns, "cell") != 0)
			return true;
	return false;
}

/* That the compiler lays the struct out as cellc saw it, before anything relies on it. */
static void put_layout(struct gen_text *out, struct cell_macro_work *work,
		       const struct macro_type *type)
{
	gen_put(out, "_Static_assert(sizeof(struct %s) %s %llu", type->tag,
		is_shared(work) ? ">=" : "==", (unsigned long long)type->size);
	for (size_t i = 0; i < type->n_members; i++)
		if (*type->members[i].name)
			gen_put(out, " &&\n\t__builtin_offsetof(struct %s, %s) == %llu",
				type->tag, type->members[i].name,
				(unsigned long long)type->members[i].offset_bits / 8);
	gen_put(out, ",\n\t\"struct %s is laid out otherwise than cellc saw it\");\n", type->tag);
}

static void put_declarations(struct gen_text *out, struct job *job, const struct gen_message *m)
{
	put_layout(out, job->work, own_type(job->work));
	gen_put(out, "%sconst struct cell_message_type %s_type;\n", m->linkage,
		gen_message_own(m));
	gen_emit_prototypes(out, m);
	gen_add(out, "\n");
}

/*
 * A pair of a map is a struct of the user's, which as a message of its own leaves out what is
 * zero. In a map it has both, as all that write protocol buffers do: so the map of M, which is
 * FIELD, has an encoder of its own.
 */
static struct gen_message *put_pair(struct gen_text *out, const struct gen_message *m,
				    const struct gen_field *field)
{
	struct gen_message *pair = gen_take(sizeof *pair);

	*pair = *field->message;
	pair->type = gen_message_type(field->message);
	pair->tag = gen_printf("%s_%s_pair", m->tag, field->name);
	pair->linkage = "static ";
	pair->is_entry = true;
	gen_emit_bound(out, pair);
	gen_emit_encode(out, pair);
	return pair;
}

/* What maps of M point to becomes what PAIRS have, and the other way round. */
static void swap_pairs(const struct gen_message *m, struct gen_message **pairs)
{
	for (size_t i = 0; i < m->n_fields; i++) {
		struct gen_message *other = pairs[i];

		pairs[i] = m->fields[i].message;
		m->fields[i].message = other;
	}
}

static void put_codec(struct gen_text *out, const struct gen_message *m)
{
	struct gen_message **pairs = gen_take((m->n_fields + 1) * sizeof *pairs);
	const char *shape;

	for (size_t i = 0; i < m->n_fields; i++)
		pairs[i] = m->fields[i].is_map ? put_pair(out, m, &m->fields[i])
					       : m->fields[i].message;
	swap_pairs(m, pairs);
	gen_emit_bound(out, m);
	gen_emit_encode(out, m);
	swap_pairs(m, pairs);
	gen_emit_init(out, m);
	gen_emit_merge(out, m);
	gen_emit_description(out, m);
	shape = gen_emit_shape(out, m);
	swap_pairs(m, pairs); /* it may encode around what is large */
	gen_emit_type(out, m,
		      gen_printf("\t.schema = &%s_schema,\n%s", gen_message_own(m), shape));
	swap_pairs(m, pairs);
}

/* --- the macro -------------------------------------------------------------------------- */

static int plan(void *userdata)
{
	struct job *job = userdata;
	struct reading reading;
	struct gen_message *m = own_message(job, &reading, false);
	struct gen_text streams = { .len = 0 };

	if (!m)
		return CELL_INVALID_ARGUMENT;
	put_streams(job, &streams, m);
	return cell_plan_text(job->work, job->mine, MACRO_PIECE_KIND_INLINE, streams.bytes);
}

static int expand(void *userdata)
{
	struct job *job = userdata;
	struct reading reading;
	struct gen_message *m = own_message(job, &reading, true);
	struct gen_text declarations = { .len = 0 }, streams = { .len = 0 }, codec = { .len = 0 };

	if (!m)
		return CELL_INVALID_ARGUMENT;
	put_declarations(&declarations, job, m);
	put_streams(job, &streams, m);
	put_codec(&codec, m);
	put_piece(job->work, job->mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL, &declarations);
	put_piece(job->work, job->mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE, &streams);
	put_piece(job->work, job->mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE, &codec);
	return 0;
}

int builtin_message_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct job job = { work, mine, live_schema_ask(work) };

	return gen_run(plan, &job);
}

int builtin_message_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct job job = { work, mine, live_schema_ask(work) };

	return gen_run(expand, &job);
}

int builtin_secret(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	/* A table or a guard reads the attribute by itself. */
	if (!type_attribute(own_type(work), "message") && is_shared(work))
		return macro_need_field(work, mine);
	return cell_macro_mark(work, mine, &(struct cell_mark){ .number = MARK_SECRET });
}
