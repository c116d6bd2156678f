#include "cellc/lock/lock.h"
#include "cellc/lock/lock_change.h"

#include "said.h"

#include "arena_fixture.h"
#include "test.h"

static struct cell_error err;

#define HASH  "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define OTHER "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"

static const char whole[] =
	"cell-lock 2\n"
	"cell celldb ed25519:77 catalog=blake2b:" HASH "\n"
	"\nmacro check places=member raw\n"
	"macro table places=struct may=declarations,files "
	"args=*name:string!,indexes:list<record>,replicate:identifier{none|raft}=none "
	"headers=<time.h>,<x.h> link=-lm\n"
	"\nstate table:account blake2b:" HASH "\n"
	"\nkept src/account.h struct:account field id = 1\n"
	"kept src/account.h struct:account field owner = 2\n"
	"\nuse src/account.h struct:account key=blake2b:" HASH " plan=blake2b:" OTHER
	" reads=table:account\n";

static struct lock parse(const char *text)
{
	struct lock lock;
	int r = lock_parse(&lock, "db", text, strlen(text), ".cell/db.schema.lock", &arena, &err);

	ck_assert_msg(r == 0, "%s", err.text);
	return lock;
}

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

TEST(writes_what_it_reads)
{
	struct lock lock = parse(whole);
	const struct macro_macro_description *table = &lock.macros[1];

	ck_assert_str_eq(lock_text(&lock, &arena), whole);
	ck_assert_str_eq(table->name, "table");
	ck_assert_str_eq(table->ns, "db");
	ck_assert_uint_eq(table->places, 1u << MACRO_PLACE_STRUCT);
	ck_assert_uint_eq(table->n_arguments, 3);
	ck_assert(table->arguments[0].required && table->arguments[0].positional);
	ck_assert_int_eq(table->arguments[1].of, MACRO_VALUE_KIND_RECORD);
	ck_assert_str_eq(table->arguments[2].choices[1], "raft");
	ck_assert_str_eq(table->arguments[2].fallback, "none");
	ck_assert_str_eq(table->headers[1], "<x.h>");
	ck_assert(lock.macros[0].raw_argument);
	ck_assert_str_eq(lock_find_state(&lock, "table:account"), HASH);
}

static const char large[] =
	"cell-lock 2\n"
	"cell celldb local catalog=blake2b:" HASH "\n"
	"\nmacro table places=struct\n"
	"\nstate table:a blake2b:" HASH "\n"
	"\nstate table:b blake2b:" OTHER "\n"
	"\nkept a%20b.h struct:a field x = 1\n"
	"\nkept b.h struct:b field x = 1\n"
	"\nkept gone.h struct:a field x = 3\n"
	"\nuse a%20b.h struct:a.2 key=blake2b:" HASH " plan=blake2b:" HASH
	" reads=table:a,table:b\n"
	"\nuse b.h file:cell.remote key=blake2b:" HASH " plan=blake2b:" HASH "\n"
	"\nuse b.h struct:b key=blake2b:" HASH " plan=blake2b:" HASH " reads=table:b\n";

