[[auth::role("presenter")]];
[[auth::role("attendee")]];

struct [[collab::live("deck", write = "presenter", read = "attendee")]] deck {
	[[collab::text]] const char *title;
	[[collab::presence]] uint32_t slide;
};

int deck_name(struct cell_call *call)
{
	return deck_title_set(call, "intro", "Welcome");
}
