/* stream::topic, ::subscribe and ::publish. The generated code calls client/topic.c. */
#include "answer.h"
#include "stream.h"

#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/macro_exact.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/text.h>
#include <cell/internal/units.h>
#include <stdio.h>

#define RETENTION_MIN_NS UINT64_C(1000000000)

/* A source needs no further header. */
static const char prototypes[] =
	"int cell_topic_publish(struct cell_call *, const char *, const char *, size_t, bool *,\n"
	"\tconst struct cell_message_type *, const void *, const char *, ...);\n";

struct topic_arguments {
	const char *name, *key, *retention, *replicate;
	const char *const *writers, *const *readers;
	bool seal;
	/* What check() makes of them. */
	const struct macro_type *type;
	const char *key_arguments; /* of a printf */
	struct cell_bytes declared;
	bool is_forwarded; /* to the function that stream::topic made */
};

struct group_arguments {
	const char *topic, *group;
	int64_t parallel, retries, timeout_ms, backoff_ms;
	bool broadcast;
	struct stream_subscription mark;
	struct fields fields;
};

/* ---- reading structs ---- */

static const struct macro_attribute *attribute_of(const struct macro_type *type,
						  const char *ns, const char *name)
{
	return type ? cell_macro_find(type->attributes, type->n_attributes, ns, name) : NULL;
}

/* The message that a parameter points to: the request, or with IS_OUTPUT the reply. */
static const struct macro_type *message_find(struct cell_macro_work *work, bool is_output)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++)
		if (cell_macro_is_output(work, i) == is_output &&
		    attribute_of(cell_macro_pointee(work, i), "cell", "message"))
			return cell_macro_pointee(work, i);
	return NULL;
}

/* In the words of fit.c. */
static const char *kind_of(struct cell_macro_work *work,
			   const struct cell_macro_member *member)
{
	static const char *const kinds[] = {
		[CELL_MEMBER_BOOL] = "bool",      [CELL_MEMBER_INT32] = "int32",
		[CELL_MEMBER_UINT32] = "uint32",  [CELL_MEMBER_INT64] = "int64",
		[CELL_MEMBER_UINT64] = "uint64",  [CELL_MEMBER_FLOAT] = "float",
		[CELL_MEMBER_DOUBLE] = "double",  [CELL_MEMBER_ENUM] = "enum",
		[CELL_MEMBER_TEXT] = "string",    [CELL_MEMBER_CHARS] = "string",
		[CELL_MEMBER_BYTES] = "bytes",    [CELL_MEMBER_BLOCK] = "bytes",
		[CELL_MEMBER_STRUCT] = "message", [CELL_MEMBER_POINTER] = "message",
	};

	if (macro_exact_name(work, member->value))
		return "string";
	return cell_macro_is_time(work, member->value) ? "time" : kinds[member->kind];
}

/* SEALS: the topic has `seal`. */
static bool is_sealed(const struct cell_macro_work *work, const struct macro_member *member,
		      bool seals)
{
	return macro_pii(work, member) || (seals && macro_is_encrypted(work, member));
}

static int fields_read(struct cell_macro_work *work, const struct macro_type *type,
		       const char *prefix, unsigned depth, bool seals, struct fields *fields)
{
	int r = 0;

	if (!prefix)
		return -ENOMEM;
	type = macro_fields(cell_macro_request(work), type);
	for (size_t i = 0;
	     r == 0 && type && i < type->n_members && fields->n < FIT_FIELDS_MAX;) {
		struct cell_macro_member member;

		r = cell_macro_member(work, type, &i, &member);
		if (r < 0)
			return r;
		r = fields_add(cell_macro_call(work), fields, prefix, member.at->name,
			       member.is_repeated, kind_of(work, &member));
		if (r == 0)
			fields_seal_last(fields, is_sealed(work, member.at, seals));
		if (r == 0 && depth < FIT_DEPTH_MAX &&
		    strcmp(kind_of(work, &member), "message") == 0)
			r = fields_read(work, cell_macro_plain_type(work, member.value),
					cell_macro_printf(work, "%s%s.", prefix,
							  member.at->name),
					depth + 1, seals, fields);
	}
	return r;
}

