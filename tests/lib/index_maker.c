/*
 * index_maker FOLDER: create a signed index of packages that have no repositories, and print
 * its key. Each line of stdin is a release: NAME VERSION [NEED@VERSION]... [: SUMMARY]
 */
#include "registry/git/git.h"
#include "registry/index/mirror.h"
#include "registry/release/date.h"
#include "signer.h"

#include <stdio.h>
#include <string.h>

static int append(struct ledger *ledger, const struct signer *signer, char *line,
		  struct cell_error *err)
{
	struct entry entry = { .time_s = ledger->now_s, .signer = signer->key };
	char armor[SIGNER_ARMOR_SIZE];
	struct strings words = { 0 };

	entry.release.tree_hash = entry.release.tag_hash = text_hash(line, strlen(line));
	text_add_words(&words, strsep(&line, ":"));
	if (words.n < 2)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "expected a name and a version");
	entry.package.name = words.items[0];
	entry.package.address = string_format("/nonexistent/%s", words.items[0]);
	entry.package.summary = line ? line + strspn(line, " ") : NULL;
	entry.release.version = words.items[1];
	for (size_t i = 2; i < words.n; i++) {
		char *version = string_copy(words.items[i]);
		const char *name = strsep(&version, "@");

		array_add(entry.release.needs, entry.release.n_needs,
			  (struct release_need){ name, version ?: "", NULL });
	}
	entry.after = ledger_listing(ledger, entry.package.name)->head;
	entry.signature =
		signer_sign(signer, ENTRY_NAMESPACE, entry_statement(&entry), armor);
	return ledger_append(ledger, &entry, err);
}

static int make_files(const struct signer *signer, struct tree *files, struct cell_error *err)
{
	struct ledger ledger = { .now_s = date_now() };
	char line[16384];

	while (fgets(line, sizeof line, stdin)) {
		int r = append(&ledger, signer, string_copy_n(line, strcspn(line, "\n")),
			       err);

		if (r < 0)
			return cell_wrap(err, r, "line %zu", ledger.n_entries + 1);
		if (ledger.n_entries % LEDGER_ENTRIES_PER_FILE == 0)
			ledger_export_log(&ledger, files);
	}
	if (ledger.n_entries % LEDGER_ENTRIES_PER_FILE)
		ledger_export_log(&ledger, files);
	for (size_t i = 0; i < ledger.names.n; i++)
		ledger_export_package(&ledger, ledger.names.items[i], files);
	return 0;
}

int main(int argc, char **argv)
{
	const struct signer signer = signer_make("index_maker");
	struct cell_error err = { .text = "usage: index_maker FOLDER <RELEASES" };
	struct tree files = { 0 };
	const char *repo, *commit;

	if (argc != 2 || make_files(&signer, &files, &err) < 0 ||
	    git_init(argv[1], true, &err) < 0 || git_address(argv[1], &repo, &err) < 0 ||
	    git_write_commit(repo, NULL, "index_maker <> 1 +0000", "all releases", &files,
			     &commit, &err) < 0 ||
	    git_push(repo, repo, commit, MIRROR_REF, &err) < 0) {
		fprintf(stderr, "index_maker: %s\n", err.text);
		return 1;
	}
	puts(signer.key);
	return 0;
}