/* What a lock says about a source, however many others there are. */
TEST(looks_only_into_lines_that_are_wanted)
{
	const char *files[] = { "a b.h", "c.h" },
		   *names[] = { "struct:a", "file:cell.remote" };
	struct lock_about about = lock_about(files, 2, names, 2, &arena);
	struct lock lock, copy;

	ck_assert_int_eq(lock_parse_about(&lock, "db", &about, large, strlen(large), "x",
					  &arena, &err),
			 0);
	ck_assert_uint_eq(lock.n_uses, 1);
	ck_assert_uint_eq(lock.n_kept, 2); /* also where a struct of that name was before */
	ck_assert_uint_eq(lock.n_states, 2);
	ck_assert_uint_eq(lock.n_others, 3);
	ck_assert_str_eq(lock_text(&lock, &arena), large);
	/* One state that it reads is read by others, too. */
	copy = lock_copy(&lock, &arena);
	lock_keep_uses(&copy, "a b.h", NULL, 0);
	lock_trim_states(&copy, &arena);
	ck_assert_uint_eq(copy.n_states, 1);
	ck_assert_str_eq(copy.states[0].id, "table:b");
	ck_assert(lock_only_grows(&lock, &lock, &arena) &&
		  !lock_only_grows(&lock, &copy, &arena));
	/* A state of others that is set is one of ours. */
	files[0] = "new.h";
	about = lock_about(files, 1, names, 0, &arena);
	ck_assert_int_eq(lock_parse_about(&lock, "db", &about, large, strlen(large), "x",
					  &arena, &err),
			 0);
	copy = lock_copy(&lock, &arena);
	lock_set_state(&copy, "table:b", OTHER, &arena);
	ck_assert_str_eq(lock_text(&copy, &arena), large);
	ck_assert(lock_only_grows(&lock, &copy, &arena));
	lock_set_state(&copy, "table:b", HASH, &arena);
	ck_assert(!lock_only_grows(&lock, &copy, &arena));
	ck_assert_ptr_null(strstr(lock_text(&copy, &arena), "table:b blake2b:" OTHER));
}

/* .gitattributes has merge=union: a conflict leaves the lines of both branches. */
TEST(lines_of_two_branches_are_a_lock)
{
	struct lock lock =
		parse("cell-lock 1\n"
		      "cell celldb local catalog=blake2b:" OTHER "\n"
		      "cell celldb local catalog=blake2b:" HASH "\n"
		      "state table:a blake2b:" OTHER "\nstate table:a blake2b:" HASH "\n"
		      "kept a.h struct:a field x = 1\nkept a.h struct:a field x = 1\n"
		      "use a.h struct:a key=blake2b:" OTHER " plan=blake2b:" OTHER
		      " reads=table:a\n"
		      "use a.h struct:a key=blake2b:" HASH " plan=blake2b:" HASH
		      " reads=table:a\n");
	const struct lock_use *use = lock_find_use(&lock, "a.h", "struct:a");
	struct lock built = lock_copy(&lock, &arena);
	const char **sentences;
	size_t n;

	ck_assert(lock.is_mixed);
	ck_assert_str_eq(use->key, OTHER);
	ck_assert_str_eq(lock_next_use(&lock, use)->key, HASH);
	ck_assert_ptr_null(lock_next_use(&lock, lock_next_use(&lock, use)));
	ck_assert_str_eq(lock_nth_state(&lock, "table:a", 0), OTHER);
	ck_assert_str_eq(lock_nth_state(&lock, "table:a", 1), HASH);
	ck_assert_str_eq(lock_nth_state(&lock, "table:a", 2), HASH);
	/* Whichever of them holds: that the other one goes is no difference. */
	lock_set_use(&built, lock_next_use(&lock, use), &arena);
	lock_set_state(&built, "table:a", HASH, &arena);
	built.catalog = HASH;
	lock_change_say(&lock, &built, &arena, &sentences, &n);
	ck_assert_uint_eq(n, 0);
}

TEST(order_of_lines_does_not_matter)
{
	struct lock lock = parse(
		"cell-lock 1\nkept b.h struct:b field x = 2\nkept a.h struct:a field x = 1\n");

	ck_assert_str_eq(lock_text(&lock, &arena),
			 "cell-lock 2\n\nkept a.h struct:a field x = 1\n\n"
			 "kept b.h struct:b field x = 2\n");
	ck_assert(lock.is_old);
}

/* Both branches made the file, and git shows their ancestor. */
TEST(of_a_conflict_both_branches_count)
{
	struct lock lock = parse("<<<<<<< HEAD\ncell-lock 2\nkept a s:a x = 1\n"
				 "||||||| base\nkept a s:a old = 1\n"
				 "=======\ncell-lock 2\nkept a s:a y = 1\n>>>>>>> other\n");

	ck_assert_uint_eq(lock.conflict, 1);
	ck_assert_str_eq(lock_text(&lock, &arena),
			 "cell-lock 2\n\nkept a s:a x = 1\nkept a s:a y = 1\n");
}

