#include "git.h"

#include "../base/disk.h"
#include "../base/text.h"
#include "address.h"
#include "process.h"

#include <cell/cell.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* A few small objects can describe a tree without end. */
#define LIST_MAX_BYTES ((size_t)64 << 20)
#define SHA256_ID_LEN  64

#define ARGS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static const char *const environment[] = {
	"GIT_ALLOW_PROTOCOL=file:ssh:https",
	"GIT_NO_REPLACE_OBJECTS=1",
	"GIT_OPTIONAL_LOCKS=0",
	/* We may run from a hook, where these name another repository. */
	"GIT_DIR",
	"GIT_COMMON_DIR",
	"GIT_WORK_TREE",
	"GIT_INDEX_FILE",
	"GIT_NAMESPACE",
	"GIT_OBJECT_DIRECTORY",
	"GIT_ALTERNATE_OBJECT_DIRECTORIES",
	"GIT_QUARANTINE_PATH",
	NULL,
};

static const char *const settings[] = {
	"core.hooksPath=/dev/null",
	"core.fsmonitor=false",
	"core.bigFileThreshold=32m",
	"safe.bareRepository=all",
	"gc.autoDetach=false",
	"maintenance.autoDetach=false",
	"remote.origin.mirror=false",
	"http.lowSpeedLimit=1",
	"http.lowSpeedTime=60",
	/* A download stays one file, so a limit on file size bounds it. */
	"fetch.unpackLimit=1",
	/* tree_check() is stricter, and names the path. */
	"fetch.fsckObjects=false",
	NULL,
};

static int run(const char *repo, const char *const *args, struct process *process,
	       struct cell_error *err)
{
	struct strings argv = { 0 };

	strings_add(&argv, "git");
	strings_add(&argv, "-C");
	strings_add(&argv, repo);
	for (const char *const *setting = settings; *setting; setting++) {
		strings_add(&argv, "-c");
		strings_add(&argv, *setting);
	}
	while (*args)
		strings_add(&argv, *args++);
	strings_add(&argv, NULL);
	process->argv = argv.items;
	process->environment = environment;
	return process_call(process, err);
}

/* Run git for the first line of its output. */
static int ask(const char *repo, const char *const *args, const char *input,
	       const char **ret_line, struct cell_error *err)
{
	struct process process = { .input = input };
	int r = run(repo, args, &process, err);

	if (r == 0)
		*ret_line = strsep(&process.output, "\n");
	return r;
}

static int run_remote(const char *repo, const char *address, const char *const *args,
		      struct process *process, struct cell_error *err)
{
	int r = address ? address_check(address, err) : 0;

	if (r == 0)
		r = run(repo, args, process, err);
	return r == CELL_UNKNOWN ? cell_wrap(err, CELL_UNAVAILABLE, "the transfer failed")
				 : r;
}

int git_address(const char *text, const char **ret_address, struct cell_error *err)
{
	char path[PATH_MAX];
	int r;

	if (address_is_path(text)) {
		if (!realpath(text, path))
			return cell_fail(err, -errno, "%s: %m", text);
		text = string_copy(path);
	}
	r = address_check(text, err);
	if (r == 0)
		*ret_address = text;
	return r;
}

int git_remote_id(const char *address, const char *ref, const char **ret_id,
		  struct cell_error *err)
{
	struct process process = { .file_max_bytes = LIST_MAX_BYTES };
	int r = run_remote("/", address, ARGS("ls-remote", "--", address, ref), &process,
			   err);

	if (r < 0)
		return r;
	*ret_id = NULL;
	/* git also lists refs that only end in REF. */
	for (char *line; (line = strsep(&process.output, "\n"));) {
		const char *id = strsep(&line, "\t");

		if (line && (!ref || !strcmp(line, ref)))
			*ret_id = id;
	}
	return 0;
}

static int write_file(const char *repo, const char *name, const char *text,
		      struct cell_error *err)
{
	return path_write(string_format("%s/%s", repo, name), text, strlen(text), err);
}

/* `git init` would take the user's choice of hash and ref format. */
static int create_bare(const char *repo, bool is_sha256, struct cell_error *err)
{
	int r = path_remove(repo, err);

	if (r == 0)
		r = folder_create(string_format("%s/objects", repo), err);
	if (r == 0)
		r = folder_create(string_format("%s/refs", repo), err);
	if (r == 0 && is_sha256)
		r = write_file(repo, "config",
			       "[core]\nrepositoryformatversion = 1\n"
			       "[extensions]\nobjectformat = sha256\n",
			       err);
	return r < 0 ? r : write_file(repo, "HEAD", "ref: refs/heads/main\n", err);
}

struct download {
	const char *repo;
	size_t before_bytes;
};

