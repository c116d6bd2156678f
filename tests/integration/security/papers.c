
/* file_names.bats adds this to club.c. */
[[blob::bucket("papers", subject = "member", seal_names = true)]];

/* The list must have the file before its commit. */
[[cell::handler, db::atomic]]
static int file_paper(struct cell_call *call, const struct line *in, struct line *out)
{
	struct cell_blob_page page;
	int err = papers_put(call, in->text, "text", 4, NULL)
			  ?: papers_list(call, in->text, NULL, &page);

	if (!err && page.n_objects)
		out->text = page.objects[0].name;
	return err;
}

[[cell::handler]]
static int read_paper(struct cell_call *call, const struct line *in, struct line *out)
{
	struct cell_blob paper;
	int err = papers_get(call, in->text, &paper);

	if (!err)
		out->text = cell_arena_printf(cell_arena(call), "%s: %s", paper.name, paper.data);
	return err;
}

[[cell::handler]]
static int link_paper(struct cell_call *call, const struct line *in, struct line *out)
{
	return papers_url(call, in->text, NULL, &out->text);
}

[[cell::handler]]
static int ask_paper(struct cell_call *call, const struct line *in, struct line *out)
{
	return papers_upload_url(call, in->text, NULL, &out->text);
}
