struct [[cell::message]] door { uint64_t id; const char *name; };

[[audit::log("door_opened", retention = "30d", subject = "door:{id}")]]
int door_open(struct cell_call *call, const struct door *in)
{
	return call && in ? 0 : CELL_INVALID_ARGUMENT;
}
