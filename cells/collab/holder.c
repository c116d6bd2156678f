/* Exports and removes the documents of a subject, for the cell security:
 * proto/ops_subject.proto. */
#include "name.h"
#include "route.h"
#include "state.h"
#include "subject.h"

#include <cell/internal/holder.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <sys/param.h>

#define SIMILAR_MAX 10

/* The documents of one subject in one kind. */
struct owned {
	const char *prefix;
	struct head *heads;
	size_t n;
	const char **similar; /* names such as "7-notes/x", which have other subjects */
	size_t n_similar;
};

static int head_collect(struct cell_call *call, const struct head *head, void *userdata)
{
	struct owned *owned = userdata;
	const char *rest = text_after(head->name, owned->prefix);
	struct head copy = *head;

	if (!head->size_bytes || !rest || isdigit((unsigned char)*rest))
		return 0;
	copy.name = cell_arena_strdup(cell_arena(call), head->name);
	copy.owner = "";
	if (!copy.name)
		return no_memory(cell_error_slot(call), "a name");
	if (*rest && *rest != '/')
		return cell_append(call, owned->n_similar, owned->similar, copy.name);
	return cell_append(call, owned->n, owned->heads, copy);
}

static bool is_of_kind(const struct ops_subject *subject, const struct kind *kind)
{
	const char *rest = text_after(subject->name, kind->subject);

	return rest && *rest == ':';
}

static int owned_list(struct cell_call *call, const struct kind *kind,
		      const struct ops_subject *subject, struct owned *ret_owned)
{
	*ret_owned = (struct owned){ 0 };
	/* The document "a/b" is one of the subject "a". */
	if (!is_of_kind(subject, kind) || strchr(subject->id, '/'))
		return 0;
	ret_owned->prefix =
		cell_arena_printf(cell_arena(call), "%s/%s", kind->name, subject->id);
	if (!ret_owned->prefix)
		return no_memory(cell_error_slot(call), "a name");
	return store_each(call, ret_owned->prefix, head_collect, ret_owned);
}

static int head_run(struct collab *collab, struct cell_call *call, const struct head *head,
		    enum collab_action action, struct collab_reply *ret_reply)
{
	struct collab_name name;
	const struct collab_request request = { .name = &name, .action = action };
	const int err =
		name_split(head->name, cell_arena(call), &name, cell_error_slot(call));

	if (err)
		return err;
	return route_run_trusted(collab, call, &request, ret_reply);
}

static const char *place_of(struct cell_call *call, const struct kind *kind)
{
	return cell_arena_printf(cell_arena(call), "documents %s", kind->name);
}

/* ---- export ---- */

static int document_send(struct collab *collab, struct cell_call *call,
			 const struct kind *kind, const struct head *head,
			 struct ops_held_record_sink *out)
{
	struct ops_held_value value = { .name = "content", .form = OPS_HELD_VALUE_FORM_JSON };
	const struct ops_held_record record = { .place = place_of(call, kind),
						.id = head->name + strlen(kind->name) + 1,
						.n_values = 1,
						.values = &value };
	struct collab_reply reply = { 0 };
	int err;

	if (!record.place)
		return no_memory(cell_error_slot(call), "a name");
	err = head_run(collab, call, head, COLLAB_ACTION_SHOW, &reply);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	value.value = reply.output;
	value.n_value = reply.n_output;
	return ops_held_record_send(out, &record);
}

static int kind_find(struct collab *collab, struct cell_call *call, const struct kind *kind,
		     const struct ops_subject *subject, struct ops_held_record_sink *out)
{
	struct owned owned;
	int err = owned_list(call, kind, subject, &owned);

	for (size_t i = 0; !err && i < owned.n; i++)
		if (owned.heads[i].changed > subject->forgotten_us)
			err = document_send(collab, call, kind, &owned.heads[i], out);
	return err;
}

static int on_find(struct cell_call *call, void *collab, const struct ops_subject *in,
		   struct ops_held_record_sink *out)
{
	struct kinds kinds;
	int err = holder_check(call);

