/* The functions that change a member. */
#include "collab.h"
#include "retry.h"

#include <collab.cell.h>
#include <string.h>
#include <sys/random.h>

static struct collab_value integer_of(int64_t integer)
{
	return (struct collab_value){ .has_integer = true, .integer = integer };
}

static struct collab_value real_of(double real)
{
	return (struct collab_value){ .has_real = true, .real = real };
}

static struct collab_value value_of(enum cell_collab_type type, const void *from)
{
	switch (type) {
	case CELL_COLLAB_BOOL:
		return (struct collab_value){ .has_flag = true, .flag = *(const bool *)from };
	case CELL_COLLAB_INT32: return integer_of(*(const int32_t *)from);
	case CELL_COLLAB_UINT32: return integer_of(*(const uint32_t *)from);
	case CELL_COLLAB_INT64:
	case CELL_COLLAB_UINT64: return integer_of(*(const int64_t *)from);
	case CELL_COLLAB_FLOAT: return real_of(*(const float *)from);
	case CELL_COLLAB_DOUBLE: return real_of(*(const double *)from);
	default:
		return (struct collab_value){ .has_text = true,
					      .text = *(const char *const *)from ?: "" };
	}
}

/* All tries have one key, so only one of them counts. */
static int edit_send(struct cell_call *call, const struct cell_collab_member *member,
		     const char *id, const void *from, struct collab_edit edit)
{
	struct collab_value value = { 0 };
	uint64_t until_ns = 0;
	uint8_t key[16];
	int err;

	if (from)
		value = value_of(member->type, from);
	if (member->type == CELL_COLLAB_UINT64 && value.integer < 0)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "'%s' must be less than 2^63",
				   member->name);
	if (getentropy(key, sizeof key) < 0)
		return cell_fail(cell_error_slot(call), -errno, "making a key for an edit");
	edit.name = &(struct collab_name){ .program = member->program,
					   .kind = member->kind,
					   .id = id };
	edit.member = &(struct collab_member){ .name = member->name,
					       .shape = (enum collab_shape)member->shape };
	edit.value = from ? &value : NULL;
	edit.n_key = sizeof key;
	edit.key = key;
	do
		err = collab_members_change(call, &edit);
	while (should_retry(call, err, &until_ns));
	return denial_explain(call, err);
}

int cell_collab_set(struct cell_call *call, const struct cell_collab_member *member,
		    const char *id, const void *value)
{
	return edit_send(call, member, id, value,
			 (struct collab_edit){ .verb = COLLAB_VERB_SET });
}

int cell_collab_insert(struct cell_call *call, const struct cell_collab_member *member,
		       const char *id, size_t at, const void *value)
{
	const struct collab_edit edit = { .verb = COLLAB_VERB_INSERT, .at = at };

	return edit_send(call, member, id, value, edit);
}

int cell_collab_append(struct cell_call *call, const struct cell_collab_member *member,
		       const char *id, const void *value)
{
	return edit_send(call, member, id, value,
			 (struct collab_edit){ .verb = COLLAB_VERB_APPEND });
}

int cell_collab_delete(struct cell_call *call, const struct cell_collab_member *member,
		       const char *id, size_t at, size_t len)
{
	const struct collab_edit edit = { .verb = COLLAB_VERB_DELETE, .at = at, .len = len };

	return edit_send(call, member, id, NULL, edit);
}

int cell_collab_replace(struct cell_call *call, const struct cell_collab_member *member,
			const char *id, const char *old, const char *text)
{
	const struct collab_edit edit = { .verb = COLLAB_VERB_REPLACE, .old = old };

	return edit_send(call, member, id, &text, edit);
}