/* The former name that the attribute `renamed` of any namespace gives, or NULL. */
static const char *renamed_from(const struct macro_member *member)
{
	for (size_t i = 0; i < member->n_attributes; i++)
		if (strcmp(member->attributes[i].name, "renamed") == 0 &&
		    member->attributes[i].n_values == 1)
			return member->attributes[i].values->text;
	return NULL;
}

static int renames_walk(struct cell_macro_work *work, const struct topic *topic,
			const struct macro_type *type, const char *parent, unsigned depth,
			unsigned *budget)
{
	int r = 0;

	type = macro_fields(cell_macro_request(work), type);
	for (size_t i = 0; r == 0 && type && i < type->n_members && *budget;) {
		struct stream_rename rename = { .parent = parent };
		struct cell_macro_member member;
		size_t first = i;

		--*budget;
		r = cell_macro_member(work, type, &i, &member);
		if (r < 0)
			return r;
		rename.to = member.at->name;
		for (; !rename.from && first < i; first++)
			rename.from = renamed_from(&type->members[first]);
		if (rename.from)
			r = topic_note_rename(cell_macro_self(work), cell_macro_call(work),
					      topic, rename);
		if (r == 0 && depth < FIT_DEPTH_MAX &&
		    strcmp(kind_of(work, &member), "message") == 0)
			r = renames_walk(work, topic,
					 cell_macro_plain_type(work, member.value), rename.to,
					 depth + 1, budget);
	}
	return r;
}

/*
 * A topic may have JSON before any program has run. No schema then shows a rename, and a
 * declaration cannot carry it, as locks keep its bytes. So the expansion tells the topic. A
 * subscriber speaks only for a topic that no program has declared.
 */
static int renames_note(struct cell_macro_work *work, const char *name,
			const struct macro_type *type, bool is_subscriber)
{
	const struct topic *topic;

	if (!facts_caller_is(cell_macro_call(work), "macro"))
		return 0;
	topic = topic_named(cell_macro_self(work), name);
	if (!topic || topic->type || (is_subscriber && topic->declared.n_fields))
		return 0;
	return renames_walk(work, topic, type, "", 0, &(unsigned){ FIT_FIELDS_MAX });
}

static int refuse_argument(struct cell_macro_work *work, const struct macro_attribute *mine,
			   const char *argument, const char *text)
{
	return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, argument), "%s",
				 text);
}

/* A key is text, so that other programs can read it. */
static const char *key_print(struct cell_macro_work *work,
			     const struct cell_macro_member *member)
{
	const char *name = member->at->name;

	if (member->is_repeated || member->has || cell_macro_is_time(work, member->value))
		return NULL;
	switch (member->kind) {
	case CELL_MEMBER_INT32:
	case CELL_MEMBER_INT64:
		return cell_macro_printf(work, "\"%%lld\", (long long)message->%s", name);
	case CELL_MEMBER_UINT32:
	case CELL_MEMBER_UINT64:
		return cell_macro_printf(work, "\"%%llu\", (unsigned long long)message->%s",
					 name);
	case CELL_MEMBER_TEXT:
		return cell_macro_printf(work, "\"%%s\", message->%s ? message->%s : \"\"",
					 name, name);
	case CELL_MEMBER_CHARS:
		return cell_macro_printf(work, "\"%%.%" PRIu64 "s\", message->%s",
					 member->length, name);
	default: return NULL;
	}
}

static int key_read(struct cell_macro_work *work, const struct macro_attribute *mine,
		    struct topic_arguments *it)
{
	struct cell_macro_member member;

	it->key_arguments = "\"%s\", \"\"";
	if (!it->key)
		return 0;
	for (size_t i = 0; i < it->type->n_members;) {
		if (cell_macro_member(work, it->type, &i, &member) < 0)
			return CELL_INVALID_ARGUMENT;
		if (strcmp(member.at->name, it->key) != 0)
			continue;
		if (cell_macro_find(member.at->attributes, member.at->n_attributes, "cell",
				    "secret") ||
		    is_sealed(work, member.at, it->seal))
			return refuse_argument(work, mine, "key",
					       "a key is shown, so it cannot be secret");
		it->key_arguments = key_print(work, &member);
		if (!it->key_arguments)
			return refuse_argument(
				work, mine, "key",
				"a key is an integer or a text that is always there");
		return 0;
	}
	return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "key"),
				 "struct %s has no member '%s'", it->type->tag, it->key);
}

