/* make check-train also runs this with later versions of XGBoost. */
#include "ml/train/fit.h"
#include "ml/train/score.h"

#include "test.h"

#include <cell/internal/random.h>
#include <cell/ml.h>
#include <stdio.h>
#include <stdlib.h>

static struct ml_member target = { .name = "y", .kind = ML_KIND_BOOL };
static const struct ml_member features[] = { { .kind = ML_KIND_NUMBER },
					     { .kind = ML_KIND_TEXT },
					     { .kind = ML_KIND_ENUM } };
static struct ml_declaration declaration = { .target = &target,
					     .classes = (const int32_t[]){ 1, 0, 5 },
					     .n_classes = 3,
					     .features = features,
					     .n_features = 3,
					     .rounds = 20,
					     .depth = 2 };
static const struct schema_key key = { .n = 1, .columns = (const uint16_t[]){ 0 } };
static const struct schema schema = { .keys = &key };
static struct dataset dataset = { .declaration = &declaration,
				  .schema = &schema,
				  .target = 1,
				  .features = { 0, 2, 3 },
				  .trained.n_max = 800,
				  .held_out.n_max = 200 };
static struct fit fit = { .dataset = &dataset };
static struct cell_error err;

/* The target says whether the text is a vowel. The enum is always absent. */
static void rows_add(uint64_t n)
{
	for (uint64_t id = 0; id < n; id++) {
		const char *letter = &"abcdefghi"[id % 9];
		const struct value values[] = {
			{ VALUE_UINT, .natural = id },
			{ VALUE_INT, .integer = strchr("aei", *letter) != NULL },
			{ VALUE_TEXT, .bytes = (const uint8_t *)letter, .len = 1 },
			{ .kind = VALUE_NULL },
		};

		ck_assert_int_eq(dataset_add(&dataset, values, &err), 0);
	}
}

static double predict(struct cell_bytes blob, const char *text)
{
	cell_cleanup(predictor_deinit) struct predictor predictor = { 0 };
	const uint32_t row[] = { cell_ml_number(1e300), cell_ml_text(text, 9),
				 cell_ml_enum(4) };
	struct ml_answer answer = { 0 };
	const int r =
		predictor_init(&predictor, blob, &err)
			?: predictor_answer(&predictor, &declaration, row, &answer, &err);

	ck_assert_msg(r == 0, "%s", err.text);
	return answer.value;
}

static int go_on(void *, uint32_t)
{
	return 0;
}

TEST(learns_each_kind_of_target, .from = ML_KIND_NUMBER, .to = ML_KIND_TEXT)
{
	target.kind = (enum ml_kind)_i;
	rows_add(500);
	fit.on_round = go_on;
	ck_assert_msg(fit_run(&fit) == 0, "%s", fit.error.text);
	ck_assert(fit.score < fit.rival_score);
	ck_assert_double_eq_tol(predict(fit.blob, "e"), 1, 0.01);
	ck_assert_double_eq_tol(predict(fit.blob, "f"), 0, 0.01);
}

/* The target rises by 1 along the rows, with uniform NOISE. */
static void trend_fit(double offset, double scale, double noise)
{
	uint64_t random = 1;

	target.kind = ML_KIND_NUMBER;
	declaration.rounds = 100;
	declaration.depth = 6;
	for (uint64_t id = 0; id < 600; id++) {
		const double y =
			((double)id + noise * (double)random_below(&random, 600)) / 600;
		const struct value values[] = { { VALUE_UINT, .natural = id },
						{ VALUE_REAL, .real = offset + scale * y },
						{ .kind = VALUE_NULL },
						{ .kind = VALUE_NULL } };

		ck_assert_int_eq(dataset_add(&dataset, values, &err), 0);
	}
	fit.on_round = go_on;
	ck_assert_msg(fit_run(&fit) == 0, "%s", fit.error.text);
}

