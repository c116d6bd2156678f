static int cell_announce_jobs(struct cell_call *call, void *self)
{
	(void)self;
	return cell_announce(call, "jobs", "eu", 2, 300);
}

static const struct cell_linked_hook cell_announce_jobs_hook = {
	.linked = { CELL_LINKED_START, sizeof(struct cell_linked_hook) },
	.service = "",
	.name = "dht::announce",
	.run = cell_announce_jobs,
};
CELL_LINK(cell_announce_jobs_link, cell_announce_jobs_hook);