/* Fills `key_arguments` and `declared`. SETTINGS may be NULL. */
static int topic_read(struct cell_macro_work *work, const struct macro_attribute *mine,
		      struct topic_arguments *it, const struct stream_settings *settings)
{
	struct stream_topic topic = { .name = it->name,
				      .settings = settings,
				      .program = cell_macro_request(work)->program };
	struct fields fields = { 0 };
	struct cell_error why;
	int r;

	if (topic_name_check(it->name, &why) < 0)
		return refuse_argument(work, mine, "name", why.text);
	r = macro_need_subject(work, mine, it->type)
		    ?: fields_read(work, it->type, "", 0, it->seal, &fields);
	if (r < 0)
		return r;
	r = key_read(work, mine, it);
	if (r < 0)
		return r;
	topic.n_fields = fields.n;
	topic.fields = fields.items;
	it->declared =
		message_encode(cell_arena(cell_macro_call(work)), &stream_topic_type, &topic);
	return it->declared.at ? 0 : -ENOMEM;
}

/* ---- writing C ---- */

static const char *literal_of(struct cell_macro_work *work, struct cell_bytes bytes)
{
	char *text = cell_arena_alloc(cell_arena(cell_macro_call(work)), 4 * bytes.len + 32);
	char *at = text;

	if (!text)
		return NULL;
	*at++ = '"';
	for (size_t i = 0; i < bytes.len; i++) {
		const uint8_t c = bytes.at[i];

		if ((c >= 'a' && c <= 'z') || c == '_' || c == ' ')
			*at++ = (char)c;
		else
			at += sprintf(at, "\\%03o", c);
	}
	(void)sprintf(at, "\", %zu", bytes.len);
	return text;
}

static const char publisher[] =
	"__attribute__((unused)) static inline int $function$(struct cell_call *call,\n"
	"\tconst struct $tag$ *message)\n"
	"{\n\tstatic bool is_declared;\n\n"
	"\treturn cell_topic_publish(call, \"$name$\",\n\t\t$declared$,\n"
	"\t\t&is_declared, &cell_$tag$_type, message, $key$);\n}\n\n";

static int topic_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const struct topic_arguments *it, struct cell_piece *piece,
		     const char *function)
{
	const char *declared = literal_of(work, it->declared);
	const char *title = cell_macro_printf(work, "topic %s", it->name);
	const char *const words[] = { "function", function, "tag", it->type->tag,
				      "declared", declared, "key", it->key_arguments,
				      "name",     it->name, NULL };

	if (!function || !declared || !title)
		return -ENOMEM;
	cell_piece_template(piece, publisher, words);
	return renames_note(work, it->name, it->type, false)
		       ?: cell_macro_declare(work, mine, title, it->declared.at,
					     it->declared.len);
}

/* A program provisions what it declares when it starts. */
static int use_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const void *)
{
	return cell_plan_use(work, mine, "stream", "macro");
}

/* ---- stream::topic ---- */

static bool is_mode(const struct topic_arguments *it, const char *mode)
{
	return it->replicate && strcmp(it->replicate, mode) == 0;
}

static int topic_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       void *arguments, struct cell_wrapper *)
{
	struct topic_arguments *it = arguments;
	uint64_t ns = 0;

	it->type = cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	if (!cell_macro_has(work, "cell", "message"))
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' needs the attribute cell::message",
					 it->type->tag);
	if (strcmp(it->retention, "forever") != 0 &&
	    (cell_duration_parse(it->retention, &ns) < 0 || ns < RETENTION_MIN_NS))
		return refuse_argument(
			work, mine, "retention",
			"write a time of at least a second, such as \"12h\" or "
			"\"7d\", or \"forever\"");
	return topic_read(work, mine, it,
			  &(struct stream_settings){ .key = it->key,
						     .retention_ms = ns / 1000000,
						     .is_replicated = is_mode(it, "raft"),
						     .is_local = is_mode(it, "local"),
						     .n_writers = strings_count(it->writers),
						     .writers = it->writers,
						     .n_readers = strings_count(it->readers),
						     .readers = it->readers });
}

