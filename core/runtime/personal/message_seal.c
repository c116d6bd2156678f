/* Takes the personal values out of a message, and then seals them all. */
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/personal_message.h>
#include <cell/origin.h>
#include <cell/personal.h>

#define UUID_BYTES 16

struct value {
	struct cell_personal_member member; /* without its envelope */
	struct cell_bytes text;
	const char *subject;
	unsigned flags;
};

struct sealer {
	struct cell_call *call;
	enum cell_personal_mode mode;
	struct strbuf path, name; /* of the present field */
	unsigned depth;
	struct value *values;
	size_t n_values;
};

/* The nearest message that names a subject. */
struct owner {
	const struct cell_personal_plan *plan; /* or NULL */
	const char *subject;                   /* NULL if its id is not set */
};

static int out_of_memory(const struct sealer *it)
{
	return no_memory(cell_error_slot(it->call), "the personal members of a message");
}

/* ---- subjects ---- */

static uint64_t integer_of(struct part id)
{
	if (id.wire == 1)
		return cell_load_u64(id.at);
	if (id.wire == 5)
		return cell_load_u32(id.at);
	return id.wire == 0 ? id.value : 0;
}

static void integer_put(struct strbuf *out, enum field_type type, uint64_t value)
{
	switch (type) {
	case FIELD_INT32:
	case FIELD_SFIXED32: strbuf_put(out, "%" PRId32, (int32_t)value); break;
	case FIELD_INT64:
	case FIELD_SFIXED64: strbuf_put(out, "%" PRId64, (int64_t)value); break;
	case FIELD_SINT32:
	case FIELD_SINT64:
		strbuf_put(out, "%" PRId64, (int64_t)(value >> 1 ^ -(value & 1)));
		break;
	default: strbuf_put(out, "%" PRIu64, value);
	}
}

static void uuid_put(struct strbuf *out, const uint8_t *uuid)
{
	for (size_t i = 0; i < UUID_BYTES; i++)
		strbuf_put(out, "%s%02x", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "",
			   uuid[i]);
}

/* An id of zeros was most likely never set. Nobody would forget that subject. */
static int owner_find(const struct sealer *it, const struct cell_personal_plan *plan,
		      struct part message, struct owner *ret_owner)
{
	const struct part id = descriptor_get(message, plan->id.number);
	struct strbuf subject = strbuf_new(cell_arena(it->call));

	*ret_owner = (struct owner){ .plan = plan };
	if (cell_bytes_are_zero(id.at, part_len(&id)))
		return 0;
	if (plan->of)
		strbuf_put(&subject, "%s:", plan->of);
	if (plan->id.type == FIELD_STRING)
		strbuf_add(&subject, (const char *)id.at, part_len(&id));
	else if (plan->id.type == FIELD_BYTES && part_len(&id) == UUID_BYTES)
		uuid_put(&subject, id.at);
	else if (integer_of(id))
		integer_put(&subject, plan->id.type, integer_of(id));
	if (subject.failed)
		return out_of_memory(it);
	if (strlen(subject.text) == subject.len && cell_personal_is_subject(subject.text))
		ret_owner->subject = subject.text;
	return 0;
}

int cell_personal_subject_of(struct cell_call *call, const struct cell_personal_plan *plan,
			     struct cell_bytes message, const char **ret_subject)
{
	const struct sealer it = { .call = call };
	struct cell_bytes members = cell_personal_members_take(&message);
	struct cell_personal_member member;
	struct cell_personal_label label;
	struct owner owner = { 0 };

	if (plan && plan->id.number &&
	    owner_find(&it, plan, descriptor_of(message.at, message.len), &owner) < 0)
		return cell_error(call)->code;
	*ret_subject = owner.subject;
	while (!*ret_subject && cell_personal_members_next(&members, &member)) {
		if (!cell_personal_peek(member.envelope, &label) ||
		    strstr(label.subject, "/" PERSONAL_ENCRYPTED_KIND ":"))
			continue;
		*ret_subject = cell_arena_strdup(cell_arena(call), label.subject);
		if (!*ret_subject)
			return out_of_memory(&it);
	}
	return 0;
}

/* The present value has no subject. */
static int owner_miss(const struct sealer *it, const struct owner *owner)
{
	if (it->mode == CELL_PERSONAL_SEAL_OR_OMIT) {
		cell_log(CELL_LOG_WARN, "personal", "not_stored",
			 "member=%s reason=\"it has no subject\"", it->name.text);
		return 0;
	}
	if (!owner->plan)
		return cell_refuse_as(it->call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "'%s' is personal, so its message needs "
				      "security::subject to be stored",
				      it->name.text);
	return cell_refuse_as(
		it->call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
		"'%s' is personal, but %s.%s does not hold the id of its subject",
		it->name.text, owner->plan->name, owner->plan->id.name);
}

/* ---- taking the values out ---- */

static struct cell_bytes copy_of(const struct strbuf *buf)
{
	return (struct cell_bytes){ .at = arena_copy(buf->arena, buf->text, buf->len),
				    .len = buf->len };
}

