#include "binding.h"

#include "emit.h"

#include <cell/internal/decoder.h>
#include <errno.h>

#define MEMORY_MAX_MIB 128
/* The rest of an artifact may have any number and any string. */
#define JSON_FLAGS (JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL)

struct run {
	const struct binding *binding;
	const json_t *abi;
	struct cell_arena *arena;
	const char **ret_text;
	struct cell_error *err;
};

static int on_run(void *userdata)
{
	const struct run *run = userdata;
	struct model_entry *entries;
	const char *text;
	const int r = model_read(run->abi, &entries, run->err);

	if (r < 0)
		return r;
	text = emit_contract(run->binding->name, run->binding->account, entries);
	*run->ret_text = cell_arena_strdup(run->arena, text);
	return *run->ret_text ? 0 : -ENOMEM;
}

int binding_generate(struct cell_arena *arena, const struct binding *binding,
		     const char **ret_text, struct cell_error *err)
{
	struct run run = {
		.binding = binding, .arena = arena, .ret_text = ret_text, .err = err
	};
	char *text = cell_arena_alloc(arena, DECODER_WHOLE_ROOM(binding->file.len));
	json_auto_t *root = NULL;
	json_error_t why;
	size_t len;
	int r;

	if (!text)
		return cell_fail(err, -ENOMEM, "no memory for the file");
	len = decoder_whole(binding->file.at, binding->file.len, text);
	root = json_loadb(text, len, JSON_FLAGS, &why);
	if (!root && !cell_text_is_valid((const uint8_t *)why.text, strlen(why.text)))
		strcpy(why.text, "invalid bytes");
	if (!root)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "line %d is not JSON: %s",
				 why.line, why.text);
	run.abi = json_object_get(root, "abi") ?: root;
	if (!json_is_array(run.abi))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"expected the array of `solc --abi`, or an artifact that has it as \"abi\"");
	r = gen_run_within((size_t)MEMORY_MAX_MIB << 20, on_run, &run);
	if (r == -ENOMEM)
		return cell_fail(err, r, "the ABI needs more than %d MiB of memory",
				 MEMORY_MAX_MIB);
	return r;
}