/* A plain web server sends a file for each object, so no limit on one file bounds it. */
static bool download_is_too_large(const void *userdata)
{
	const struct download *download = userdata;

	return folder_size(download->repo) >= download->before_bytes + GIT_FETCH_MAX_BYTES;
}

static int fetch_once(const char *repo, const char *address, const char *ref, bool is_shallow,
		      struct cell_error *err)
{
	const struct download download = { repo, folder_size(repo) };
	struct process process = { .file_max_bytes = GIT_FETCH_MAX_BYTES,
				   .has_written_too_much = download_is_too_large,
				   .userdata = &download };
	const char *refspec = string_format("+%s:refs/fetched", ref);
	/* Without --bare, git would look above a damaged REPO for another repository. */
	int r = run_remote(repo, address,
			   ARGS("--bare", "fetch", "--quiet", "--no-tags",
				"--no-recurse-submodules",
				is_shallow ? "--depth=1" : "--update-shallow", "--", address,
				refspec),
			   &process, err);

	if (r == -EFBIG || (r < 0 && download_is_too_large(&download))) {
		(void)path_remove(repo, NULL);
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "the download is too large; the limit is %zu MiB",
				 GIT_FETCH_MAX_BYTES >> 20);
	}
	return r;
}

/*
 * A fetch has failed. If the server has REF, then REPO was at fault: it uses the other hash,
 * it is damaged, or a killed git left a lock in it. Or it is a plain web server, which can
 * only send the whole history.
 */
static int fetch_anew(const char *repo, const char *address, const char *ref, bool is_shallow,
		      struct cell_error *err)
{
	const char *id;
	int r;

	if (git_remote_id(address, ref, &id, NULL) < 0)
		return CELL_UNAVAILABLE;
	if (!id)
		return cell_fail(err, CELL_NOT_FOUND, "%s has no %s", address, ref);
	r = create_bare(repo, strlen(id) == SHA256_ID_LEN, err);
	if (r == 0)
		r = fetch_once(repo, address, ref, is_shallow, err);
	return r == CELL_UNAVAILABLE && is_shallow
		       ? fetch_once(repo, address, ref, false, err)
		       : r;
}

int git_fetch(const char *repo, const char *address, const char *ref, bool is_shallow,
	      const char **ret_id, struct cell_error *err)
{
	int r = path_exists(repo) ? 0 : create_bare(repo, false, err);

	if (r == 0)
		r = fetch_once(repo, address, ref, is_shallow, err);
	if (r == CELL_UNAVAILABLE)
		r = fetch_anew(repo, address, ref, is_shallow, err);
	return r < 0 ? r
		     : ask(repo, ARGS("rev-parse", "--verify", "refs/fetched"), NULL, ret_id,
			   err);
}

int git_push(const char *repo, const char *address, const char *id, const char *ref,
	     struct cell_error *err)
{
	/* A folder has no server. A git that is killed there leaves a lock that stops
	 * everybody. */
	struct process process = { .outlives_us = address_folder(address ?: git_origin(repo) ?: "") != NULL };

	return run_remote(repo, address,
			  ARGS("push", "--quiet", "--no-follow-tags", "--no-signed",
			       "--recurse-submodules=no", "--", address ?: "origin",
			       string_format("%s:%s", id, ref)),
			  &process, err);
}

bool git_switch_hash(const char *repo, const char *address, const char *id, const char *ref)
{
	cell_cleanup(path_removep) const char *probe = string_format("%s/probe", repo);
	bool is_sha256 = strlen(id) != SHA256_ID_LEN;

	return create_bare(probe, is_sha256, NULL) == 0 &&
	       git_write_commit(probe, NULL, "probe <> 1 +0000", "probe", &(struct tree){ 0 },
				&id, NULL) == 0 &&
	       run_remote(probe, address,
			  ARGS("push", "--dry-run", "--no-signed", "--", address,
			       string_format("+%s:%s", id, ref)),
			  &(struct process){ 0 }, NULL) == 0 &&
	       create_bare(repo, is_sha256, NULL) == 0;
}

int git_resolve(const char *repo, const char *name, const char **ret_id,
		struct cell_error *err)
{
	const char *line;
	int r = ask(repo, ARGS("cat-file", "--batch-check=%(objectname)"), name, &line, err);

	if (r == 0)
		*ret_id = text_is_git_id(line) ? line : NULL;
	return r;
}

int git_read_tag(const char *repo, const char *id, const char **ret_text,
		 struct cell_error *err)
{
	struct process process = { .input = id, .file_max_bytes = TAG_MAX_BYTES };
	int r = run(repo, ARGS("cat-file", "--batch=%(objecttype)"), &process, err);

	if (r == -EFBIG)
		return cell_fail(err, CELL_PERMISSION_DENIED, "the tag is too large");
	if (r < 0)
		return r;
	if (!process.output_len || strlen(process.output) != process.output_len)
		return cell_fail(err, CELL_PERMISSION_DENIED, "the tag is not text");
	process.output[process.output_len - 1] = '\0';
	*ret_text = text_after(process.output, "tag\n") ?: "";
	return 0;
}