TEST(growing_is_adding_lines_and_changing_uses)
{
	static const struct {
		const char *text;
		bool grows;
	} table[] = {
		{ "cell-lock 1\nstate a blake2b:" HASH "\nkept a s:a x = 1\n", true },
		{ "cell-lock 1\nstate a blake2b:" HASH "\nstate b blake2b:" HASH
		  "\nkept a s:a w = 2\nkept a s:a x = 1\nuse a s:a key=blake2b:" HASH
		  " plan=blake2b:" HASH "\n",
		  true },
		{ "cell-lock 1\ncell x local catalog=blake2b:" HASH "\nstate a blake2b:" HASH
		  "\nkept a s:a x = 1\n",
		  true },
		{ "cell-lock 1\nstate a blake2b:" OTHER "\nkept a s:a x = 1\n", false },
		{ "cell-lock 1\nstate a blake2b:" HASH "\nkept a s:a x = 2\n", false },
		{ "cell-lock 1\nstate a blake2b:" HASH "\n", false },
		{ "cell-lock 1\nkept a s:a x = 1\n", false },
	};
	struct lock old =
		parse("cell-lock 1\nstate a blake2b:" HASH "\nkept a s:a x = 1\n"
		      "use a s:a key=blake2b:" OTHER " plan=blake2b:" OTHER "\n");

	for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
		struct lock new = parse(table[i].text);

		ck_assert_msg(lock_only_grows(&old, &new, &arena) == table[i].grows, "%zu",
			      i);
	}
}

TEST(odd_names_survive)
{
	struct lock lock = { .ns = "db", .catalog = "" }, again;
	const struct macro_kept kept[] = { { "a = b", "100 %" }, { " x  y ", "=" },
					   { "line\nbreak", "\xc3\xa9" } };

	lock_set_kept(&lock, "my file.h", "struct:a,b", kept, 3, &arena);
	again = parse(lock_text(&lock, &arena));
	ck_assert_uint_eq(again.n_kept, 3);
	for (size_t i = 0; i < 3; i++) {
		bool found = false;

		for (size_t k = 0; k < 3; k++)
			found = found || (strcmp(again.kept[k].key, kept[i].key) == 0 &&
					  strcmp(again.kept[k].value, kept[i].value) == 0);
		ck_assert_msg(found, "%s", kept[i].key);
		ck_assert_str_eq(again.kept[i].file, "my file.h");
	}
}

/* What two branches wrote: the provider says which of them is wrong. */
TEST(one_number_twice_survives)
{
	struct lock lock = parse("cell-lock 1\nkept a.h struct:a field nick = 4\n"
				 "kept a.h struct:a field note = 4\n"
				 "kept a.h struct:a field nick = 5\n");

	ck_assert_uint_eq(lock.n_kept, 3);
	ck_assert_has(lock_text(&lock, &arena), "field nick = 5");
}

