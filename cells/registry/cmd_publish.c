/*
 * cell registry publish: check, build, sign, push the tag, and last write to the index.
 * So an index never names a tag that is not there.
 */
#include "cmd.h"

#include "base/disk.h"
#include "base/home.h"
#include "build/build.h"
#include "git/address.h"
#include "git/git.h"
#include "index/change.h"
#include "index/submit.h"
#include "release/checklist.h"
#include "release/date.h"
#include "release/draft.h"
#include "release/files.h"
#include "release/sign.h"
#include "release/tag.h"
#include "trust/key.h"

#include <cell/cell.h>
#include <string.h>

struct publication {
	struct draft draft;
	const struct index *index;
	struct listing listing;          /* zeroed for a new package */
	const struct release *published; /* this version; NULL if it is new */
	const char *address;
	const char *push_address; /* NULL: where git pushes for origin */
	const char *key;
};

/* A private package must not reach a public index by a guess. */
static int choose_index(struct publication *job, const char *name, struct cell_error *err)
{
	struct indexes indexes;
	int r = indexes_open_named(&indexes, name, INDEX_FRESH, err);

	if (r < 0)
		return r;
	if (job->draft.package.name) {
		r = indexes_find(&indexes, NULL, job->draft.package.name, &job->index,
				 &job->listing, err);
		if (r != CELL_NOT_FOUND)
			return r;
	}
	if (indexes.n > 1)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"you have several indexes; choose one for this new package with --index");
	job->index = &indexes.items[0];
	return 0;
}

/* The address of the remote "origin", for other people; NULL if there is none. */
static const char *origin_address(const char *repo)
{
	const char *written = git_origin(repo), *address;

	if (!written)
		return NULL;
	address = address_for_users(written, git_rewrite(repo, written));
	if (address_is_path(address) && address[0] != '/')
		address = string_concat(repo, "/", address);
	(void)git_address(address, &address, NULL);
	return address;
}

/* A whole URL is meant as it is typed. "work:json" may be a short name of git's. */
static int typed_address(const char *repo, const char *text, const char **ret_address,
			 struct cell_error *err)
{
	if (strcmp(address_without_secrets(text), text) != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, ADDRESS_HAS_SECRET);
	if (!strstr(text, "://") && !address_is_path(text))
		text = address_without_secrets(git_rewrite(repo, text));
	return git_address(text, ret_address, err);
}

static int choose_address(struct publication *job, const struct options *options,
			  struct cell_error *err)
{
	const char *repo = job->draft.repo, *origin = origin_address(repo);
	int r = options->address ? typed_address(repo, options->address, &job->address, err)
				 : git_address(job->listing.address ?: origin ?: repo, &job->address, err);

	if (r < 0)
		return r;
	if (job->index && address_folder(job->address) &&
	    !address_folder(job->index->address))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"users of the index '%s' cannot reach a folder on this machine; use --address",
			job->index->name);
	if (options->push_address)
		return git_address(options->push_address, &job->push_address, err);
	job->push_address = origin && !strcmp(origin, job->address) ? NULL : job->address;
	return 0;
}

/* An earlier release may have put the publisher's short name into the index. */
static void warn_of_short_name(const struct command *command, const struct publication *job)
{
	struct cell_error ignored;
	const char *meant = NULL;

	if (typed_address(job->draft.repo, job->address, &meant, &ignored) == 0 &&
	    !address_folder(job->address) && strcmp(meant, job->address) != 0)
		command_note(
			command,
			"warning: only your git knows the address %s; correct it with --address %s",
			job->address, text_quote(meant));
}

static int make_tag(struct command *command, struct publication *job)
{
	cell_cleanup(path_removep) const char *folder = NULL;
	struct cell_error *err = &command->error;
	const char *record;
	int r = folder_create_temporary(home_cache("tmp"), &folder, err);

	if (r == 0)
		r = files_write(&job->draft.tree, folder, err);
	if (r == 0)
		r = build_record(command, &job->draft.package, folder, &record);
	return r < 0 ? r : draft_sign(&job->draft, record, job->key, err);
}