int git_list_tree(const char *repo, const char *commit, struct tree *ret_tree,
		  struct cell_error *err)
{
	struct process process = { .file_max_bytes = LIST_MAX_BYTES };
	int r = run(repo, ARGS("ls-tree", "-rtlz", "--full-tree", "--", commit), &process,
		    err);

	if (r == -EFBIG)
		return cell_fail(err, CELL_PERMISSION_DENIED, "the tree has too many files");
	return r < 0 ? r : tree_parse(process.output, process.output_len, ret_tree, err);
}

int git_read_tree(const char *repo, struct tree *tree, struct cell_error *err)
{
	struct process process = { 0 };
	struct strings ids = { 0 };
	size_t len = 0;
	int r;

	/* With an empty format, git puts one newline before each object and one behind it. */
	for (size_t i = 0; i < tree->n; i++)
		if (tree_entry_has_content(&tree->entries[i])) {
			strings_add(&ids, tree->entries[i].id);
			len += tree->entries[i].size_bytes + 2;
		}
	process.input = strings_join(&ids, "\n");
	r = run(repo, ARGS("cat-file", "--buffer", "--batch="), &process, err);
	if (r < 0)
		return r;
	if (process.output_len != len)
		return cell_fail(err, CELL_DATA_LOSS, "%s lacks files of its tree", repo);
	for (size_t i = 0; i < tree->n; i++)
		if (tree_entry_has_content(&tree->entries[i])) {
			tree->entries[i].content = process.output + 1;
			process.output += tree->entries[i].size_bytes + 2;
			process.output[-1] = '\0';
		}
	return 0;
}

int git_write_tag(const char *repo, const char *ref, const char *text, const char **ret_id,
		  struct cell_error *err)
{
	struct process process = { .outlives_us = true };
	int r = ask(repo, ARGS("mktag"), text, ret_id, err);

	return r < 0 ? r
		     : run(repo, ARGS("update-ref", "--", ref, *ret_id, ""), &process, err);
}

int git_write_commit(const char *repo, const char *parent, const char *identity,
		     const char *message, const struct tree *changes, const char **ret_id,
		     struct cell_error *err)
{
	struct strings script = { 0 };

	text_add(&script, "commit refs/next\nmark :1\ncommitter %s\ndata %zu\n%s\n", identity,
		 strlen(message) + 1, message);
	if (parent)
		text_add(&script, "from %s\n", parent);
	for (size_t i = 0; i < changes->n; i++) {
		const struct tree_entry *file = &changes->entries[i];

		text_add(&script, "M 644 inline %s\ndata %zu\n%s\n", file->path,
			 file->size_bytes, file->content);
	}
	/* After the reset git writes no ref, and so takes no lock. */
	strings_add(&script, "\nget-mark :1\nreset refs/next\n");
	return ask(repo, ARGS("fast-import", "--quiet"), strings_join(&script, ""), ret_id,
		   err);
}

int git_init(const char *repo, bool is_bare, struct cell_error *err)
{
	return run(".",
		   ARGS("init", "--quiet", "--initial-branch=main",
			is_bare ? "--bare" : "--no-bare", "--", repo),
		   &(struct process){ 0 }, err);
}

int git_top(const char *folder, const char **ret_repo, struct cell_error *err)
{
	return ask(folder, ARGS("rev-parse", "--show-toplevel"), NULL, ret_repo, err);
}

const char *git_setting(const char *repo, const char *name)
{
	const char *value = NULL;

	(void)ask(repo, ARGS("config", "--type=path", "--get", "--", name), NULL, &value,
		  NULL);
	return value;
}

const char *git_origin(const char *repo)
{
	const char *address = NULL;

	/* Git fetches from the first of several; --get would give the last. */
	(void)ask(repo, ARGS("config", "--type=path", "--get-all", "remote.origin.url"), NULL,
		  &address, NULL);
	return address;
}

const char *git_rewrite(const char *repo, const char *address)
{
	(void)ask(repo, ARGS("ls-remote", "--get-url", "--", address), NULL, &address, NULL);
	return address;
}

int git_identity(const char *repo, const char **ret_identity, struct cell_error *err)
{
	return ask(repo, ARGS("var", "GIT_COMMITTER_IDENT"), NULL, ret_identity, err);
}

int git_changed_file(const char *repo, const char **ret_path, struct cell_error *err)
{
	const size_t status_len = strlen("XY ");
	const char *line;
	int r = ask(repo, ARGS("status", "--porcelain", "-z", "--untracked-files=no"), NULL,
		    &line, err);

	if (r == 0)
		*ret_path = strlen(line) > status_len ? line + status_len : NULL;
	return r;
}