/* There are nine letters, and each is frequent. */
TEST(reports_no_cut_if_all_values_have_a_code)
{
	rows_add(500);
	fit.on_round = go_on;
	ck_assert_int_eq(fit_run(&fit), 0);
	ck_assert_uint_eq(fit.cuts.n, 0);
}

TEST(counts_the_values_that_are_too_many_or_too_rare, .from = 0, .to = 2)
{
	enum { VALUES = 300 };
	static uint32_t rows[VALUES * CATEGORY_ROWS_MIN][3];
	const size_t n_rare = _i ? 100 : 0, n_kept = _i ? VALUES - n_rare : CATEGORIES_MAX;

	for (size_t i = 0; i < VALUES * CATEGORY_ROWS_MIN; i++) {
		rows[i][1] = cell_ml_enum((int32_t)(i % VALUES));
		rows[i][2] = CELL_ML_ABSENT;
	}
	dataset.trained = (struct examples){ .features = *rows,
					     .n = VALUES * CATEGORY_ROWS_MIN - n_rare };
	ck_assert_ptr_nonnull(encodings_learn(&dataset, &fit.arena, &fit.cuts));
	ck_assert_uint_eq(fit.cuts.n, 1);
	ck_assert_uint_eq(fit.cuts.items->values, VALUES);
	ck_assert_uint_eq(fit.cuts.items->kept, n_kept);
	ck_assert_uint_eq(fit.cuts.items->rows,
			  dataset.trained.n - n_kept * CATEGORY_ROWS_MIN);
}

TEST(a_noisy_trend_beats_a_guess)
{
	trend_fit(0, 1, 2);
	ck_assert_double_lt(fit.score, fit.rival_score);
}

TEST(learns_tiny_differences_of_a_large_target)
{
	trend_fit(1e6, 1e-5, 0);
	ck_assert_double_lt(fit.score, fit.rival_score / 20);
}

TEST(the_score_judges_probabilities_and_not_only_their_order)
{
	static double labels[] = { 1, 0 }, right[] = { 0.9, 0.1 }, low[] = { 0.2, 0.1 };

	dataset.held_out = (struct examples){ .labels = labels, .n = 2 };
	ck_assert_double_lt(score_of(&dataset, right), score_of(&dataset, low));
}

TEST(reads_a_stored_model)
{
	char path[4096];
	uint8_t bytes[8192];
	struct cell_bytes blob = { .at = bytes };
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/tests/formats/ml-model-1",
		       getenv("CELL_TOP") ?: ".");
	file = fopen(path, "r");
	ck_assert_ptr_nonnull(file);
	blob.len = fread(bytes, 1, sizeof bytes, file);
	(void)fclose(file);
	ck_assert_double_eq(predict(blob, "i"), 1);
	ck_assert_double_eq(predict(blob, "b"), 0);
}

TEST(the_held_out_keys_never_change)
{
	static const int ids[] = { 6, 9, 10, 14, 17, 24 };

	rows_add(30);
	ck_assert_uint_eq(dataset.held_out.n, sizeof ids / sizeof *ids);
	for (size_t i = 0; i < dataset.held_out.n; i++)
		ck_assert_uint_eq(dataset.held_out.features[3 * i], cell_ml_number(ids[i]));
}

TEST(a_sample_covers_the_whole_table)
{
	size_t n_late = 0;

	rows_add(10000);
	ck_assert_uint_eq(dataset.trained.n + dataset.held_out.n, 1000);
	for (size_t i = 0; i < dataset.trained.n; i++)
		n_late += dataset.trained.features[3 * i] >= cell_ml_number(5000);
	ck_assert(n_late > 350 && n_late < 450);
}

TEST(auc_counts_a_tie_half)
{
	static double labels[] = { 1, 0, 1, 0 }, outputs[] = { 9, 5, 5, 1 };

	dataset.held_out = (struct examples){ .labels = labels, .n = 4 };
	ck_assert_double_eq(score_auc(&dataset.held_out, outputs), 3.5 / 4);
}