static int topic_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const void *arguments)
{
	const struct topic_arguments *it = arguments;
	int r = use_plan(work, mine, NULL);

	if (r == 0 && it->seal)
		r = macro_seal_plan(work, mine, it->type, NULL);
	if (r < 0)
		return r;
	r = answer_remember(it->name, it->declared);
	if (r < 0)
		return r;
	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_publish",
				cell_macro_declaration(work)->name);
}

static int topic_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	/* The codec of cell::message follows at the end of the file. */
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	const char *tag = cell_macro_declaration(work)->name;
	const struct topic_arguments *it = arguments;
	const int r = it->seal ? macro_seal_expand(work, mine, it->type, NULL) : 0;

	if (r < 0)
		return r;
	cell_piece_put(piece, "static const struct cell_message_type cell_%s_type;\n", tag);
	return topic_put(work, mine, arguments, piece,
			 cell_macro_printf(work, "%s_publish", tag));
}

/* ---- stream::publish ---- */

static const char *topic_named_by(const struct macro_attribute *attribute)
{
	for (size_t i = 0; attribute && i < attribute->n_values; i++)
		if (!*attribute->values[i].name ||
		    strcmp(attribute->values[i].name, "name") == 0)
			return attribute->values[i].text;
	return "";
}

static int publish_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			 void *arguments, struct cell_wrapper *)
{
	struct topic_arguments *it = arguments;

	it->type = cell_macro_has(work, "cell", "handler") ? message_find(work, true) : NULL;
	if (!it->type)
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' must be a handler whose reply is one message",
					 cell_macro_declaration(work)->name);
	it->is_forwarded = strcmp(topic_named_by(attribute_of(it->type, "stream", "topic")),
				  it->name) == 0;
	if (it->is_forwarded && it->key)
		return refuse_argument(work, mine, "key",
				       "the stream::topic of the reply names the key");
	return topic_read(work, mine, it, NULL);
}

static int publish_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			const void *arguments)
{
	const struct topic_arguments *it = arguments;

	return use_plan(work, mine, NULL) ?: answer_remember(it->name, it->declared);
}

static int publish_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const void *arguments)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_BEFORE, MACRO_PIECE_KIND_INLINE);
	const struct topic_arguments *it = arguments;
	const char *name = cell_macro_declaration(work)->name;
	const char *function;
	int r = 0;

	if (it->is_forwarded) {
		function = cell_macro_printf(work, "%s_publish", it->type->tag);
	} else {
		function = cell_macro_printf(work, "cell_topic_reply_%s", name);
		r = topic_put(work, mine, it, piece, function);
	}
	cell_piece_put(piece,
		       "static int cell_topic_after_%s(struct cell_call *call, int err,\n"
		       "\tconst struct %s *reply)\n"
		       "{\n\treturn err ? err : %s(call, reply);\n}\n",
		       name, it->type->tag, function ?: "");
	return r;
}

/* ---- stream::subscribe ---- */

static const char feed[] =
	"int cell_feed_put(struct cell_call *, int, const char *, const struct cell_message_type *,\n"
	"\tconst void *);\n"
	"int cell_feed_listen(struct cell_call *, const char *);\n"
	"int cell_feed_wait(struct cell_call *, const char *, const struct cell_message_type *, void *);\n"
	"int cell_feed_resume(struct cell_call *, const char *, const char *, const char *, const char *);\n"
	"const char *cell_feed_id(struct cell_call *, const char *);\n"
	"static const struct cell_message_type cell_$tag$_type;\n"
	"static const char cell_feed_of_$name$[] = \"$name$\";\n\n"
	"__attribute__((unused)) static inline int $name$_listen(struct cell_call *call)\n"
	"{\n\treturn cell_feed_listen(call, cell_feed_of_$name$);\n}\n\n"
	"__attribute__((unused)) static inline int $name$_resume(struct cell_call *call,\n"
	"\tconst char *after)\n"
	"{\n\treturn cell_feed_resume(call, cell_feed_of_$name$, \"$topic$\", \"$group$\", after);\n}\n\n"
	"__attribute__((unused)) static inline const char *$name$_id(struct cell_call *call)\n"
	"{\n\treturn cell_feed_id(call, cell_feed_of_$name$);\n}\n\n"
	"__attribute__((unused)) static inline int $name$_wait(struct cell_call *call,\n"
	"\tstruct $tag$ *ret_message)\n"
	"{\n\treturn cell_feed_wait(call, cell_feed_of_$name$, &cell_$tag$_type, ret_message);\n}\n\n";

