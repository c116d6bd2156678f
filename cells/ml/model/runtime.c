#include "runtime.h"

#include "guard.h"
#include "runtime_api.h"
#include "settings.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <dlfcn.h>
#include <unistd.h>

/* The sandboxes of all nodes see it there, also those of `cell test`. */
#define LOCAL_LIBRARY "/usr/local/lib/onnxruntime/lib/libonnxruntime.so"
/* Callers get the errors. A log line could show their inputs. */
#define LOG_ONLY_FATAL 4
/* Of one output of a batch. */
#define OUTPUT_MAX_BYTES (64 << 20)

struct api_base {
	void *const *(*get_api)(uint32_t version);
	const char *(*get_version)(void);
};

#define DECLARE(index, result, name, ...) result (*name)(__VA_ARGS__);
#define LOOK_UP(index, result, name, ...) memcpy(&ort.name, &table[index], sizeof ort.name);

static struct {
	const char *version; /* NULL until it is open */
	void *env, *allocator;
	RUNTIME_API(DECLARE)
} ort;

/* 0 if STATUS is NULL. Otherwise free it, and fail with CODE. */
static int check(void *status, int code, struct cell_error *err)
{
	const char *text;
	size_t len, room = sizeof err->text * 2 / 3;

	if (!status)
		return 0;
	/* A long text begins with places in the library's source, and ends with the cause. */
	text = ort.GetErrorMessage(status);
	len = strlen(text);
	if (len > room)
		(void)cell_fail(err, code, "ONNX Runtime: ...%s",
				strchrnul(text + len - room, ' '));
	else
		(void)cell_fail(err, code, "ONNX Runtime: %s", text);
	ort.ReleaseStatus(status);
	return code;
}

const char *runtime_path(void)
{
	const char *path = getenv(ENV_RUNTIME);

	if (!path && access(LOCAL_LIBRARY, F_OK) == 0)
		return LOCAL_LIBRARY;
	return path;
}

static int library_open(const struct api_base **ret_base, struct cell_error *err)
{
	const char *path = runtime_path();
	void *library = dlopen(path ?: "libonnxruntime.so", RTLD_NOW);
	const struct api_base *(*get_base)(void);

	if (!library && !path)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"this node lacks ONNX Runtime; install libonnxruntime-dev, or run "
			"`cell ml runtime FOLDER`; see ml-model(7)");
	get_base = library ? dlsym(library, "OrtGetApiBase") : NULL;
	if (!get_base)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"cannot load ONNX Runtime: %.170s; run `cell ml runtime FOLDER`",
			dlerror());
	*ret_base = get_base();
	return 0;
}

int runtime_open(struct cell_error *err)
{
	const struct api_base *base = NULL;
	void *const *table;
	int r;

	if (ort.version)
		return 0;
	r = library_open(&base, err);
	if (!base)
		return r;
	table = base->get_api(RUNTIME_API_VERSION);
	if (!table)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "ONNX Runtime %s is too old; Cell needs 1.%d",
				 base->get_version(), RUNTIME_API_VERSION);
	RUNTIME_API(LOOK_UP)
	r = check(ort.CreateEnv(LOG_ONLY_FATAL, "ml", &ort.env) ?: ort.DisableTelemetryEvents(ort.env) ?: ort.GetAllocatorWithDefaultOptions(&ort.allocator), CELL_FAILED_PRECONDITION, err);
	if (r == 0)
		ort.version = base->get_version();
	return r;
}

const char *runtime_version(void)
{
	return ort.version;
}

/* Returns the library's status. */
static void *options_set(void *options, const struct onnx_signature *signature,
			 struct cell_bytes data)
{
	/* Runs use the CPUs side by side. Both caches would grow with each new shape. */
	void *status = ort.SetIntraOpNumThreads(options, 1) ?: ort.DisableMemPattern(options) ?: ort.DisableCpuMemArena(options);

