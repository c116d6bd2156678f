/* Puts each sealed member back at the place that its path names. */
#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_message.h>
#include <cell/origin.h>
#include <cell/personal.h>

#define HIDDEN "(secret)"
/* A writer visits each field of a message once. More visits would only cost us memory. */
#define COPIES_MAX 256

struct opener {
	struct cell_call *call;
	bool hides;
	struct cell_personal_member member; /* the present one */
	bool has_member;
	struct cell_bytes later;
	size_t n_opened;
	size_t room_bytes; /* for further copies */
};

/* The next step of a path. */
struct step {
	uint64_t field, index;
	bool is_last;           /* it has no index */
	struct cell_bytes path; /* up to its end */
};

static int damaged(const struct opener *it)
{
	return cell_refuse_as(it->call, CELL_ORIGIN_SERVER, CELL_DATA_LOSS,
			      "the sealed members of a message are damaged");
}

/* False unless the present member lies inside the message at PATH. */
static bool step_read(const struct opener *it, struct cell_bytes path, struct step *ret_step)
{
	struct cell_bytes rest = it->member.path;

	if (!it->has_member || rest.len <= path.len ||
	    memcmp(rest.at, path.at, path.len) != 0)
		return false;
	rest.at += path.len;
	rest.len -= path.len;
	*ret_step = (struct step){ .path = it->member.path };
	if (!personal_varint_take(&rest, &ret_step->field))
		return false;
	ret_step->is_last = !rest.len;
	if (rest.len && !personal_varint_take(&rest, &ret_step->index))
		return false;
	ret_step->path.len -= rest.len;
	return true;
}

/* Get the keys of the next members with one call. */
static int keys_prepare(const struct opener *it)
{
	struct cell_bytes envelopes[PERSONAL_KEYS_BATCH] = { it->member.envelope };
	struct cell_bytes later = it->later;
	struct cell_personal_member member;
	size_t n = 1;

	while (n < PERSONAL_KEYS_BATCH && cell_personal_members_next(&later, &member))
		envelopes[n++] = member.envelope;
	return cell_personal_prepare_open(it->call, envelopes, n);
}

/* Without its schema, each part of a struct may be a text or another struct. */
static void texts_note(struct cell_call *call, struct part message, unsigned depth)
{
	struct part part;

	while (depth < CELL_NESTING_MAX && descriptor_next(&message, 0, &part)) {
		if (part.wire != 2)
			continue;
		if (cell_text_is_valid(part.at, part_len(&part)))
			personal_text_note(call, personal_value_of(part));
		texts_note(call, part, depth + 1);
	}
}

/* `at` of *VALUE stays NULL if the member is absent. */
static int value_open(struct opener *it, struct cell_bytes *value)
{
	const enum field_type type = it->member.type;
	int err;

	if (it->hides) {
		if (type == FIELD_STRING || type == FIELD_BYTES)
			*value = (struct cell_bytes){ .at = (const uint8_t *)HIDDEN,
						      .len = strlen(HIDDEN) };
		return 0;
	}
	err = it->n_opened % PERSONAL_KEYS_BATCH ? 0 : keys_prepare(it);
	if (err)
		return err;
	err = cell_personal_open(it->call, it->member.envelope, value);
	if (err || !value->at)
		return err;
	if (type == FIELD_STRING)
		personal_text_note(it->call, *value);
	if (type == FIELD_MESSAGE)
		texts_note(it->call, descriptor_of(value->at, value->len), 0);
	return 0;
}

static int member_put(struct opener *it, uint32_t field, struct strbuf *out)
{
	struct cell_bytes value = { 0 };
	const int err = value_open(it, &value);

	if (err)
		return err;
	if (value.at)
		personal_field_put(out, field, it->member.wire, value);
	it->n_opened++;
	it->has_member = cell_personal_members_next(&it->later, &it->member);
	return 0;
}

static int message_fill(struct opener *it, struct cell_bytes path, unsigned depth,
			struct cell_bytes *message);

/* Fill the messages that are the FIELD of OUT. */
static int inner_fill(struct opener *it, struct cell_bytes path, unsigned depth,
		      uint64_t field, struct strbuf *out)
{
	struct part rest = descriptor_of(out->text, out->len), part;
	const size_t n_before = it->n_opened;
	uint64_t index = 0;

	if (depth > CELL_NESTING_MAX || out->len > it->room_bytes)
		return damaged(it);
	it->room_bytes -= out->len;
	*out = strbuf_new(out->arena);
	while (descriptor_next(&rest, 0, &part)) {
		struct cell_bytes value = personal_value_of(part);
		struct step step;

		if (part.field == field && part.wire == 2 && step_read(it, path, &step) &&
		    step.field == field && !step.is_last && step.index == index++) {
			const int err = message_fill(it, step.path, depth + 1, &value);

			if (err)
				return err;
		}
		personal_field_put(out, part.field, part.wire, value);
	}
	return part_len(&rest) || it->n_opened == n_before ? damaged(it) : 0;
}

/* *MESSAGE is at PATH. */
static int message_fill(struct opener *it, struct cell_bytes path, unsigned depth,
			struct cell_bytes *message)
{
	struct strbuf out = strbuf_new(cell_arena(it->call));
	struct step step;

	strbuf_add(&out, (const char *)message->at, message->len);
	while (!out.failed && step_read(it, path, &step)) {
		int err;

		if (step.is_last)
			err = member_put(it, (uint32_t)step.field, &out);
		else
			err = inner_fill(it, path, depth, step.field, &out);
		if (err)
			return err;
	}
	if (out.failed)
		return no_memory(cell_error_slot(it->call), "a message");
	*message = personal_bytes_of(&out);
	return 0;
}

int personal_message_show(struct cell_call *call, bool shows_secrets,
			  struct cell_bytes *message)
{
	struct opener it = { .call = call,
			     .hides = !shows_secrets,
			     .room_bytes = COPIES_MAX * message->len };
	struct cell_bytes rest = *message;
	int err;

	it.later = cell_personal_members_take(&rest);
	if (!it.later.len)
		return 0;
	if (rest.len && *rest.at == *PERSONAL_MUST_OPEN)
		rest = (struct cell_bytes){ .at = rest.at + 1, .len = rest.len - 1 };
	it.has_member = cell_personal_members_next(&it.later, &it.member);
	err = message_fill(&it, (struct cell_bytes){ .at = rest.at }, 0, &rest);
	if (err)
		return err;
	if (it.has_member || it.later.len)
		return damaged(&it);
	*message = rest;
	return 0;
}

int cell_personal_open_message(struct cell_call *call, struct cell_bytes *message)
{
	if (!cell_personal_message_is_sealed(*message))
		return 0;
	return personal_message_show(call, true, message);
}

int cell_personal_decode(struct cell_call *call, const struct cell_message_type *type,
			 struct cell_bytes bytes, void *ret_message)
{
	const int err = cell_personal_open_message(call, &bytes);

	if (err)
		return err;
	return type->decode(ret_message, bytes.at, bytes.len, 0, cell_arena(call),
			    cell_error_slot(call));
}