/* A release cannot be changed, so point out a dependency that its users may not find. */
static void warn_of_missing(const struct command *command, const struct package *package)
{
	struct indexes indexes;

	if (indexes_open(&indexes, INDEX_OFFLINE, NULL) < 0)
		return;
	for (size_t i = 0; i < package->n_dependencies; i++) {
		const struct dependency *need = &package->dependencies[i];
		const struct index *index;
		struct listing listing;

		if (indexes_find(&indexes, need->index, need->name, &index, &listing, NULL) ==
		    CELL_NOT_FOUND)
			command_note(command,
				     "warning: the dependency '%s' is not in your indexes",
				     need->name);
	}
}

static struct entry release_entry(const struct publication *job)
{
	const struct package *package = &job->draft.package;
	const struct tag *tag = &job->draft.tag;
	struct entry entry = {
		.action = ENTRY_RELEASE,
		.package = { .name = package->name,
			     .address = job->address,
			     .summary = package->summary,
			     .license = package->license,
			     .keywords = strings_join(&package->keywords, " ") },
		.release = { .version = package->version,
			     .tree_hash = tag->tree_hash,
			     .tag_hash = text_hash(tag->text, strlen(tag->text)) },
		.signer = tag->signer,
	};

	for (size_t i = 0; i < package->n_dependencies; i++) {
		const struct dependency *need = &package->dependencies[i];

		array_add(entry.release.needs, entry.release.n_needs,
			  (struct release_need){ need->name, need->version, need->index });
	}
	return entry;
}

static int submit(struct command *command, struct publication *job, const struct entry *entry)
{
	int r = draft_push(&job->draft, job->address, job->push_address, &command->error);

	if (r == 0)
		r = index_submit(job->index, entry, job->key, &command->error);
	if (r == 0 && job->listing.address && strcmp(job->listing.address, job->address) != 0)
		command_note(command,
			     "all releases now come from %s; push the other tags there",
			     job->address);
	return r;
}

static void note_spare_tag(const struct command *command, const struct draft *draft)
{
	const char *own = tag_name(draft->package.version, false), *commit = NULL;

	if (!strcmp(draft->tag_name, own))
		return;
	command_note(command, "the tag %s is your own, so the release gets the tag %s", own,
		     draft->tag_name);
	(void)git_resolve(draft->repo, string_concat(tag_ref(own), "^{commit}"), &commit,
			  NULL);
	if (commit && strcmp(commit, draft->commit) != 0)
		command_note(command,
			     "warning: the release is the current commit, but %s is another",
			     own);
}

static int publish_new(struct command *command, struct publication *job, bool is_dry_run)
{
	struct entry entry;
	int r;

	note_spare_tag(command, &job->draft);
	r = job->draft.tag.text ? 0 : make_tag(command, job);
	if (r < 0)
		return r;
	entry = release_entry(job);
	r = change_check(&job->listing, &entry, date_now(), &command->error);
	if (r < 0)
		return cell_wrap(&command->error, r, "%s", entry_title(&entry));
	warn_of_missing(command, &job->draft.package);
	r = is_dry_run ? 0 : submit(command, job, &entry);
	if (r == 0)
		command_note(command, "%s %s %s in '%s', from %s, signed by %s",
			     is_dry_run ? "would publish" : "published", entry.package.name,
			     entry.release.version, job->index->name, job->address,
			     public_key_fingerprint(entry.signer));
	return r;
}

/* Only the address of a published version can change. */
static int publish_again(struct command *command, struct publication *job, bool is_dry_run)
{
	const struct release *release = job->published;
	const struct entry move = { .action = ENTRY_MOVE,
				    .package = { .name = release->name,
						 .address = job->address } };
	struct draft *draft = &job->draft;
	int r;

	if (strcmp(release->tree_hash, draft->tree_hash) != 0)
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "%s %s is published with other files; raise the version",
				    release->name, release->version);
	command_note(command, "%s %s is published already%s", release->name, release->version,
		     release->is_yanked ? ", and yanked" : "");
	if (is_dry_run || change_is_done(&job->listing, &move))
		return 0;
	r = draft_find_tag(draft, NULL, &command->error);
	if (r == 0 && !draft->tag.text)
		r = command_fail(command, CELL_NOT_FOUND,
				 "this repository lacks the tag %s; fetch it first",
				 draft->tag_name);
	if (r == 0)
		r = release_verify(release, draft->tag.text, &draft->tag, &command->error);
	return r < 0 ? r : submit(command, job, &move);
}