	if (status)
		return status;
	/* A model must not read this cell's files as its weights. */
	status = ort.AddSessionConfigEntry(
		options, "session.model_external_initializers_file_folder_path",
		"/nonexistent");
	if (status || !signature->data_path)
		return status;
	return ort.AddExternalInitializersFromFilesInMemory(options, &signature->data_path,
							    &data.at, &data.len, 1);
}

int session_new(struct session **ret_session, const struct onnx_signature *signature,
		struct cell_bytes file, struct cell_bytes data, struct cell_error *err)
{
	void *options = NULL, *session = NULL;
	void *status =
		ort.CreateSessionOptions(&options) ?: options_set(options, signature, data);

	if (!status)
		status = ort.CreateSessionFromArray(ort.env, file.at, file.len, options,
						    &session);
	ort.ReleaseSessionOptions(options);
	*ret_session = session;
	return check(status, CELL_FAILED_PRECONDITION, err);
}

void session_free(struct session *session)
{
	if (session)
		ort.ReleaseSession(session);
}

static int texts_write(void *value, const struct ml_model_tensor *tensor,
		       struct cell_arena *arena, struct cell_error *err)
{
	const size_t n = tensor_count(tensor);
	const char **texts = cell_arena_calloc(arena, n, sizeof *texts);
	const char *at = (const char *)tensor->data;

	if (!texts)
		return no_memory(err, "%zu texts", n);
	for (size_t i = 0; i < n; i++) {
		texts[i] = at;
		at += strlen(at) + 1;
	}
	return check(ort.FillStringTensor(value, texts, n), CELL_INTERNAL, err);
}

/* The caller releases *VALUE, also after a failure. */
static int input_make(const struct session_run *run, size_t i, void **value,
		      struct cell_error *err)
{
	const enum onnx_code code = run->signature->inputs[i].type->code;
	const struct ml_model_tensor *tensor = &run->inputs[i];
	void *data;
	int r = check(ort.CreateTensorAsOrtValue(ort.allocator, tensor->shape,
						 tensor->n_shape, code, value),
		      CELL_INTERNAL, err);

	if (r < 0)
		return r;
	if (code == ONNX_STRING)
		return texts_write(*value, tensor, run->arena, err);
	r = check(ort.GetTensorMutableData(*value, &data), CELL_INTERNAL, err);
	if (r == 0)
		memcpy(data, tensor->data, tensor->n_data);
	return r;
}

static int texts_read(void *value, struct ml_model_tensor *tensor, struct cell_arena *arena,
		      struct cell_error *err)
{
	struct strbuf all = strbuf_new(arena);

	for (size_t i = 0, n = tensor_count(tensor); i < n; i++) {
		size_t len;
		char *text;
		int r = check(ort.GetStringTensorElementLength(value, i, &len), CELL_INTERNAL,
			      err);

		if (r < 0)
			return r;
		text = cell_arena_calloc(arena, len + 1, 1);
		if (!text)
			return no_memory(err, "an output");
		r = check(ort.GetStringTensorElement(value, len, i, text), CELL_INTERNAL,
			  err);
		if (r < 0)
			return r;
		strbuf_add(&all, text, strlen(text) + 1);
	}
	tensor->data = (const uint8_t *)all.text;
	tensor->n_data = all.len;
	return all.failed ? no_memory(err, "an output") : 0;
}

static int shape_read(void *value, const struct onnx_value *output,
		      struct ml_model_tensor *tensor, struct cell_arena *arena,
		      struct cell_error *err)
{
	int64_t *shape = cell_arena_calloc(arena, ONNX_RANK_MAX, sizeof *shape);
	void *info = NULL, *status;
	int code = 0;

