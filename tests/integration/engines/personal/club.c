/* Other providers over a table. The story adds the marks. */
#include <cell/cell.h>

[[cell::service("club")]];

struct [[cell::message, db::table, db::crud(pages = true), cache::table,
	 search::index]] member {
	[[db::key]] int32_t id;
	[[db::unique]] const char *email;
	[[search::text]] const char *hobby;
};

[[cell::handler]] static int find(struct cell_call *call, const struct member *in,
				  struct member *out)
{
	struct member_hit_cursor hits =
		member_search(call, in->hobby, &(struct cell_search_options){ .wait = true });
	const struct member_hit *hit = member_hit_next(&hits);

	if (hit)
		*out = *hit->row;
	return member_hit_end(&hits);
}
