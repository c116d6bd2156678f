[[cell::service("enough")]];
struct [[cell::message]] page {
	const char *title;
};

[[cell::handler, graphql::query(public = true)]]
static int graph_page(struct cell_call *, struct page *out)
{
	out->title = "enough";
	return 0;
}