	if (!shape)
		return no_memory(err, "an output");
	tensor->shape = shape;
	status = ort.GetTensorTypeAndShape(value, &info) ?: ort.GetTensorElementType(info, &code) ?: ort.GetDimensionsCount(info, &tensor->n_shape);
	if (!status && tensor->n_shape <= ONNX_RANK_MAX)
		status = ort.GetDimensions(info, shape, tensor->n_shape);
	ort.ReleaseTensorTypeAndShapeInfo(info);
	if (status)
		return check(status, CELL_INTERNAL, err);
	if (code != (int)output->type->code || tensor->n_shape > ONNX_RANK_MAX)
		return cell_fail(err, CELL_INTERNAL,
				 "the output '%s' is not what the model declares",
				 output->name);
	if (tensor_count(tensor) > OUTPUT_MAX_BYTES / (output->type->size_bytes ?: 1))
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED, "the output '%s' is too large",
				 output->name);
	return 0;
}

static int output_read(const struct session_run *run, size_t i, void *value,
		       struct cell_error *err)
{
	const struct onnx_value *output = &run->signature->outputs[i];
	struct ml_model_tensor *tensor = &run->outputs[i];
	void *data;
	int r = shape_read(value, output, tensor, run->arena, err);

	if (r < 0)
		return r;
	if (output->type->code == ONNX_STRING)
		return texts_read(value, tensor, run->arena, err);
	r = check(ort.GetTensorMutableData(value, &data), CELL_INTERNAL, err);
	if (r < 0)
		return r;
	tensor->n_data = tensor_count(tensor) * output->type->size_bytes;
	tensor->data = arena_copy(run->arena, data, tensor->n_data);
	return tensor->data ? 0 : no_memory(err, "an output");
}

struct attempt {
	struct session_run *run;
	/* Both have the inputs, and then the outputs. */
	const char **names;
	void **values;
	void *status;
};

static void attempt_run(void *userdata)
{
	struct attempt *it = userdata;
	const size_t n_in = it->run->signature->n_inputs;

	it->status =
		ort.Run(it->run->session, it->run->stopper, it->names, it->values, n_in,
			it->names + n_in, it->run->signature->n_outputs, it->values + n_in);
}

static int run_with(struct session_run *run, const char **names, void **values,
		    struct cell_error *err)
{
	const size_t n_in = run->signature->n_inputs, n_out = run->signature->n_outputs;
	struct attempt attempt = { .run = run, .names = names, .values = values };
	int r;

	for (size_t i = 0; i < n_in; i++) {
		names[i] = run->signature->inputs[i].name;
		r = input_make(run, i, &values[i], err);
		if (r < 0)
			return r;
	}
	for (size_t i = 0; i < n_out; i++)
		names[n_in + i] = run->signature->outputs[i].source;
	run->signal = guard_run(attempt_run, &attempt);
	if (run->signal)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "ONNX Runtime crashes on this input, with SIG%s",
				 sigabbrev_np(run->signal));
	r = check(attempt.status, CELL_INVALID_ARGUMENT, err);
	for (size_t i = 0; i < n_out && r == 0; i++)
		r = output_read(run, i, values[n_in + i], err);
	return r;
}

int session_run(struct session_run *run, struct cell_error *err)
{
	const uint64_t start_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID);
	const size_t n = run->signature->n_inputs + run->signature->n_outputs;
	const char **names = cell_arena_calloc(run->arena, n, sizeof *names);
	void **values = cell_arena_calloc(run->arena, n, sizeof *values);
	int r;

	if (!names || !values)
		return no_memory(err, "a prediction");
	r = run_with(run, names, values, err);
	for (size_t i = 0; i < n; i++)
		ort.ReleaseValue(values[i]);
	run->cpu_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID) - start_ns;
	return r;
}

struct stopper *stopper_new(void)
{
	void *options = NULL;

	ort.ReleaseStatus(ort.CreateRunOptions(&options));
	return options;
}

void stopper_stop(struct stopper *stopper)
{
	if (stopper)
		ort.ReleaseStatus(ort.RunOptionsSetTerminate(stopper));
}

void stopper_free(struct stopper *stopper)
{
	if (stopper)
		ort.ReleaseRunOptions(stopper);
}
