/* The files that cellc has read for an attribute. */
#include "macro_work.h"

#include <cell/cell.h>
#include <cell/kit.h>
#include <sodium/utils.h>
#include <string.h>

/* Only the request's own list of attributes has contents; those of types and members do not.
 */
static const struct macro_value *content_of(const struct macro_plan_request *request,
					    uint32_t id, size_t index)
{
	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *attribute = &request->attributes[i];

		if (attribute->id == id && index < attribute->n_values)
			return cell_macro_next(attribute, &attribute->values[index], NULL);
	}
	return NULL;
}

int cell_macro_read(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct macro_value *value, struct cell_file_argument *ret_file)
{
	const struct macro_value *content =
		content_of(work->request, mine->id, (size_t)(value - mine->values));
	size_t len, n_bytes;
	uint8_t *bytes;

	if (value->kind != MACRO_VALUE_KIND_FILE || !content)
		return cell_macro_refuse(work, mine, value, "the request lacks the file '%s'",
					 value->text);
	len = strlen(content->text);
	bytes = cell_arena_alloc(cell_arena(work->call), len + 1);
	if (!bytes) {
		work->is_out_of_memory = true;
		return -ENOMEM;
	}
	if (sodium_base642bin(bytes, len, content->text, len, NULL, &n_bytes, NULL,
			      sodium_base64_VARIANT_ORIGINAL) < 0)
		return cell_macro_refuse(work, mine, value,
					 "the request's copy of '%s' is not base64",
					 value->text);
	bytes[n_bytes] = '\0';
	*ret_file = (struct cell_file_argument){ .path = value->text,
						 .bytes = bytes,
						 .n_bytes = n_bytes };
	return 0;
}