static int value_take(struct sealer *it, const struct personal_field *field,
		      const struct owner *owner, struct part part)
{
	struct cell_arena *arena = cell_arena(it->call);
	struct value *value;

	if (it->mode == CELL_PERSONAL_OMIT)
		return 0;
	if (!field->store && !owner->subject)
		return owner_miss(it, owner);
	value = array_push(arena, it->values, it->n_values);
	if (!value)
		return out_of_memory(it);
	*value = (struct value){ .member = { .path = copy_of(&it->path),
					     .name = copy_of(&it->name),
					     .type = field->type,
					     .wire = part.wire },
				 .text = personal_value_of(part),
				 .subject = owner->subject,
				 .flags = field->is_audited ? CELL_PERSONAL_AUDITED : 0 };
	if (field->store)
		value->subject = cell_arena_printf(arena, "%s/" PERSONAL_ENCRYPTED_KIND ":1",
						   field->store);
	if (!value->member.path.at || !value->member.name.at || !value->subject)
		return out_of_memory(it);
	return 0;
}

static int message_strip(struct sealer *it, const struct cell_personal_plan *plan,
			 struct owner owner, struct cell_bytes *message);

/* PART is the occurrence INDEX of FIELD. OUT gets the rest of it. */
static int part_strip(struct sealer *it, const struct personal_field *field,
		      const struct owner *owner, struct part part, size_t index,
		      struct strbuf *out)
{
	const size_t path_len = it->path.len, name_len = it->name.len;
	struct cell_bytes inner = personal_value_of(part);
	int err;

	personal_varint_put(&it->path, field->number);
	strbuf_put(&it->name, "%s%s", name_len ? "." : "", field->name);
	if (field->inner) {
		personal_varint_put(&it->path, index);
		it->depth++;
		err = message_strip(it, field->inner, *owner, &inner);
		it->depth--;
		personal_field_put(out, field->number, 2, inner);
	} else {
		err = value_take(it, field, owner, part);
	}
	it->path.len = path_len;
	it->name.len = name_len;
	return err;
}

static bool plan_has(const struct cell_personal_plan *plan, uint32_t number)
{
	for (size_t i = 0; i < plan->n_fields; i++)
		if (plan->fields[i].number == number)
			return true;
	return false;
}

/* It goes field by field, so the members of one inner message follow each other. */
static int message_strip(struct sealer *it, const struct cell_personal_plan *plan,
			 struct owner owner, struct cell_bytes *message)
{
	const struct part whole = descriptor_of(message->at, message->len);
	struct strbuf out = strbuf_new(cell_arena(it->call));
	struct part rest = whole, other;
	int err = 0;

	while (descriptor_next(&rest, 0, &other))
		if (other.field != PERSONAL_FIELD && !plan_has(plan, other.field))
			personal_field_put(&out, other.field, other.wire,
					   personal_value_of(other));
	if (part_len(&rest) || it->depth > CELL_NESTING_MAX)
		return cell_refuse(it->call, CELL_INVALID_ARGUMENT, "this is no valid %s",
				   plan->name);
	if (plan->id.number)
		err = owner_find(it, plan, whole, &owner);
	for (size_t i = 0; !err && i < plan->n_fields; i++) {
		const struct personal_field *field = &plan->fields[i];
		struct part part;

		rest = whole;
		for (size_t k = 0; !err && descriptor_next(&rest, field->number, &part); k++)
			err = part_strip(it, field, &owner, part, k, &out);
	}
	if (err)
		return err;
	if (out.failed || it->path.failed || it->name.failed)
		return out_of_memory(it);
	*message = personal_bytes_of(&out);
	return 0;
}

/* ---- sealing them ---- */

/* Get the keys of the next values from FIRST on, with one call. */
static int keys_prepare(const struct sealer *it, size_t first)
{
	const char *subjects[PERSONAL_KEYS_BATCH];
	size_t n = 0;

	for (; n < PERSONAL_KEYS_BATCH && first + n < it->n_values; n++)
		subjects[n] = it->values[first + n].subject;
	return cell_personal_prepare_seal(it->call, subjects, n, 0);
}

static int values_seal(const struct sealer *it, struct strbuf *members)
{
	for (size_t i = 0; i < it->n_values; i++) {
		struct value *value = &it->values[i];
		int err = i % PERSONAL_KEYS_BATCH ? 0 : keys_prepare(it, i);

		if (err)
			return err;
		err = cell_personal_seal(it->call, value->subject, value->flags, value->text,
					 &value->member.envelope);
		if (err == CELL_FAILED_PRECONDITION) /* the subject is forgotten */
			continue;
		if (err)
			return err;
		personal_member_put(members, &value->member);
	}
	return 0;
}

int cell_personal_seal_message(struct cell_call *call, const struct cell_personal_plan *plan,
			       enum cell_personal_mode mode, struct cell_bytes *message)
{
	struct strbuf members = { .arena = cell_arena(call) };
	struct sealer it = { .call = call, .mode = mode };
	struct cell_bytes rest = *message;
	int err;

	if (!plan || !plan->n_fields)
		return 0;
	it.path = strbuf_new(members.arena);
	it.name = strbuf_new(members.arena);
	err = message_strip(&it, plan, (struct owner){ 0 }, &rest)
		      ?: values_seal(&it, &members);
	if (err)
		return err;
	if (members.failed ||
	    !personal_members_prepend(members.arena, personal_bytes_of(&members), &rest))
		return out_of_memory(&it);
	*message = rest;
	return 0;
}
