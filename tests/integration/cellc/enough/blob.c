[[blob::bucket("papers", max = "1M")]];

int paper_remove(struct cell_call *call) { return papers_delete(call, "one"); }
