struct [[db::table, ml::train(target = churned)]] customer {
	[[db::key]] uint64_t id;
	const char *city;
	bool churned;
};

int customer_judge(struct cell_call *call, const struct customer *row)
{
	struct customer_prediction prediction;

	return customer_predict(call, row, &prediction);
}
