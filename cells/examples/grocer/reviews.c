/*
 * What customers say about products: a table with a full-text index, and a cache. Only this
 * file uses the table, so it needs no header.
 */
#include <cell/cell.h>
#include <cell/search.h>

[[cell::service("grocer")]];

struct [[cell::message, db::table, db::crud, search::index(language = "english")]] review {
	[[db::key, db::serial]] uint64_t id;
	/* In a search, a word here counts three times. */
	[[search::text(weight = 3)]] const char *product;
	[[search::text]] const char *text;
	[[search::filter]] int32_t stars;
};

struct [[cell::message]] review_request {
	uint64_t id;
};

struct [[cell::message]] search_request {
	/* The words to find. They may have typos. */
	const char *text;
	/* Leave out the reviews that have fewer stars. */
	int32_t least_stars;
};

/* Get a review. The cache answers for five minutes, or until the review changes. */
[[cell::handler(idempotent = true),
  cache::memoize(ttl = "5m", stale = "1h", until = "review:{id}")]]
static int show_review(struct cell_call *call, const struct review_request *in,
		       struct review *out)
{
	return review_get(call, in->id, out);
}

/* Find the 20 reviews that fit a text best. */
[[cell::handler(idempotent = true)]]
static int find_reviews(struct cell_call *call, const struct search_request *in,
			struct review_sink *out)
{
	const struct cell_search_filter enough_stars = {
		.member = "stars",
		.test = CELL_SEARCH_AT_LEAST,
		.number = in->least_stars,
	};
	const struct cell_search_options options = {
		.wait = true, /* until the index has the newest reviews */
		.n_filters = 1,
		.filters = &enough_stars,
	};
	struct review_hit_cursor hits = review_search(call, in->text, &options);
	const struct review_hit *hit;

	while ((hit = review_hit_next(&hits))) {
		int err = review_send(out, hit->row);

		if (err) {
			(void)review_hit_end(&hits);
			return err;
		}
	}
	return review_hit_end(&hits);
}
