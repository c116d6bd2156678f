/*
 * Updates do not say which type a root has, so a browser may put anything into any root. All
 * values leave yrs as JSON, because its other getters abort at a NUL.
 */
#include "members.h"

#include "splice.h"
#include "value.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <math.h>
#include <string.h>

struct root {
	Branch *branch;
	YTransaction *txn;
};

static void root_close(struct root *root)
{
	if (root->txn)
		ytransaction_commit(root->txn);
}

static int root_open(struct root *root, struct replica *replica, const char *kind,
		     const struct collab_member *member, struct cell_error *err)
{
	YDoc *doc = replica->doc;

	switch (member->shape) {
	case COLLAB_SHAPE_PLAIN: root->branch = ymap(doc, kind); break;
	case COLLAB_SHAPE_TEXT: root->branch = ytext(doc, member->name); break;
	case COLLAB_SHAPE_LIST: root->branch = yarray(doc, member->name); break;
	default: return cell_fail(err, CELL_INVALID_ARGUMENT, "it is not a stored member");
	}
	if (member->shape == COLLAB_SHAPE_TEXT && ytype_kind(root->branch) != Y_TEXT)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "it is not a Y.Text");
	/* yrs never ends its walk through an array that has the characters of an emoji. */
	if (member->shape == COLLAB_SHAPE_LIST &&
	    (ytype_kind(root->branch) != Y_ARRAY ||
	     replica_has_characters(replica, member->name)))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "it is not a Y.Array");
	root->txn = ydoc_write_transaction(doc, 0, NULL);
	return 0;
}

static int content_read(const struct root *root, const struct collab_member *member,
			struct cell_arena *arena, struct collab_content *ret_content,
			struct cell_error *err)
{
	const bool is_plain = member->shape == COLLAB_SHAPE_PLAIN;
	char *text = is_plain ? ymap_get_json(root->branch, root->txn, member->name)
			      : ybranch_json(root->branch, root->txn);
	json_auto_t *json = value_parse(text);

	ystring_destroy(text);
	if (!json && !is_plain)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "its content cannot be read");
	if (content_of_json(json, member->shape, arena, ret_content) < 0)
		return no_memory(err, "its content");
	return 0;
}

int typed_read(struct replica *replica, struct cell_bytes input, struct cell_arena *arena,
	       struct cell_bytes *ret_output, struct cell_error *err)
{
	struct collab_content *members;
	struct collab_query query;
	int r = message_decode(arena, &collab_query_type, input, &query, err);

	if (r < 0)
		return r;
	if (!query.name)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the query needs a name");
	members = cell_arena_calloc(arena, query.n_members + 1, sizeof *members);
	if (!members)
		return no_memory(err, "a document");
	for (size_t i = 0; i < query.n_members && !query.of_peers; i++) {
		const struct collab_member *member = &query.members[i];
		cell_cleanup(root_close) struct root root = { 0 };

		if (member->shape == COLLAB_SHAPE_PRESENCE)
			continue;
		r = root_open(&root, replica, query.name->kind, member, err)
			    ?: content_read(&root, member, arena, &members[i], err);
		/* Content of another type counts as absent. */
		if (r < 0 && r != CELL_INVALID_ARGUMENT)
			return cell_wrap(err, r, "member '%s'", member->name);
	}
	*ret_output = message_encode(arena, &collab_state_type,
				     &(struct collab_state){ .n_members = query.n_members,
							     .members = members });
	return ret_output->at ? 0 : no_memory(err, "a document");
}

/* ---- edits ---- */

static YInput input_of(const struct collab_value *value)
{
	if (value->has_text)
		return yinput_string(value->text);
	if (value->has_integer)
		return yinput_long(value->integer);
	if (value->has_real)
		return yinput_float(value->real);
	return value->has_flag ? yinput_bool(value->flag) : yinput_null();
}

static int plain_edit(const struct root *root, const struct collab_edit *edit,
		      struct cell_error *err)
{
	if (edit->verb != COLLAB_VERB_SET)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "it can only be set");
	if (edit->value) {
		const YInput input = input_of(edit->value);

		ymap_insert(root->branch, root->txn, edit->member->name, &input);
	} else {
		(void)ymap_remove(root->branch, root->txn, edit->member->name);
	}
	return 0;
}

static int list_edit(const struct root *root, const struct collab_edit *edit,
		     struct cell_error *err)
{
	const uint32_t n = yarray_len(root->branch);
	const uint64_t at = edit->verb == COLLAB_VERB_APPEND ? n : edit->at;
	const uint64_t len = edit->verb == COLLAB_VERB_SET ? n : edit->len;

	if ((unsigned)edit->verb > COLLAB_VERB_DELETE)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a list has no such edit");
	if (at > n || len > n - at)
		return cell_fail(err, CELL_OUT_OF_RANGE, "the list has only %u items", n);
	if (len)
		yarray_remove_range(root->branch, root->txn, (uint32_t)at, (uint32_t)len);
	if (edit->value) {
		const YInput input = input_of(edit->value);

		yarray_insert_range(root->branch, root->txn, (uint32_t)at, &input, 1);
	}
	return 0;
}

static int text_splice(const struct root *root, const struct collab_edit *edit,
		       struct cell_arena *arena, struct cell_error *err)
{
	struct collab_content content;
	struct splice splice;
	const char *text;
	int r = content_read(root, edit->member, arena, &content, err);

	if (r < 0)
		return r;
	text = content.values->text;
	if (utf16_units(text, strlen(text)) != ytext_len(root->branch, root->txn))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"it has embedded objects, so a program can only append to it");
	r = splice_plan(text, edit, &splice, err);
	if (r < 0)
		return r;
	text = cell_arena_strndup(arena, splice.text, splice.n_bytes);
	if (!text)
		return no_memory(err, "an edit");
	if (splice.len)
		ytext_remove_range(root->branch, root->txn, splice.at, splice.len);
	ytext_insert(root->branch, root->txn, splice.at, text, NULL);
	return 0;
}

static int member_edit(const struct root *root, const struct collab_edit *edit,
		       struct cell_arena *arena, struct cell_error *err)
{
	if (edit->value && !isfinite(edit->value->real))
		return cell_fail(err, CELL_OUT_OF_RANGE, "the number is not finite");
	if (edit->member->shape == COLLAB_SHAPE_PLAIN)
		return plain_edit(root, edit, err);
	if (edit->member->shape == COLLAB_SHAPE_LIST)
		return list_edit(root, edit, err);
	if (edit->value && !edit->value->has_text)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the value is not a text");
	if (edit->verb != COLLAB_VERB_APPEND || !edit->value)
		return text_splice(root, edit, arena, err);
	ytext_insert(root->branch, root->txn, ytext_len(root->branch, root->txn),
		     edit->value->text, NULL);
	return 0;
}

int typed_edit(struct replica *replica, struct cell_bytes input, struct cell_arena *arena,
	       struct cell_error *err)
{
	cell_cleanup(root_close) struct root root = { 0 };
	struct collab_edit edit;
	int r = message_decode(arena, &collab_edit_type, input, &edit, err);

	if (r < 0)
		return r;
	if (!edit.name || !edit.member)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the edit needs a name and a member");
	r = root_open(&root, replica, edit.name->kind, edit.member, err)
		    ?: member_edit(&root, &edit, arena, err);
	return r < 0 ? cell_wrap(err, r, "member '%s'", edit.member->name) : 0;
}