/* The wrapper stands outside of retries and transactions, so it sees the final result. */
static int broadcast_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			   struct group_arguments *it, struct cell_wrapper *wrapper)
{
	const struct macro_type *type = message_find(work, false);
	size_t i = 1;

	if (it->parallel > 1)
		return refuse_argument(
			work, mine, "parallel",
			"a broadcast keeps the order, so it has no `parallel`");
	if (!type)
		return refuse_argument(work, mine, "broadcast",
				       "the function must take a struct with cell::message");
	if (!cell_macro_argument(work, mine, "retries"))
		it->mark.retries = 0;
	while (cell_macro_pointee(work, i) != type)
		i++;
	wrapper->order = CELL_ORDER_TRACE + 900;
	wrapper->after = cell_macro_printf(
		work,
		"cell_feed_put($CALL$, $RESULT$, cell_feed_of_$NOUN$, &cell_%s_type, %s)",
		type->tag, cell_macro_parameter_name(work, i));
	return wrapper->after ? 0 : -ENOMEM;
}

static void feed_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const struct stream_subscription *mark)
{
	const char *const words[] = { "name",  cell_macro_declaration(work)->name,
				      "tag",   message_find(work, false)->tag,
				      "topic", mark->topic,
				      "group", mark->group,
				      NULL };

	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_BEFORE,
				       MACRO_PIECE_KIND_INLINE),
			    feed, words);
}

static int subscribe_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			   void *arguments, struct cell_wrapper *wrapper)
{
	const char *service = cell_macro_service(work);
	struct group_arguments *it = arguments;
	struct cell_error why;

	it->mark = (struct stream_subscription){
		.topic = it->topic,
		.group = it->group
				 ?: cell_macro_printf(work, "%s-%s", service ?: "cell",
						      cell_macro_declaration(work)->name),
		.parallel = (uint32_t)it->parallel,
		.has_retries = true,
		.retries = (uint32_t)it->retries,
		.timeout_ms = (uint32_t)it->timeout_ms,
		.backoff_ms = (uint32_t)it->backoff_ms,
		.broadcast = it->broadcast,
	};
	if (!it->mark.group)
		return -ENOMEM;
	if (topic_name_check(it->topic, &why) < 0)
		return refuse_argument(work, mine, "topic", why.text);
	if (group_name_check(it->mark.group, &why) < 0)
		return refuse_argument(work, mine, "group", why.text);
	if (it->broadcast && broadcast_check(work, mine, it, wrapper) < 0)
		return CELL_INVALID_ARGUMENT;
	return fields_read(work, message_find(work, false), "", 0, false, &it->fields);
}

static int subscribe_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
			  const void *arguments)
{
	static const char *const verbs[] = { "listen", "resume", "id", "wait" };
	const char *name = cell_macro_declaration(work)->name;
	const struct group_arguments *it = arguments;
	int r = use_plan(work, mine, NULL);

	if (r < 0 || !it->broadcast)
		return r;
	for (size_t i = 0; r >= 0 && i < sizeof verbs / sizeof *verbs; i++)
		r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_%s", name,
				     verbs[i]);
	return r;
}

