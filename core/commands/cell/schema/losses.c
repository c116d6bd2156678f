/*
 * Methods are the same by the matcher, and by their full names. Fields and enum values
 * are the same by their numbers, and messages by the place where they are used: no other name
 * is on the wire.
 */
#include <cell/internal/json/schema.h>
#include <cell/internal/losses.h>

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <string.h>

/* Of messages, or of enums. */
struct pair {
	const void *before, *after;
	struct pair *next_seen, *next_waiting;
};

/* Messages may contain themselves, so each pair of types is compared once. */
struct walk {
	struct losses_matcher matcher;
	struct strbuf *losses, *gone, *misreads;
	bool takes_stored; /* it compares the methods with stored requests, or the others */
	const struct schema_method *method; /* that it compares now */
	bool has_excused;                   /* a field of that method, which is gone */
	struct pair *seen, *waiting;
};

/* NULL if it was seen before. */
static struct pair *pair_new(struct walk *walk, const void *before, const void *after)
{
	struct pair *pair;

	for (pair = walk->seen; pair; pair = pair->next_seen)
		if (pair->before == before && pair->after == after)
			return NULL;
	pair = cell_arena_alloc(walk->losses->arena, sizeof *pair);
	walk->losses->failed |= !pair;
	if (pair) {
		*pair = (struct pair){ before, after, walk->seen, walk->waiting };
		walk->seen = pair;
	}
	return pair;
}

static void message_enqueue(struct walk *walk, const struct schema_message *before,
			    const struct schema_message *after)
{
	walk->waiting = pair_new(walk, before, after) ?: walk->waiting;
}

static void enum_compare(struct walk *walk, const struct schema_enum *before,
			 const struct schema_enum *after)
{
	if (!pair_new(walk, before, after))
		return;
	for (size_t i = 0; i < before->n_values; i++) {
		bool is_kept = false;

		for (size_t k = 0; k < after->n_values; k++)
			is_kept |= after->values[k].number == before->values[i].number;
		if (!is_kept)
			strbuf_put(walk->losses, "the value %s.%s is gone\n",
				   before->short_name, before->values[i].name);
	}
}

static void field_report_gone(struct walk *walk, const char *message,
			      const struct schema_field *was)
{
	const struct losses_matcher *matcher = &walk->matcher;

	if (!walk->has_excused && walk->takes_stored && matcher->may_lose_field)
		walk->has_excused = matcher->may_lose_field(walk->method, matcher->userdata);
	if (!walk->has_excused)
		strbuf_put(walk->gone, "the field %s.%s is gone\n", message, was->name);
}

static void field_compare(struct walk *walk, const char *message,
			  const struct schema_field *was, const struct schema_message *after)
{
	const struct schema_field *is = schema_field(after, was->number);
	const struct schema_field *named = schema_field_named(after, was->name);

	if (named && named != is)
		strbuf_put(is || walk->takes_stored ? walk->misreads : walk->losses,
			   "the field %s.%s had the number %u, and now has %u\n", message,
			   was->name, was->number, named->number);
	else if (!is)
		field_report_gone(walk, message, was);
	else if (is->type != was->type || is->is_repeated != was->is_repeated)
		strbuf_put(walk->losses, "the field %s.%s was %s%s, and is now %s%s\n",
			   message, was->name, was->is_repeated ? "repeated " : "",
			   schema_type_name(was), is->is_repeated ? "repeated " : "",
			   schema_type_name(is));
	else if (was->message)
		message_enqueue(walk, was->message, is->message);
	else if (was->enumeration)
		enum_compare(walk, was->enumeration, is->enumeration);
}

static const char *streams_of(const struct schema_method *method)
{
	static const char *const texts[] = { "nothing", "its requests", "its replies",
					     "both ways" };

	return texts[method->client_streams + 2 * method->server_streams];
}

