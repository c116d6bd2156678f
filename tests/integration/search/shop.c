/* A table with an index, and verbs that write and search it. */
#include <cell/cell.h>
#include <cell/search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table, search::index(language = "english")]] product {
	[[db::key]] uint64_t id;
	[[search::text(weight = 3)]] const char *name;
	[[search::text]] const char *description;
	[[search::filter]] int64_t cents;
	[[search::filter]] const char *brand;
	size_t n_tags; [[search::text]] const char *const *tags;
};

#define WORDS 40
#define ROWS  150

static const char *const tags[] = { "winter", "sale price" };

static const struct product products[] = {
	{ 1, "Red shoes", "Light, and good for running.", 4900, "Acme", 0, NULL },
	{ 2, "Blue boots", "They go well with red socks, unlike other shoes.", 9900, "Acme", 2, tags },
	{ 3, "Red hat", "A waterproof hat.", -100, "O'Neil \"\\", 0, NULL },
	{ 4, "Crème BRÛLÉE", "From the Straße café in Łódź.", 500, "Bake", 0, NULL },
	{ 5, "東京都の地図", "ガイドブック", 1200, "Maps", 0, NULL },
	{ 6, "京都旅行", "我喜欢北京烤鸭", 1300, "Maps", 0, NULL },
	{ 7, "서울에서 부산까지", "NEAR the sea", 1400, "Maps", 0, NULL },
};

static int find(struct cell_call *call, const char *text)
{
	const struct cell_search_filter cheap = { "cents", CELL_SEARCH_BELOW, .number = 10000 };
	const struct cell_search_options options = { .wait = true, .n_filters = 1, .filters = &cheap,
						     .n_facets = 1, .facets = (const char *[]){ "brand" } };
	struct product_hit_cursor hits = product_search(call, text, &options);

	for (const struct product_hit *hit; (hit = product_hit_next(&hits));) {
		printf("%s", hit->row->name);
		for (const struct cell_search_mark *m = hit->marks; m < hit->marks + hit->n_marks; m++)
			printf(" %s[%u]:%u-%u", m->member, m->item, m->start, m->end);
		printf("; ");
	}
	for (size_t i = 0; i < hits.found.n_facets; i++)
		printf("%s=%" PRIu64 "; ", hits.found.facets[i].value, hits.found.facets[i].count);
	printf("%" PRIu64 "\n", hits.found.total);
	return product_hit_end(&hits);
}

static int browse(struct cell_call *call, const char *text)
{
	const struct cell_search_options options = {
		.browse = true, .limit = 2, .n_sort = 1, .sort = (const char *[]){ "-cents" }
	};
	struct product_hit_cursor hits = product_search(call, text, &options);

	for (const struct product_hit *hit; (hit = product_hit_next(&hits));)
		printf("%s; ", hit->row->name);
	printf("%" PRIu64 "\n", hits.found.total);
	return product_hit_end(&hits);
}

/* For each text, its hits or "invalid". */
static int hostile(struct cell_call *call)
{
	char *large = calloc(1, (1 << 20) + 1), *many = calloc(1, 4000), *word = calloc(1, 4001);
	const char *const texts[] = { "\"red", "red\" OR \"boots", "*", "sho*", "NEAR(", "NEAR(red hat)",
		"name:boots", "-red", "red' & !'x", "'; DROP TABLE product; --", "\\", "\xff\xc3 hat \xed\xa0\x80",
		"\xc2\xb7", "", NULL, word, many, large };

	memset(large, 'a', 1 << 20);
	memset(word, 'a', 4000);
	for (int i = 0; i < 300; i++)
		strcat(many, "hat ");
	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		for (int match = 0; match < 3; match++) {
			const struct cell_search_options options = { .match = match, .prefix = match == 1 };
			struct product_hit_cursor hits = product_search(call, texts[i], &options);
			int err = product_hit_end(&hits);

			if (err && err != CELL_INVALID_ARGUMENT)
				return err;
			if (!match)
				printf(err ? "invalid " : "%" PRIu64 " ", hits.found.total);
		}
	}
	return 0;
}