static void refuses(const char *text, const char *why)
{
	struct lock lock;

	ck_assert_int_eq(lock_parse(&lock, "db", text, strlen(text), "x.lock", &arena, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, why);
}

TEST(says_what_is_wrong)
{
	refuses("", "x.lock:1: not a lock file that this cellc knows ('cell-lock 2')");
	refuses("cell-lock 3\n",
		"x.lock:1: not a lock file that this cellc knows ('cell-lock 2')");
	refuses("cell-lock 1\nuses x\n", "x.lock:2: unknown line 'uses'");
	refuses("cell-lock 1\nuse a.h struct:a key=1\n",
		"x.lock:2: wanted key=blake2b: and 64 digits");
	refuses("cell-lock 1\nkept a.h struct:a field\n", "x.lock:2: wanted KEY = VALUE");
	refuses("cell-lock 1\nmacro t places=moon\n", "x.lock:2: unknown word 'moon'");
	refuses("cell-lock 1\nmacro t args=x:strin\n",
		"x.lock:2: argument 'x': unknown kind 'strin'");
	refuses("cell-lock 1\nstate a%zz blake2b:" HASH "\n", "x.lock:2: the state's id has a wrong %XX");
	refuses("cell-lock 1\ncell a local catalog=blake2b:" HASH
		"\ncell b local catalog=blake2b:" HASH "\n",
		"x.lock:3: there are two 'cell' lines: keep the correct one");
}

TEST(changes_are_said_by_name)
{
	struct lock old = parse(large), new = lock_copy(&old, &arena);
	const struct macro_kept kept[] = { { "field x", "1" }, { "field y", "2" } };
	struct lock_use use = { "b.h", "struct:b", OTHER, HASH, NULL, 0 };
	const char **sentences;
	size_t n;

	lock_change_say(&old, &new, &arena, &sentences, &n);
	ck_assert_uint_eq(n, 0);
	lock_set_use(&new, &use, &arena);
	lock_set_kept(&new, "b.h", "struct:b", kept, 2, &arena);
	use.declaration = "function:f";
	lock_set_use(&new, &use, &arena);
	lock_keep_uses(&new, "a b.h", NULL, 0);
	lock_set_state(&new, "table:b", HASH, &arena);
	new.uses[0].file = "c.h";
	lock_change_say(&old, &new, &arena, &sentences, &n);
	ck_assert_uint_eq(n, 6);
	ck_assert_str_eq(sentences[0], "table:b has changed");
	ck_assert_str_eq(sentences[1], "cell::remote of c.h is new");
	ck_assert_str_eq(sentences[2], "struct b of b.h has changed: field y = 2");
	ck_assert_str_eq(sentences[3], "function f of b.h is new");
	ck_assert_str_eq(sentences[4], "struct a.2 of a b.h is gone");
	ck_assert_str_eq(sentences[5], "cell::remote of b.h is gone");
}

TEST(changes_replace_their_own_only)
{
	struct lock lock = parse(whole);
	const char *reads[] = { "table:other" };
	struct lock_use use = { "src/account.h", "struct:account", OTHER, HASH, reads, 1 };
	const char *none[] = { "x" };

	lock_set_use(&lock, &use, &arena);
	ck_assert_uint_eq(lock.n_uses, 1);
	use.file = "b.h";
	lock_set_use(&lock, &use, &arena);
	ck_assert_uint_eq(lock.n_uses, 2);
	lock_set_state(&lock, "table:other", HASH, &arena);
	lock_trim_states(&lock, &arena);
	ck_assert_ptr_null(lock_find_state(&lock, "table:account"));
	ck_assert_ptr_nonnull(lock_find_state(&lock, "table:other"));
	lock_keep_uses(&lock, "b.h", none, 1);
	ck_assert_ptr_null(lock_find_use(&lock, "b.h", "struct:account"));
	ck_assert_ptr_nonnull(lock_find_use(&lock, "src/account.h", "struct:account"));
	ck_assert_uint_gt(lock.n_kept, 0);
	lock_forget(&lock, "src/account.h", "struct:account");
	ck_assert_uint_eq(lock.n_kept + lock.n_uses, 0);
}

TEST(copies_are_changed_alone)
{
	struct lock lock = parse(whole), copy = lock_copy(&lock, &arena);

	lock_keep_uses(&copy, "src/account.h", NULL, 0);
	lock_trim_states(&copy, &arena);
	ck_assert_uint_eq(copy.n_uses + copy.n_states, 0);
	ck_assert_str_eq(lock_text(&lock, &arena), whole);
}

TEST(namespaces_are_names)
{
	ck_assert(lock_namespace_is_valid("db"));
	ck_assert(!lock_namespace_is_valid(""));
	ck_assert(!lock_namespace_is_valid("../x"));
	ck_assert(!lock_namespace_is_valid("9db"));
	ck_assert(!lock_namespace_is_valid("a b"));
}
