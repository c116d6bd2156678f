/* Lists and deletes the objects of a subject: proto/ops_subject.proto. */
#include "collect.h"
#include "rename.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/guess.h>
#include <cell/internal/holder.h>
#include <cell/internal/rfc3339.h>
#include <stdio.h>
#include <sys/param.h>

struct walk {
	struct blob *blob;
	struct ops_subject_list subjects;
	struct ops_held_record_sink *sink; /* NULL: delete the objects */
	struct cell_arena *arena;          /* it outlasts a page */
	struct ops_held_place *places;
	size_t n_places;
	const char **not_covered;
	size_t n_not_covered;
	struct cell_error setback; /* an error after which it went on */
};

/* One subject in one bucket. */
struct visit {
	struct walk *walk;
	const struct rows *rows;
	const char *bucket;
	struct ops_held_place place;
	const struct ops_subject *subject;
	bool only_counts;
};

static int object_send(const struct visit *it, const struct blob_object *object)
{
	char size[24], stored[TEXT_TIME_SIZE];
	const int size_len = snprintf(size, sizeof size, "%" PRIu64, object->size_bytes);
	const struct ops_held_value values[] = {
		held_text("type", object->type),
		{ .name = "size_bytes",
		  .form = OPS_HELD_VALUE_FORM_JSON,
		  .n_value = (size_t)size_len,
		  .value = (const uint8_t *)size },
		held_text("sha256", object->sha256),
		held_text("stored", time_print(stored, object->stored_us)),
	};
	const struct ops_held_record record = { .place = it->place.place,
						.id = object->name,
						.n_values = sizeof values / sizeof *values,
						.values = values };

	return ops_held_record_send(it->walk->sink, &record);
}

static int object_visit(struct cell_call *call, struct visit *it,
			const struct blob_object *object)
{
	const struct blob_key key = { .bucket = it->bucket, .name = object->name };
	const bool is_newer = object->stored_us > it->subject->forgotten_us;

	if (it->only_counts) {
		it->place.count += is_newer;
		return 0;
	}
	if (it->walk->sink)
		return is_newer ? object_send(it, object) : 0;
	if (is_newer)
		return 0;
	it->place.count++;
	return object_condemn(call, it->rows, &key, it->subject->forgotten_us);
}

/* The object "ID", and all below "ID/". */
static int subject_visit(struct cell_call *call, struct visit *it)
{
	struct blob_key key = { .bucket = it->bucket, .name = it->subject->id };
	struct blob_object_list list = { .next = "" };
	struct blob_object object;
	int err;

	/* The objects below "a/b" are those of the subject "a". */
	if (strchr(key.name, '/'))
		return 0;
	err = cell_blob_rows_find(call, it->rows, &key, &object)
		      ?: object_visit(call, it, &object);
	if (err && err != CELL_NOT_FOUND)
		return err;
	key.name = cell_arena_printf(cell_arena(call), "%s/", key.name);
	if (!key.name)
		return no_memory(cell_error_slot(call), "a name");
	do {
		const struct blob_query query = { .prefix = &key, .after = list.next };

		err = cell_blob_rows_list(call, it->rows, &query, &list);
		for (size_t i = 0; !err && i < list.n_objects; i++)
			err = object_visit(call, it, &list.objects[i]);
	} while (!err && *list.next);
	return err;
}

static bool is_of_kind(const struct blob *blob, const struct ops_subject *subject,
		       const char *program, const char *kind)
{
	const size_t len = strlen(kind);

	if (strchr(kind, '/'))
		return strncmp(subject->name, kind, len) == 0 && subject->name[len] == ':';
	return programs_are_same(blob, subject->store, program) &&
	       strcmp(subject->kind, kind) == 0;
}

/* The link checks "KIND", but not "STORE/KIND". */
static bool may_be_mistyped(const char *kind, const struct ops_subject_list *subjects)
{
	struct guess guess = { .word = kind };
	char meant[GUESS_MAX];

	for (size_t i = 0; strchr(kind, '/') && i < subjects->n_subjects; i++) {
		(void)snprintf(meant, sizeof meant, "%s/%s", subjects->subjects[i].store,
			       subjects->subjects[i].kind);
		guess_try(&guess, meant);
	}
	return guess.best;
}

/* The files may be another person's, so an export only says that it leaves them out. */
static int mistyped_send(struct cell_call *call, struct visit *it, const char *kind)
{
	const char *text =
		cell_arena_printf(cell_arena(call),
				  "its files, since its subject is spelled %s", kind);
	const struct ops_held_value value = held_text("missing", text ?: kind);
	const struct ops_held_record record = { .place = it->place.place,
						.id = it->walk->subjects.subjects->id,
						.n_values = 1,
						.values = &value };
	int err;

	it->subject = it->walk->subjects.subjects;
	it->only_counts = true;
	err = subject_visit(call, it);
	if (err || !it->place.count)
		return err;
	return ops_held_record_send(it->walk->sink, &record);
}

