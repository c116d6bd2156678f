[[blob::bucket("photos")]];
[[image::variant("thumb", of = "photos", width = 320)]];

int thumb_link(struct cell_call *call, const char **ret_url) { return thumb_url(call, "one", NULL, ret_url); }
