#include "signature_order.h"

#include "signature_exec.h"
#include "signature_personal.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/specialize.h>
#include <stdlib.h>
#include <string.h>

bool signature_order_next(struct signature *q)
{
	if (q->orders)
		q->order = cell_macro_next(q->mine, q->orders, q->order);
	return q->order;
}

static bool has_enumerator(const struct macro_type *type, const char *name)
{
	for (size_t i = 0; i < type->n_enumerators; i++)
		if (strcmp(type->enumerators[i].name, name) == 0)
			return true;
	return false;
}

static int orders_match(struct signature *q, const struct macro_type *type)
{
	while (signature_order_next(q)) {
		if (!*q->order->name || q->order->kind != MACRO_VALUE_KIND_STRING)
			return cell_macro_refuse(
				q->work, q->mine, q->order,
				"write each order as ENUMERATOR = \"column DESC\"");
		if (!has_enumerator(type, q->order->name))
			return cell_macro_refuse(q->work, q->mine, q->order,
						 "%s has no enumerator %s", type->spelling,
						 q->order->name);
	}
	for (size_t i = 0; i < type->n_enumerators; i++) {
		size_t n = 0;

		while (signature_order_next(q))
			n += strcmp(type->enumerators[i].name, q->order->name) == 0;
		if (n != 1)
			return cell_macro_refuse(q->work, q->mine, q->orders,
						 "%s needs one order, and has %zu",
						 type->enumerators[i].name, n);
	}
	return 0;
}

int signature_orders_read(struct signature *q)
{
	const struct macro_parameter *last = &q->function->parameters[q->first + q->n - 1];
	const struct macro_type *type = cell_macro_plain_type(q->work, last->type);

	q->orders = cell_macro_argument(q->work, q->mine, "orders");
	if (!q->orders)
		return 0;
	if (!type || type->kind != MACRO_TYPE_KIND_ENUM)
		return cell_macro_refuse(
			q->work, q->mine, q->orders,
			"an enum picks the order: make it the last parameter before the results");
	q->order_parameter = last->name;
	q->n--;
	return orders_match(q, type);
}

/* The first token from AT on that stands for the order; or NULL. */
static const struct sql_token *place_find(const struct signature *q,
					  const struct sql_token *at)
{
	for (; at && at->kind != SQL_END; at++)
		if (at->kind == SQL_PARAMETER &&
		    strtoull(at->text + 1, NULL, 10) == q->n_in + 1)
			return at;
	return NULL;
}

const char *signature_order_text(struct signature *q)
{
	struct strbuf text = strbuf_new(cell_arena(cell_macro_call(q->work)));
	const char *rest = q->exec ? q->exec->sql.select.text : q->statement;

	for (const struct sql_token *at = q->tokens; (at = place_find(q, at)); at++) {
		strbuf_put(&text, "%.*s%s", (int)(at->start - rest), rest, q->order->text);
		rest = at->end;
	}
	strbuf_put(&text, "%s", rest);
	return strbuf_text(&text);
}

int signature_refuse_at(struct signature *q, size_t offset, const char *message)
{
	if (q->exec) {
		offset = sql_exec_offset(&q->exec->sql, offset);
		message = sql_exec_message(&q->exec->sql, message);
	}
	offset += (size_t)q->shift;
	for (const struct sql_token *at = q->tokens; (at = place_find(q, at)); at++) {
		const size_t start = (size_t)(at->start - q->statement),
			     len = strlen(q->order->text);

		if (offset < start)
			break;
		if (offset <= start + len)
			return cell_macro_refuse_at(q->work, q->mine, q->order,
						    offset - start, "%s", message);
		offset = offset - len + strlen(at->text);
	}
	return signature_refuse_statement(q, offset, message);
}

int signature_refuse_mixed(struct signature *q, size_t offset, const char *message)
{
	const char *own = q->exec ? sql_exec_mismatch(&q->exec->sql, offset) : NULL;

	return signature_refuse_at(q, offset, own ?: message);
}

static int places_read(struct signature *q, enum sql_syntax syntax)
{
	const struct sql_token *at;

	q->tokens = sql_tokens_in(syntax, q->statement, cell_arena(cell_macro_call(q->work)));
	if (!q->tokens)
		return -ENOMEM;
	at = place_find(q, q->tokens);
	if (!at)
		return cell_macro_refuse(q->work, q->mine, q->value,
					 "'%s' picks the order: write ORDER BY $%zu",
					 q->order_parameter, q->n_in + 1);
	for (; at; at = place_find(q, at + 1))
		if (at == q->tokens || !sql_token_is(at - 1, "BY ,"))
			return signature_refuse_statement(
				q, (size_t)(at->start - q->statement),
				cell_macro_printf(
					q->work,
					"%s is the order, and can stand only in an ORDER BY",
					at->text)
					?: "");
	return 0;
}

static int text_make(struct signature *q, enum sql_syntax syntax)
{
	struct sql_bound bound = { .text = signature_order_text(q),
				   .types = q->in,
				   .n_types = q->n_in };
	struct cell_error err;

	if (!bound.text)
		return -ENOMEM;
	if (sql_specialize_for_check(&bound, syntax, cell_arena(cell_macro_call(q->work)),
				     &err) < 0)
		return cell_macro_refuse(q->work, q->mine, q->value, "%s", err.text);
	q->text = bound.text;
	return 0;
}

int signature_check(struct signature *q, enum sql_syntax syntax, signature_check_fn *check,
		    void *userdata)
{
	int r = signature_personal_read(q, syntax);

	if (r == 0 && q->exec)
		r = signature_exec_plan(q, syntax);
	else if (r == 0 && q->personal)
		r = signature_personal_finish(q, NULL);
	if (r < 0)
		return r;
	if (q->exec && q->exec->back)
		return text_make(q, syntax) ?: check(q, userdata) ?: signature_returning_check(q, check, userdata);
	if (!q->orders)
		return text_make(q, syntax) ?: check(q, userdata);
	r = places_read(q, syntax);
	while (r == 0 && signature_order_next(q))
		r = text_make(q, syntax) ?: check(q, userdata);
	return r;
}
