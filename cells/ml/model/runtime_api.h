/*
 * The functions of ONNX Runtime's C API that Cell calls. The library is loaded at run time,
 * and Debian 12 lacks its header. It hands out a table that only ever grows, so each row here
 * has an index into that. tests/integration/ml/model.bats compares them with the header.
 */
#pragma once

#define RUNTIME_API_VERSION 21

/* X(index, result, name, parameters...). The library's objects are `void`. */
/* clang-format off */
#define RUNTIME_API(X) \
	X(2, const char *, GetErrorMessage, const void *status) \
	X(3, void *, CreateEnv, int log_level, const char *id, void **ret_env) \
	X(6, void *, DisableTelemetryEvents, const void *env) \
	X(8, void *, CreateSessionFromArray, const void *env, const void *bytes, size_t len, \
	  const void *options, void **ret_session) \
	X(9, void *, Run, void *session, const void *options, const char **input_names, \
	  void **inputs, size_t n_inputs, const char **names, size_t n, void **ret_outputs) \
	X(10, void *, CreateSessionOptions, void **ret_options) \
	X(17, void *, DisableMemPattern, void *options) \
	X(19, void *, DisableCpuMemArena, void *options) \
	X(24, void *, SetIntraOpNumThreads, void *options, int n) \
	X(39, void *, CreateRunOptions, void **ret_options) \
	X(46, void *, RunOptionsSetTerminate, void *options) \
	X(48, void *, CreateTensorAsOrtValue, void *allocator, const int64_t *shape, \
	  size_t rank, int type, void **ret_value) \
	X(51, void *, GetTensorMutableData, void *value, void **ret_data) \
	X(52, void *, FillStringTensor, void *value, const char **texts, size_t n) \
	X(60, void *, GetTensorElementType, const void *info, int *ret_type) \
	X(61, void *, GetDimensionsCount, const void *info, size_t *ret_rank) \
	X(62, void *, GetDimensions, const void *info, int64_t *ret_shape, size_t rank) \
	X(65, void *, GetTensorTypeAndShape, const void *value, void **ret_info) \
	X(78, void *, GetAllocatorWithDefaultOptions, void **ret_allocator) \
	X(93, void, ReleaseStatus, void *status) \
	X(95, void, ReleaseSession, void *session) \
	X(96, void, ReleaseValue, void *value) \
	X(97, void, ReleaseRunOptions, void *options) \
	X(99, void, ReleaseTensorTypeAndShapeInfo, void *info) \
	X(100, void, ReleaseSessionOptions, void *options) \
	X(127, void *, GetStringTensorElementLength, const void *value, size_t i, \
	  size_t *ret_len) \
	X(128, void *, GetStringTensorElement, const void *value, size_t len, size_t i, \
	  void *ret_text) \
	X(130, void *, AddSessionConfigEntry, void *options, const char *key, \
	  const char *value) \
	X(279, void *, AddExternalInitializersFromFilesInMemory, void *options, \
	  const char *const *names, const uint8_t **files, const size_t *lengths, size_t n)
/* clang-format on */