/* Each search must see the write before it. */
static int fresh(struct cell_call *call)
{
	int err = 0;

	for (int i = 0; !err && i < 20; i++) {
		char *name = cell_arena_printf(cell_arena(call), "fresh%d", i);
		struct product_hit_cursor hits;

		err = product_put(call, &(struct product){ 99, name, "", 0, "", 0, NULL });
		hits = product_search(call, name, &(struct cell_search_options){ .wait = true });
		err = err ? err : product_hit_end(&hits);
		if (!err && hits.found.total != 1)
			err = cell_refuse(call, CELL_INTERNAL, "%s was not found", name);
	}
	return err ? err : product_delete(call, 99);
}

static const char *words(struct cell_call *call, int n)
{
	return n ? cell_arena_printf(cell_arena(call), "w%ld %s", random() % WORDS, words(call, n - 1)) : "";
}

/* Commits of random writes, and a search now and then. Calls may fail: cells are being killed. */
static int churn(struct cell_call *call, long n)
{
	struct cell_arena_mark mark = cell_mark(call);

	srandom((unsigned)n);
	for (long i = 0; i < n; i++, cell_rewind(call, mark)) {
		struct product rows[3];

		for (int k = 0; k < 3; k++)
			rows[k] = (struct product){ (uint64_t)(random() % ROWS), words(call, 2), words(call, random() % 9),
						    random() % 100, "", 0, NULL };
		if (i % 4)
			(void)product_put_all(call, rows, 3);
		else
			(void)product_delete(call, rows->id);
		if (i % 16 == 0)
			(void)product_search(cell_within_ms(call, 20), "w1", NULL);
	}
	return 0;
}

/* All hits of all words, after a check against the table. */
static int dump(struct cell_call *call)
{
	const struct cell_search_filter half = { "cents", CELL_SEARCH_BELOW, .number = 50 };
	int err = 0;

	for (int i = 0; !err && i < WORDS; i++) {
		const char *word = cell_arena_printf(cell_arena(call), "w%d ", i);
		const struct cell_search_options options = { .wait = true, .limit = ROWS, .n_filters = i % 2, .filters = &half };
		struct product_hit_cursor hits = product_search(call, word, &options);
		struct product_cursor all = product_each(call);
		uint64_t n = 0;

		for (const struct product *row; (row = product_next(&all));)
			n += (strstr(row->name, word) || strstr(row->description, word)) && (i % 2 == 0 || row->cents < 50);
		for (const struct product_hit *hit; (hit = product_hit_next(&hits));)
			printf("%s%" PRIu64 " %.6f %zu\n", word, hit->row->id, hit->score, hit->n_marks);
		err = product_hit_end(&hits);
		err = err ? err : product_end(&all);
		if (!err && (n != hits.found.total || n != hits.found.n_hits))
			err = cell_refuse(call, CELL_INTERNAL, "%shas %" PRIu64 " rows and %" PRIu64 " hits", word, n, hits.found.total);
	}
	return err;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("shop");
	const char *verb = argc > 1 ? argv[1] : "";
	int err = CELL_INVALID_ARGUMENT;

	if (!strcmp(verb, "fill"))
		err = product_put_all(call, products, sizeof products / sizeof *products);
	else if (!strcmp(verb, "put"))
		err = product_put(call,
				  &(struct product){ strtoull(argv[2], NULL, 10), argv[3], "",
						     1, argv[4] ? argv[4] : "New", 0, NULL });
	else if (!strcmp(verb, "delete"))
		err = product_delete(call, strtoull(argv[2], NULL, 10));
	else if (!strcmp(verb, "find"))
		err = find(call, argv[2]);
	else if (!strcmp(verb, "browse"))
		err = browse(call, argv[2]);
	else if (!strcmp(verb, "hostile"))
		err = hostile(call);
	else if (!strcmp(verb, "fresh"))
		err = fresh(call);
	else if (!strcmp(verb, "churn"))
		err = churn(call, atol(argv[2]));
	else if (!strcmp(verb, "dump"))
		err = dump(call);
	return cell_exit(call, err);
}
