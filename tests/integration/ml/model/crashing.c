/* ONNX Runtime at REAL, but a run with the number -N in its input gets the signal N. */
#include <dlfcn.h>
#include <onnxruntime_c_api.h>
#include <signal.h>

static const OrtApiBase *real_base;
static const OrtApi *real;

static OrtStatus *run(OrtSession *session, const OrtRunOptions *options,
		      const char *const *input_names, const OrtValue *const *inputs,
		      size_t n_inputs, const char *const *names, size_t n, OrtValue **outputs)
{
	OrtTensorTypeAndShapeInfo *info;
	size_t n_items;
	float *items;

	if (real->GetTensorTypeAndShape(inputs[0], &info) ||
	    real->GetTensorShapeElementCount(info, &n_items) ||
	    real->GetTensorMutableData((OrtValue *)inputs[0], (void **)&items))
		exit(1);
	real->ReleaseTensorTypeAndShapeInfo(info);
	for (size_t i = 0; i < n_items; i++)
		if (items[i] < 0)
			raise((int)-items[i]);
	return real->Run(session, options, input_names, inputs, n_inputs, names, n, outputs);
}

static const OrtApi *api_get(uint32_t version)
{
	static OrtApi api;

	real = real_base->GetApi(version);
	api = *real;
	api.Run = run;
	return &api;
}

const OrtApiBase *OrtGetApiBase(void)
{
	const OrtApiBase *(*get)(void) = dlsym(dlopen(REAL, RTLD_NOW), "OrtGetApiBase");
	static OrtApiBase base;

	real_base = get();
	base = *real_base;
	base.GetApi = api_get;
	return &base;
}
