/* What customers say about products, and a search in it. */
#include <cell/cell.h>
#include <cell/search.h>

[[cell::service("shop")]];

struct [[cell::message, db::table, db::crud, search::index(language = "english")]] review {
	[[db::key, db::serial]]      uint64_t    id;
	[[search::text(weight = 3)]] const char *product;
	[[search::text]]             const char *text;
	[[search::filter]]           int32_t     stars;
};

struct [[cell::message]] wish { const char *text; int32_t least_stars; };
struct [[cell::message]] choice { uint64_t id; };

/* It answers from memory until the review changes. */
[[cell::handler(idempotent = true), cache::memoize(ttl = "5m", stale = "1h", until = "review:{id}")]]
static int show_review(struct cell_call *call, const struct choice *in, struct review *out)
{
	return review_get(call, in->id, out);
}

/* The reviews that fit best. The text may have typos. */
[[cell::handler(idempotent = true)]]
static int find_reviews(struct cell_call *call, const struct wish *in, struct review_sink *out)
{
	const struct cell_search_filter good = { "stars", CELL_SEARCH_AT_LEAST, .number = in->least_stars };
	const struct cell_search_options options = { .wait = true, .n_filters = 1, .filters = &good };
	struct review_hit_cursor hits = review_search(call, in->text, &options);
	int err = 0;

	for (const struct review_hit *hit; !err && (hit = review_hit_next(&hits)); )
		err = review_send(out, hit->row);
	return err ? err : review_hit_end(&hits);
}
