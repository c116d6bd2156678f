int old_counted(struct cell_call *call);
