struct [[cell::message, influx::measurement]] load {
	[[influx::tag]] const char *host;
	double value;
};

int note(struct cell_call *call)
{
	return load_write(call, &(struct load){ .host = "one", .value = 0.5 });
}
