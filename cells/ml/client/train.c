/* The functions behind ml::train. */
#include "ml.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <ml.cell.h>
#include <string.h>

/* The program has the declaration among those that it provisions. */
static void declaration_find(const struct cell_ref *ref, const char *title,
			     struct ml_question *question)
{
	for (const struct cell_linked *const *at = ref->linked; at != ref->linked_end; at++) {
		const struct cell_provision *record = (const struct cell_provision *)*at;

		if ((*at)->kind != CELL_LINKED_PROVISION || strcmp(record->ns, "ml") != 0 ||
		    strcmp(record->name, title) != 0)
			continue;
		question->declaration = record->body;
		question->n_declaration = record->body_len;
		return;
	}
}

int cell_ml_predict(struct cell_call *call, const struct cell_table *table, const char *title,
		    const uint32_t *features, size_t n, struct cell_ml_answer *ret_answer)
{
	struct ml_question question = { .features = features, .n_features = n };
	struct ml_answer answer;
	int err;

	declaration_find(table->ref, title, &question);
	err = ml_predict(cell_to_default(call), &question, &answer);
	if (err)
		return err;
	*ret_answer = (struct cell_ml_answer){ .value = answer.value,
					       .probability = answer.probability,
					       .version = answer.version };
	return 0;
}

int cell_ml_train(struct cell_call *call, const struct cell_table *table, const char *title)
{
	struct ml_question question = { 0 };
	struct ml_choice choice = { 0 };
	struct cell_stream *stream;

	declaration_find(table->ref, title, &question);
	choice.declaration = question.declaration;
	choice.n_declaration = question.n_declaration;
	stream = ml_train(cell_to_default(call), &choice).stream;
	while (cell_stream_recv(stream))
		continue;
	return cell_stream_end(stream, NULL);
}