static void method_compare(struct walk *walk, const struct schema_method *was,
			   const struct schema_method *is)
{
	struct pair *const seen = walk->seen;

	walk->method = was;
	walk->has_excused = false;
	if (streams_of(is) != streams_of(was))
		strbuf_put(walk->losses, "the method %s streamed %s, and now streams %s\n",
			   was->full_name, streams_of(was), streams_of(is));
	message_enqueue(walk, was->in, is->in);
	message_enqueue(walk, was->out, is->out);
	while (walk->waiting) {
		const struct pair *pair = walk->waiting;
		const struct schema_message *before = pair->before;

		walk->waiting = pair->next_waiting;
		for (size_t i = 0; i < before->n_fields; i++)
			field_compare(walk, before->short_name, &before->fields[i],
				      pair->after);
	}
	/* Another method may need that field. */
	if (walk->has_excused)
		walk->seen = seen;
}

/* Compare WAS with each method of AFTER that takes its place, but for NAMED. */
static void successors_compare(struct walk *walk, const struct schema_method *was,
			       const struct schema_method *named, const struct schema *after)
{
	for (size_t f = 0; f < after->n_files; f++)
		for (size_t s = 0; s < after->files[f].n_services; s++) {
			const struct schema_service *service = &after->files[f].services[s];

			for (size_t i = 0; service->is_served && i < service->n_methods; i++) {
				const struct schema_method *is = &service->methods[i];

				if (is != named &&
				    walk->matcher.is_successor(was, is, walk->matcher.userdata))
					method_compare(walk, was, is);
			}
		}
}

static void method_follow(struct walk *walk, const struct schema_method *was,
			  const struct schema *after)
{
	const struct schema_method *named = schema_method(after, was->full_name);

	/* A stored request goes to its successor, or to no method at all. */
	if (walk->takes_stored) {
		successors_compare(walk, was, NULL, after);
		return;
	}
	if (named && named->service->is_served)
		method_compare(walk, was, named);
	else if (!walk->matcher.may_go(was, walk->matcher.userdata))
		strbuf_put(walk->gone, "the method %s is gone\n", was->full_name);
	successors_compare(walk, was, named, after);
}

static void service_compare(struct walk *walk, const struct schema_service *service,
			    const struct schema *after)
{
	/* Ops comes with libcell, not with the version. */
	if (!service->is_served || strcmp(service->name, ops_service.name) == 0)
		return;
	for (size_t i = 0; i < service->n_methods; i++) {
		const struct schema_method *method = &service->methods[i];

		if (walk->matcher.is_stored(method, walk->matcher.userdata) ==
		    walk->takes_stored)
			method_follow(walk, method, after);
	}
}

static void schema_compare(struct walk *walk, const struct schema *before,
			   const struct schema *after)
{
	for (size_t f = 0; f < before->n_files; f++)
		for (size_t i = 0; i < before->files[f].n_services; i++)
			service_compare(walk, &before->files[f].services[i], after);
}

static int parse(const struct ops_schema_report *report, struct schema **ret_schema,
		 struct cell_error *err)
{
	return schema_parse(ret_schema, report->file_descriptor_set,
			    report->n_file_descriptor_set, report->services,
			    report->n_services, err);
}

int losses_list(const struct ops_schema_report *before, const struct ops_schema_report *after,
		struct losses_matcher matcher, struct strbuf *losses, struct strbuf *gone,
		struct strbuf *misreads, struct cell_error *err)
{
	struct schema *was = NULL, *is = NULL;
	struct walk walk = { .matcher = matcher,
			     .losses = losses,
			     .gone = losses,
			     .misreads = misreads,
			     .takes_stored = true };
	int r = parse(before, &was, err) ?: parse(after, &is, err);

	if (r == 0) {
		/* Stored requests come first: their messages may be those of other methods,
		 * too. */
		schema_compare(&walk, was, is);
		walk.takes_stored = false;
		walk.gone = gone;
		schema_compare(&walk, was, is);
	}
	schema_release(was);
	schema_release(is);
	if (r == 0 && (losses->failed || gone->failed || misreads->failed))
		return no_memory(err, "a comparison of schemas");
	return r;
}
