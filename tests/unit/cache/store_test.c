/* Entries, their names and their eviction. */
#include "cache/client/store.h"

#include "chance.h"
#include "test.h"

#include <cell/memo.h>

static struct memo_key key_of(uint64_t id)
{
	struct memo_key key;

	cell_digest((uint8_t[CELL_DIGEST_BYTES]){ 0 }, &id, sizeof id, (uint8_t *)&key);
	return key;
}

/* Whether ID was there. It is afterwards. */
static bool use(struct memo_store *store, uint64_t id)
{
	const struct memo_key key = key_of(id);
	struct memo_entry *entry = memo_find(store, &key);

	if (entry)
		memo_touch(entry);
	else
		ck_assert(memo_add(store, &key, &(struct memo_names){ 0 }, (char[100]){ 0 },
				   100));
	ck_assert_uint_le(memo_bytes(store), store->limit_bytes);
	return entry != NULL;
}

TEST(a_scan_does_not_push_out_what_is_popular)
{
	struct memo_store store = { .limit_bytes = 100000 };

	for (uint64_t i = 0; i < 600; i++)
		(void)use(&store, i % 200);
	for (uint64_t id = 1000; id < 9000; id++)
		ck_assert(!use(&store, id));
	for (uint64_t id = 0; id < 200; id++)
		ck_assert(use(&store, id));
	memo_clear(&store);
}

TEST(what_was_popular_gives_way_to_what_is)
{
	struct memo_store store = { .limit_bytes = 100000 };
	unsigned hits = 0;

	for (uint64_t i = 0; i < 10000; i++)
		(void)use(&store, i % 450);
	for (uint64_t i = 0; i < 10000; i++)
		hits += use(&store, 1000 + draw(300)) && i >= 9000;
	ck_assert_uint_ge(hits, 950);
	memo_clear(&store);
}

TEST(refuses_an_entry_of_more_than_an_eighth)
{
	struct memo_store store = { .limit_bytes = 8000 };
	const struct memo_key key = key_of(1);

	(void)use(&store, 1);
	ck_assert(
		!memo_add(&store, &key, &(struct memo_names){ 0 }, (char[1000]){ 0 }, 1000));
	ck_assert(!memo_find(&store, &key));
	memo_clear(&store);
}

/* Names repeat within an entry, and share chains. */
TEST(a_name_drops_exactly_its_entries)
{
	struct memo_store store = { .limit_bytes = 1 << 20 };
	uint64_t named[300] = { 0 }; /* by id, one bit for each name; 0 = absent */

	for (unsigned step = 0; step < 3000; step++) {
		struct memo_names names = { .n = 1 + draw(4) };
		const uint64_t id = draw(300), gone = draw(640);
		const struct memo_key key = key_of(id);

		named[id] = 0;
		for (size_t i = 0; i < names.n; i++) {
			const uint64_t name = draw(64);

			names.items[i] = name << 6;
			named[id] |= UINT64_C(1) << name;
		}
		ck_assert(memo_add(&store, &key, &names, &id, sizeof id));
		if (gone >= 64)
			continue;
		memo_drop_named(&store, gone << 6);
		for (uint64_t k = 0; k < 300; k++) {
			const struct memo_key its = key_of(k);
			struct memo_entry *entry = memo_find(&store, &its);

			named[k] = named[k] >> gone & 1 ? 0 : named[k];
			if (!entry != !named[k] ||
			    (entry && *(uint64_t *)memo_value(entry) != k))
				ck_abort_msg("step %u, entry %u", step, (unsigned)k);
		}
	}
	memo_clear(&store);
	ck_assert_uint_eq(memo_bytes(&store), 0);
}
