#include "macros.h"

#include "model/macro.h"
#include "train/macros.h"

static const struct cell_kit_macro macros[] = {
	{ .name = "model",
	  .doc = "The struct is the input of an ONNX model, which becomes part of the program.\n"
		 "It gives NAME_predict() and struct NAME_prediction.",
	  .arguments = model_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .check = model_check,
	  .plan = model_plan,
	  .expand = model_expand },
	{ .name = "train",
	  .doc = "Trains a model on the table's rows, again and again.\n"
		 "It gives NAME_predict() and NAME_train().",
	  .arguments = train_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .plan = train_plan,
	  .expand = train_expand },
	{ .name = "ignore",
	  .doc = "ml::train does not learn from this member.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .plan = ignore_plan },
	{ 0 },
};

const struct cell_kit ml_kit = {
	.ns = "ml",
	.macros = macros,
	.header = "<cell/ml.h>",
	.link = "-lcell-ml",
	.calls = "ml",
	.provider.provision = train_provision,
};
