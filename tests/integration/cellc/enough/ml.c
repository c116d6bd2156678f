struct [[db::table, ml::train(target = churned)]] subscriber {
	[[db::key]] uint64_t id;
	const char *city;
	bool churned;
};

int subscriber_judge(struct cell_call *call, const struct subscriber *row)
{
	struct subscriber_prediction prediction;

	return subscriber_predict(call, row, &prediction);
}
