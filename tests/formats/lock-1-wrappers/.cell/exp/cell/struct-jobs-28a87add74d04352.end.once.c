__attribute__((weak)) const struct cell_linked_service cell_service_jobs = {
	.linked = { CELL_LINKED_SERVICE, sizeof(struct cell_linked_service) },
	.service = "jobs",
	.state_size = sizeof(struct jobs),
	.doc = (const char *)0,
};
CELL_LINK(cell_service_jobs_link, cell_service_jobs);