static int check_key(const struct publication *job, struct cell_error *err)
{
	const char *fingerprint = NULL;
	int r = sign_check_key(job->key, &fingerprint, err);

	return r < 0 ? r
		     : change_check_fingerprint(&job->listing, fingerprint, date_now(), err);
}

/* A dry run does not ask the package's server. */
static int check_tag(struct publication *job, bool is_dry_run, struct cell_error *err)
{
	int r = draft_find_tag(&job->draft, is_dry_run ? NULL : job->address, err);

	return r < 0 || is_dry_run
		       ? r
		       : draft_check_served(&job->draft, job->address, &(bool){ false }, err);
}

/* Fill JOB, and find all that can be known to fail before a build. */
static struct problems prepare(struct command *command, const struct options *options,
			       struct publication *job)
{
	struct cell_error read = { 0 }, no_index = { 0 }, err = { 0 };
	struct draft *draft = &job->draft;
	struct problems problems = { 0 };
	struct strings warnings = { 0 };
	bool has_address;

	read.code = draft_read(draft, &read);
	if (read.code < 0 && !draft->package.text)
		(void)package_read(draft->repo, &draft->package, &err);
	command_warn(command, &draft->package.warning);
	no_index.code = choose_index(job, options->index, &no_index);
	if (read.code == 0)
		job->published = listing_release(&job->listing, draft->package.version);
	job->key = options->key ?: sign_default_key(draft->repo);

	if (job->published)
		checklist_changes(draft, &problems);
	else
		checklist_run(draft, &read, &problems, &warnings);
	(void)problems_check(&problems, no_index.code, &no_index);
	has_address = problems_check(&problems, choose_address(job, options, &err), &err);
	if (has_address && !options->address && job->listing.address)
		warn_of_short_name(command, job);
	if (!job->published && has_address && read.code == 0)
		(void)problems_check(&problems, check_tag(job, options->is_dry_run, &err),
				     &err);
	if (!job->published)
		(void)problems_check(&problems, check_key(job, &err), &err);
	for (size_t i = 0; i < warnings.n; i++)
		command_note(command, "warning: %s", warnings.items[i]);
	return problems;
}

/* Advice with long paths does not fit into an error. */
static int report(struct command *command, const struct problems *problems)
{
	const struct strings *texts = &problems->texts;

	if (texts->n == 1 && strlen(texts->items[0]) < CELL_ERROR_TEXT_MAX)
		return command_fail(command, problems->code, "%s", texts->items[0]);
	for (size_t i = 0; i < texts->n; i++) {
		size_t size = OUT_PLAIN_SIZE(strlen(texts->items[i]));

		out_print(&command->err, OUT_PLAIN, "- %s\n",
			  out_plain(memory_alloc(size), size, texts->items[i]));
	}
	return command_fail(command, problems->code,
			    "nothing was built or published; see above");
}

static int run(struct command *command, const struct options *options)
{
	struct publication job = { 0 };
	struct problems problems;
	int r = draft_locate(&job.draft, command_arg(command, 0) ?: ".", &command->error);

	if (r < 0)
		return r;
	problems = prepare(command, options, &job);
	if (problems.code)
		return report(command, &problems);
	command->error = (struct cell_error){ 0 };
	if (job.published)
		return publish_again(command, &job, options->is_dry_run);
	return publish_new(command, &job, options->is_dry_run);
}

static const struct opts_option options[] = {
	OPTION_ONLY_INDEX,
	OPTION_KEY,
	{ 0, "address", OPTS_TEXT, offsetof(struct options, address), "ADDRESS",
	  .help = "where users fetch it (as before; else git's origin)" },
	{ 0, "push", OPTS_TEXT, offsetof(struct options, push_address), "ADDRESS",
	  .help = "where you push the tag (origin's pushurl; else the same address)" },
	{ 'n', "dry-run", OPTS_FLAG, offsetof(struct options, is_dry_run),
	  .help = "check, build and sign, but publish nothing" },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "FOLDER", "the package's repository (the current one)", OPTS_FOLDER,
	  .is_optional = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry publish", "release the current commit" },
	{ "cell registry publish --index company", "choose among several indexes" },
	{ 0 },
};

const struct registry_verb publish_verb = {
	.table = { .name = "publish",
		   .summary = "sign a release and enter it in an index",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments },
	.run = run,
};