/* Say if the forget of its last subject has left the names of BUCKET readable. */
static int names_report(struct cell_call *call, const struct visit *it,
			const struct blob_bucket *bucket)
{
	const char *remedy = "it lacks seal_names";
	struct walk *walk = it->walk;
	const char **line;

	if (!it->place.count)
		return 0;
	if (bucket->seals_names) {
		/* A renamed program has two names for its subjects. */
		remedy = cell_arena_printf(walk->arena, "forget %s:%s too",
					   bucket->sealed_kind, it->subject->id);
		if (is_of_kind(walk->blob, it->subject, "", bucket->sealed_kind))
			return 0;
	}
	line = array_push(walk->arena, walk->not_covered, walk->n_not_covered);
	if (line && remedy)
		*line = cell_arena_printf(
			walk->arena,
			"the names of the files of %s, in old backups and the database's files: %s",
			it->place.place, remedy);
	return line && remedy && *line ? 0 : no_memory(cell_error_slot(call), "a bucket");
}

static int bucket_visit(struct cell_call *call, struct walk *walk, const struct page *page,
			const struct blob_bucket *bucket)
{
	/* A forget goes by the stored names, since their key is gone. */
	const struct rows rows = walk->sink ? bucket_rows(page->rows, bucket) : page->rows;
	struct visit it = { .walk = walk,
			    .rows = &rows,
			    .bucket = bucket->name,
			    .place.outcome = "files deleted, with their variants" };
	struct ops_held_place *place;
	cell_time forgotten = 0;
	int err = 0;

	it.place.place =
		cell_arena_printf(walk->arena, "bucket %s/%s",
				  program_present_name(walk->blob, page->program.name),
				  bucket_declared_name(bucket));
	if (!it.place.place)
		return no_memory(cell_error_slot(call), "a name");
	for (size_t i = 0; !err && i < walk->subjects.n_subjects; i++) {
		if (!is_of_kind(walk->blob, &walk->subjects.subjects[i], page->program.name,
				bucket->subject))
			continue;
		it.subject = &walk->subjects.subjects[i];
		forgotten = MAX(forgotten, it.subject->forgotten_us);
		err = subject_visit(call, &it);
	}
	if (err || (walk->sink && it.subject))
		return err;
	if (!it.subject && !may_be_mistyped(bucket->subject, &walk->subjects))
		return 0;
	if (walk->sink)
		return mistyped_send(call, &it, bucket->subject);
	if (!it.subject)
		it.place.outcome =
			cell_arena_printf(walk->arena,
					  "files deleted: its subject is spelled %s",
					  bucket->subject);
	place = array_push(walk->arena, walk->places, walk->n_places);
	if (!place || !it.place.outcome)
		return no_memory(cell_error_slot(call), "a bucket");
	*place = it.place;
	/* A server that is away must not keep the other buckets from being cleared. */
	if (collect_condemned(walk->blob, call, page->program, forgotten) < 0)
		walk->setback = *cell_error(call);
	return names_report(call, &it, bucket);
}

static int page_visit(struct cell_call *call, const struct page *page, void *walk)
{
	int err = 0;

	for (size_t i = 0; !err && i < page->n; i++) {
		struct blob_bucket bucket;

		err = bucket_decode(cell_arena(call), &page->at[i], &bucket,
				    cell_error_slot(call));
		if (!err && *bucket.subject)
			err = bucket_visit(call, walk, page, &bucket);
	}
	return err;
}

static int on_find(struct cell_call *call, void *blob, const struct ops_subject *in,
		   struct ops_held_record_sink *out)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct walk walk = { .blob = blob,
			     .subjects = { .n_subjects = 1, .subjects = in },
			     .sink = out,
			     .arena = &arena };

	return holder_check(call)
		       ?: names_walk_all(blob, call, ROW_BUCKET, page_visit, &walk);
}

static int on_clear(struct cell_call *call, void *blob, const struct ops_subject_list *in,
		    struct ops_held_place_list *out)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct walk walk = { .blob = blob, .subjects = *in, .arena = &arena };
	struct ops_held_place_list found;
	int err = holder_check(call)
			  ?: names_walk_all(blob, call, ROW_BUCKET, page_visit, &walk);

	if (err)
		return err;
	if (walk.setback.code)
		return cell_refuse(call, walk.setback.code, "%s", walk.setback.text);
	found = (struct ops_held_place_list){ .n_places = walk.n_places,
					      .places = walk.places,
					      .n_not_covered = walk.n_not_covered,
					      .not_covered = walk.not_covered };
	return message_copy(cell_arena(call), &ops_held_place_list_type, &found, out,
			    cell_error_slot(call));
}

int blob_holder_serve(struct cell_call *call, struct blob *blob)
{
	static const struct ops_holder_handlers handlers = { .find = on_find,
							     .clear = on_clear };

	return cell_serve(call, &ops_holder_service, &handlers, blob);
}