	if (err)
		return err;
	err = kinds_list(call, "", &kinds);
	for (size_t i = 0; !err && i < kinds.n; i++)
		err = kind_find(collab, call, &kinds.items[i], in, out);
	return err;
}

/* ---- forget ---- */

static int document_erase(struct collab *collab, struct cell_call *call,
			  const struct head *head, const struct ops_subject *subject,
			  struct ops_held_place *place)
{
	/* A newer document is of a new person, unless its key is gone too. */
	if (head->changed > subject->forgotten_us) {
		const int err = store_read(call, head, &(struct log){ 0 });

		if (err != CELL_NOT_FOUND)
			return err;
	}
	place->count++;
	return head_run(collab, call, head, COLLAB_ACTION_REMOVE,
			&(struct collab_reply){ 0 });
}

/* Only the owner knows whether "7-notes" is another person. */
static int similar_report(struct cell_call *call, const struct kind *kind,
			  const struct ops_subject *subject, struct ops_held_place_list *out)
{
	static const char *const more = "more such documents; see: cell collab list";
	struct owned owned;
	int err = owned_list(call, kind, subject, &owned);

	for (size_t i = 0; !err && i < MIN(owned.n_similar, SIMILAR_MAX); i++) {
		const char *id = owned.similar[i] + strlen(kind->name) + 1;
		const char *other =
			cell_arena_printf(cell_arena(call), "%s:%.*s", kind->subject,
					  (int)strcspn(id, "/"), id);
		const char *line = NULL;

		if (other)
			other = shell_word(cell_arena(call), other);
		if (other)
			line = cell_arena_printf(
				cell_arena(call),
				"the document %s, whose id only begins like this one; if it is of the same person, run: cell security forget %s",
				owned.similar[i], other);
		if (!line)
			return no_memory(cell_error_slot(call), "a report");
		err = cell_append(call, out->n_not_covered, out->not_covered, line);
	}
	if (err || owned.n_similar <= SIMILAR_MAX)
		return err;
	return cell_append(call, out->n_not_covered, out->not_covered, more);
}

static int subject_clear(struct collab *collab, struct cell_call *call,
			 const struct kind *kind, const struct ops_subject *subject,
			 struct ops_held_place *place)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct owned owned;
	int err = owned_list(call, kind, subject, &owned);

	for (size_t i = 0; !err && i < owned.n; i++)
		err = document_erase(collab, call, &owned.heads[i], subject, place);
	cell_rewind(call, mark);
	return err;
}

static int kind_clear(struct collab *collab, struct cell_call *call, const struct kind *kind,
		      const struct ops_subject_list *in, struct ops_held_place_list *out)
{
	struct ops_held_place place = { .place = place_of(call, kind), .outcome = "removed" };
	bool is_concerned = false;
	int err = 0;

	if (!place.place)
		return no_memory(cell_error_slot(call), "a name");
	for (size_t i = 0; !err && i < in->n_subjects; i++) {
		is_concerned |= is_of_kind(&in->subjects[i], kind);
		err = subject_clear(collab, call, kind, &in->subjects[i], &place);
		/* A sweep has many subjects, and nobody reads its report. */
		if (!err && in->n_subjects <= SIMILAR_MAX)
			err = similar_report(call, kind, &in->subjects[i], out);
	}
	if (err || !is_concerned)
		return err;
	return cell_append(call, out->n_places, out->places, place);
}

static int on_clear(struct cell_call *call, void *collab, const struct ops_subject_list *in,
		    struct ops_held_place_list *out)
{
	struct kinds kinds;
	int err = holder_check(call);

	if (err)
		return err;
	err = kinds_list(call, "", &kinds);
	for (size_t i = 0; !err && i < kinds.n; i++)
		err = kind_clear(collab, call, &kinds.items[i], in, out);
	return err;
}

const struct ops_holder_handlers holder_handlers = { .find = on_find, .clear = on_clear };
