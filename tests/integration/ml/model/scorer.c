/* A cell with a small model, which its releases replace, and a large one. */
[[cell::service("scorer")]];

struct [[ml::model("model.onnx")]] fraud {
	float amount, velocity, age;
};

struct [[ml::model("large.onnx")]] large {
	int64_t ids;
	bool mask_0;
};

struct [[cell::message]] verdict {
	float score;
};

[[cell::handler]] static int judge(struct cell_call *call, struct verdict *out)
{
	struct fraud_prediction fraud;
	struct large_prediction large;
	int err = large_predict(call, &(struct large){ .ids = 0 }, &large);

	if (err)
		return err;
	err = fraud_predict(call, &(struct fraud){ large.vectors[1], 2, 3 }, &fraud);
	if (err)
		return err;
	out->score = fraud.score;
	return 0;
}
