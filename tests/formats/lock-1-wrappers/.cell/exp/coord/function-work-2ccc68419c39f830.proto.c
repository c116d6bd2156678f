int work(struct cell_call *call, const struct job *in);
