/* The program of ml.sh. Its argument is the number of lone calls. */
#include "crowd.h"

#include <cell/extend.h>
#include <onnxruntime_c_api.h>
#include <stdio.h>

#define CALLERS 64

struct [[ml::model("logistic.onnx")]] iris {
	float x[4];
};

static const OrtApi *ort;
static OrtSession *session;
static OrtValue *input;

static void must(OrtStatus *status)
{
	if (!status)
		return;
	fprintf(stderr, "%s\n", ort->GetErrorMessage(status));
	exit(1);
}

static void library_open(void)
{
	static float x[] = { 5, 3, 4, 1 };
	OrtSessionOptions *options;
	OrtMemoryInfo *memory;
	OrtEnv *env;

	ort = OrtGetApiBase()->GetApi(ORT_API_VERSION);
	must(ort->CreateEnv(ORT_LOGGING_LEVEL_ERROR, "bench", &env));
	must(ort->DisableTelemetryEvents(env));
	must(ort->CreateSessionOptions(&options));
	must(ort->SetIntraOpNumThreads(options, 1));
	must(ort->CreateSession(env, "logistic.onnx", options, &session));
	must(ort->CreateCpuMemoryInfo(OrtArenaAllocator, OrtMemTypeDefault, &memory));
	must(ort->CreateTensorWithDataAsOrtValue(memory, x, sizeof x, (int64_t[]){ 1, 4 }, 2,
						 ONNX_TENSOR_ELEMENT_DATA_TYPE_FLOAT,
						 &input));
}

static void library_once(struct cell_call *, int)
{
	static const char *const names[] = { "X", "output_label", "output_probability" };
	OrtValue *outputs[2] = { 0 };

	must(ort->Run(session, NULL, names, (const OrtValue *[]){ input }, 1, names + 1, 2,
		      outputs));
	ort->ReleaseValue(outputs[0]);
	ort->ReleaseValue(outputs[1]);
}

static void predict_once(struct cell_call *call, int i)
{
	struct iris_prediction out;
	int err = iris_predict(call, &(struct iris){ { 5, 3, i % 7, 1 } }, &out);

	if (err)
		exit(cell_exit(call, err));
}

static int by_value(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

static double median_us(struct cell_call *call, int n, void (*once)(struct cell_call *, int))
{
	double *times = cell_arena_calloc(cell_arena(call), n, sizeof *times);
	const struct cell_arena_mark mark = cell_mark(call);

	for (int i = 0; i < n; i++) {
		const uint64_t start_ns = cell_now_ns();

		once(call, i);
		times[i] = (cell_now_ns() - start_ns) / 1e3;
		cell_rewind(call, mark);
	}
	qsort(times, n, sizeof *times, by_value);
	return times[n / 2];
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("bench");
	const int n = atoi(argv[1]);
	double library_us, cell_us;
	uint64_t start_ns;

	library_open();
	library_us = median_us(call, n, library_once);
	cell_us = median_us(call, n, predict_once);
	printf("a lone call, the library       %9.1f us\n", library_us);
	printf("a lone call, Cell              %9.1f us, which adds %.1f\n", cell_us,
	       cell_us - library_us);
	start_ns = cell_now_ns();
	crowd_run(call, CALLERS, CALLERS * n, predict_once);
	printf("64 callers, Cell               %9.0f a second\n",
	       1e9 * CALLERS * n / (cell_now_ns() - start_ns));
	return cell_exit(call, 0);
}