static int subscribe_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			    const void *arguments)
{
	const struct group_arguments *it = arguments;
	const char *program = cell_macro_request(work)->program;
	const struct topics_group group = { .settings = &it->mark,
					    .cell = *program ? program
							     : cell_macro_service(work),
					    .n_fields = it->fields.n,
					    .fields = it->fields.items };
	const struct cell_bytes body =
		message_encode(cell_arena(cell_macro_call(work)), &topics_group_type, &group);
	const char *title =
		cell_macro_printf(work, "group %s of %s", it->mark.group, it->topic);
	const struct cell_mark mark = { .number = MARK_SUBSCRIBE,
					.type = &stream_subscription_type,
					.value = &it->mark };
	int r;

	if (!body.at || !title)
		return -ENOMEM;
	if (renames_note(work, it->topic, message_find(work, false), true) < 0)
		return cell_error(cell_macro_call(work))->code;
	r = cell_macro_declare(work, mine, title, body.at, body.len);
	if (r < 0)
		return r;
	if (it->broadcast)
		feed_put(work, mine, &it->mark);
	return cell_macro_mark(work, mine, &mark);
}

/* ---- provisioning ---- */

static bool is_topic(const struct macro_declared *declared)
{
	return starts_with(declared->name, "topic ");
}

static bool comes_before(struct cell_macro_work *, const struct macro_declared *first,
			 const struct macro_declared *second)
{
	return is_topic(first) && !is_topic(second);
}

static int topic_apply(struct stream *self, struct cell_call *call, struct cell_bytes body,
		       struct declaring *how)
{
	struct stream_topic topic;
	int r = message_decode(cell_arena(call), &stream_topic_type, body, &topic,
			       cell_error_slot(call));

	if (r < 0)
		return r;
	if (how->is_trusted)
		how->by = topic.program;
	return topic_declare(self, call, &topic, how);
}

static int group_apply(struct stream *self, struct cell_call *call, struct cell_bytes body,
		       struct declaring *how)
{
	struct topics_group group;
	int r = message_decode(cell_arena(call), &topics_group_type, body, &group,
			       cell_error_slot(call));

	if (r < 0)
		return r;
	if (!group.settings)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "a group has no topic");
	if (how->is_trusted)
		how->by = group.cell;
	return group_declare(self, call, &group, how);
}

static int declared_apply(struct stream *self, struct cell_call *call,
			  const struct macro_declared *declared, struct declaring *how)
{
	const struct cell_bytes body = { .len = declared->n_body, .at = declared->body };
	int r = rpc_caller(self, call, &how->by);

	if (r < 0)
		return r;
	if (is_topic(declared))
		return topic_apply(self, call, body, how);
	return group_apply(self, call, body, how);
}

/* Whether the topic of the group DECLARED is among what is provisioned. */
static bool comes_with_topic(struct cell_macro_work *work,
			     const struct macro_declared *declared)
{
	const char *topic = strrchr(declared->name, ' ');
	size_t n;
	const struct macro_declared *const *all = cell_provision_together(work, &n);

	for (size_t i = 0; topic && i < n; i++)
		if (is_topic(all[i]) && strcmp(strchr(all[i]->name, ' '), topic) == 0)
			return true;
	return false;
}

/* A build comes by the cell macro. A program that starts registers its groups afterwards. */
static int provision(struct cell_macro_work *work, const struct macro_declared *declared,
		     bool only_check)
{
	struct cell_call *call = cell_macro_call(work);
	const struct cell_peer *peer = cell_call_peer(call);
	struct declaring how = { .is_build = strcmp(peer->cell, "macro") == 0,
				 .only_checks = only_check };
	int r;

	how.is_trusted = how.is_build || peer->is_owner;
	/*
	 * A topic that was only checked lacks its new fields, so its groups cannot be
	 * compared.
	 */
	if (!is_topic(declared) && only_check && comes_with_topic(work, declared))
		return 0;
	if (!is_topic(declared) && !only_check && !how.is_build)
		return 0;
	r = declared_apply(cell_macro_self(work), call, declared, &how);
	if (r < 0)
		return cell_provision_refuse(work, declared, r, "%s", cell_error(call)->text);
	if (how.warning)
		cell_macro_warn(work,
				&(struct macro_attribute){ .id = declared->attribute,
							   .ns = declared->ns },
				"%s", how.warning);
	if (!how.change)
		return 0;
	return cell_provision_changed(work, "%s", how.change);
}

/* ---- the tables ---- */

