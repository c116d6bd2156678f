struct [[db::table, security::subject(id)]] customer {
	[[db::key]] uint64_t id;
	[[security::pii, db::unique]] const char *email;
};

int join(struct cell_call *call)
{
	return customer_put(call, &(struct customer){ .id = 7, .email = "ada@example.org" });
}
