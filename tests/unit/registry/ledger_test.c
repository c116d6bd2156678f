#include "registry/index/snapshot.h"

#include "signer.h"
#include "test.h"

#include <string.h>

#define DAY_S INT64_C(86400)

static struct ledger ledger = { .now_s = 100 * DAY_S };
static struct cell_error err;

static const char *key_of(const char *user)
{
	struct signer signer = signer_make(user);

	return string_copy(signer.key);
}

static struct entry *signed_by(const char *user, int day, struct entry change)
{
	struct entry *entry = memcpy(memory_alloc(sizeof change), &change, sizeof change);
	struct signer signer = signer_make(user);

	entry->package.name = entry->package.name ?: "json";
	entry->time_s = day * DAY_S;
	entry->after = ledger_listing(&ledger, entry->package.name)->head;
	entry->signer = key_of(user);
	entry->signature = signer_sign(&signer, ENTRY_NAMESPACE, entry_statement(entry),
				       memory_alloc(SIGNER_ARMOR_SIZE));
	return entry;
}

static struct entry release(const char *name, const char *version)
{
	return (struct entry){
		.package = { .name = name, .address = "/srv/a", .summary = version },
		.release = { .version = version,
			     .tree_hash = text_hash("", 0),
			     .tag_hash = text_hash("", 0) },
	};
}

static void accepted(const struct entry *entry)
{
	ck_assert_ok(ledger_append(&ledger, entry, &err), &err);
}

static void refused(const struct entry *entry, const char *cause)
{
	ck_assert_int_lt(ledger_append(&ledger, entry, &err), 0);
	ck_assert_has(err.text, cause);
}

/* Alice owns json. Bob may sign for it until day 10. */
static void start(void)
{
	accepted(signed_by("alice", 1, release("json", "1.0.0")));
	accepted(signed_by("alice", 1,
			   (struct entry){
				   ENTRY_KEY,
				   .key = { key_of("bob"), .expires_at_s = 10 * DAY_S } }));
}

static struct tree exported(void)
{
	struct tree files = { 0 };

	ledger_export_log(&ledger, &files);
	ledger_export_package(&ledger, "json", &files);
	return files;
}

static int load(struct tree files, struct checkpoint known)
{
	return ledger_load(&(struct ledger){ .known = known, .now_s = ledger.now_s }, &files,
			   &err);
}

TEST(refuses_a_replayed_entry, .before = start)
{
	struct entry *yank =
		signed_by("alice", 2,
			  (struct entry){ ENTRY_YANK, .release.version = "1.0.0" });

	accepted(yank);
	accepted(signed_by("alice", 2,
			   (struct entry){ ENTRY_UNYANK, .release.version = "1.0.0" }));
	refused(yank, "does not follow");
	yank->after = ledger.hash;
	refused(yank, "bad signature");
}

TEST(refuses_a_false_signer_and_a_version_twice, .before = start)
{
	struct entry *entry = signed_by("eve", 2, release("json", "2.0.0"));

	entry->signer = key_of("alice");
	refused(entry, "another key made it");
	refused(signed_by("alice", 2, release("json", "1.0.0")), "published already");
}

TEST(time_in_the_log_never_goes_back, .before = start)
{
	accepted(signed_by("bob", 9, release("json", "1.1.0")));
	accepted(signed_by("carol", 10, release("yaml", "1.0.0")));
	refused(signed_by("bob", 9, release("json", "1.2.0")), "expired");
	refused(signed_by("carol", 102, release("yaml", "2.0.0")), "clock");
}

TEST(an_earlier_visit_exposes_a_backdated_entry, .before = start)
{
	struct checkpoint known = { ledger.n_entries, ledger.hash, 8 * DAY_S };

	accepted(signed_by("bob", 9, release("json", "1.1.0")));
	ck_assert_int_eq(load(exported(), known), 0);
	known.seen_at_s = 12 * DAY_S;
	ck_assert_int_eq(load(exported(), known), CELL_PERMISSION_DENIED);
	ck_assert_ptr_nonnull(strstr(err.text, "backdated"));
}

TEST(finds_any_changed_byte_and_any_missing_or_extra_file, .before = start, .timeout_s = 60)
{
	const struct checkpoint known = { ledger.n_entries, ledger.hash, DAY_S };
	struct tree files = exported();

	for (struct tree_entry *file = files.entries; file < files.entries + files.n;
	     file++) {
		char *text = string_copy(file->content);

		file->content = text;
		for (size_t i = 0; i < file->size_bytes; i++) {
			text[i] ^= 1;
			ck_assert_int_lt(load(files, known), 0);
			text[i] ^= 1;
		}
	}
	ck_assert_int_eq(load(files, known), 0);
	ck_assert_int_eq(load((struct tree){ files.entries, files.n - 1 }, known),
			 CELL_DATA_LOSS);
	tree_add_text(&files, "packages/ya/yaml", "");
	ck_assert_int_eq(load(files, known), CELL_DATA_LOSS);
}

TEST(the_highest_stable_version_describes_the_package, .before = start)
{
	accepted(signed_by("alice", 2, release("json", "1.10.0")));
	accepted(signed_by("alice", 2, release("json", "2.0.0-rc.1")));
	accepted(signed_by("alice", 2, release("json", "1.9.0")));
	ck_assert_str_eq(listing_latest(ledger_listing(&ledger, "json"))->version, "1.10.0");
	ck_assert_str_eq(ledger_listing(&ledger, "json")->summary, "1.10.0");
}

TEST(a_snapshot_has_each_package_and_no_other, .timeout_s = 60)
{
	const struct snapshot *snapshot;
	struct listing listing;
	const char *text;

	for (int i = 1; i < 98; i += 2)
		accepted(signed_by("alice", 1, release(string_format("p%d", i), "1.0.0")));
	text = snapshot_format(&ledger, NULL);
	snapshot = snapshot_parse(text, strlen(text));
	for (int i = 0; i <= 98; i++) {
		const char *name = string_format("p%d", i);

		ck_assert_int_eq(snapshot_find(snapshot, name, &listing, &err),
				 i % 2 ? 0 : CELL_NOT_FOUND);
		if (i % 2)
			ck_assert_str_eq(listing.name, name);
	}
}
