struct [[cell::message]] market_riddle {
	uint32_t size;
};

[[market::buy("sphinx", budget = 100, latency = "100ms", agree = 2)]]
int sphinx_solve(struct cell_call *call, const struct market_riddle *in, struct market_riddle *out);

[[market::storage("cellar", budget = 100)]];