#define TOPIC(member) CELL_KIT_INTO(struct topic_arguments, member)
#define GROUP(member) CELL_KIT_INTO(struct group_arguments, member)
#define NAME                                                                                 \
	"name", CELL_KIT_TEXT, TOPIC(name), .is_positional = true, .is_required = true,      \
		.doc = "the topic"
#define KEY                                                                                  \
	"key", CELL_KIT_NAME, TOPIC(key),                                                    \
		.doc = "the member whose messages stay in order; default: no order"

static const struct cell_kit_argument topic_arguments[] = {
	{ NAME },
	{ KEY },
	{ "retention", CELL_KIT_TEXT, TOPIC(retention), .fallback = "7d",
	  .doc = "how long messages are kept, or \"forever\"" },
	{ "replicate", CELL_KIT_TEXT, TOPIC(replicate),
	  .choices = (const char *const[]){ "raft", "local", NULL },
	  .doc = "whether the cluster keeps it, or each node its own; default: raft if the program has a replicated table" },
	{ "writers", CELL_KIT_TEXTS, TOPIC(writers),
	  .doc = "the cells that may publish; default: each that uses stream" },
	{ "readers", CELL_KIT_TEXTS, TOPIC(readers),
	  .doc = "the cells that may subscribe; default: each that uses stream" },
	{ "seal", CELL_KIT_FLAG, TOPIC(seal),
	  .doc = "also store its db::encrypted members sealed" },
	{ 0 },
};

static const struct cell_kit_argument publish_arguments[] = { { NAME }, { KEY }, { 0 } };

static const struct cell_kit_argument subscribe_arguments[] = {
	{ "topic", CELL_KIT_TEXT, GROUP(topic), .is_positional = true, .is_required = true,
	  .doc = "its name" },
	{ "group", CELL_KIT_TEXT, GROUP(group),
	  .doc = "each group gets every message; default: SERVICE-FUNCTION" },
	{ "parallel", CELL_KIT_INTEGER, GROUP(parallel), .fallback = "1", .min = 1,
	  .max = PARALLEL_MAX,
	  .doc = "messages in handlers at once, of all instances together" },
	{ "retries", CELL_KIT_INTEGER, GROUP(retries), .fallback = "5", .max = RETRIES_MAX,
	  .doc = "further attempts, before a message becomes a dead letter" },
	{ "backoff", CELL_KIT_MILLISECONDS, GROUP(backoff_ms), .fallback = "1s", .min = 1,
	  .max = BACKOFF_MAX_MS, .doc = "the pause before the first retry; it then doubles" },
	{ "timeout", CELL_KIT_MILLISECONDS, GROUP(timeout_ms), .fallback = "30s", .min = 1,
	  .max = TIMEOUT_MAX_MS, .doc = "of one attempt" },
	{ "broadcast", CELL_KIT_FLAG, GROUP(broadcast),
	  .doc = "every running instance gets each message; makes NAME_resume() and NAME_wait()" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "topic",
	  .doc = "Makes a topic of these messages, and the function NAME_publish().\n"
		 "Inside db::atomic, a message commits with the rows.",
	  .arguments = topic_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .check = topic_check,
	  .plan = topic_plan,
	  .expand = topic_expand },
	{ .name = "subscribe",
	  .doc = "Calls the function for each message of a topic.\n"
		 "Delivery is at least once, and in order for each key.",
	  .arguments = subscribe_arguments,
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_WRAP),
	  .check = subscribe_check,
	  .plan = subscribe_plan,
	  .expand = subscribe_expand },
	{ .name = "publish",
	  .doc = "Publishes the reply of a handler that succeeds.\n"
		 "With db::atomic, the message commits with the rows.",
	  .arguments = publish_arguments,
	  .wrapper = { CELL_ORDER_TRANSACTION + 900,
		       .after = "cell_topic_after_$NOUN$($CALL$, $RESULT$, $REPLY$)" },
	  .check = publish_check,
	  .plan = publish_plan,
	  .expand = publish_expand },
	{ 0 },
};

const struct cell_kit stream_kit = {
	.ns = "stream",
	.macros = macros,
	.prototypes = prototypes,
	.link = "-lcell-stream",
	.calls = "stream",
	.provider = { .query = answer_query,
		      .provision = provision,
		      .comes_before = comes_before },
};
