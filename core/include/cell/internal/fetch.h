/* Requests to a server that the settings of a shipped cell name, through the cell egress. */
#pragma once

#include "egress.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <sodium.h>

/*
 * Add Basic authentication to REQUEST. The secret SECRET_NAME has the password. If USER is
 * NULL, it has a token that stands for the user. Waits.
 */
static inline int fetch_log_in(struct cell_call *call, struct egress_request *request,
			       const char *user, const char *secret_name)
{
	static const char scheme[] = "Basic ";
	struct secret_value secret;
	const char *text;
	char *pair, *value;
	size_t size;
	const int err =
		secret_get(call, &(struct secret_name){ .name = secret_name }, &secret);

	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "no password");
	text = secret.n_value ? (const char *)secret.value : "";
	if (user)
		pair = cell_arena_printf(cell_arena(call), "%s:%.*s", user,
					 (int)secret.n_value, text);
	else
		pair = cell_arena_printf(cell_arena(call), "%.*s:", (int)secret.n_value,
					 text);
	if (!pair)
		return no_memory(cell_error_slot(call), "a password");
	size = sodium_base64_encoded_len(strlen(pair), sodium_base64_VARIANT_ORIGINAL);
	value = cell_arena_alloc(cell_arena(call), sizeof scheme + size);
	if (!value)
		return no_memory(cell_error_slot(call), "a password");
	(void)sodium_bin2base64(stpcpy(value, scheme), size, (const uint8_t *)pair,
				strlen(pair), sodium_base64_VARIANT_ORIGINAL);
	sodium_memzero(pair, strlen(pair));
	return cell_append(call, request->n_headers, request->headers,
			   (struct egress_header){ .name = "Authorization", .value = value });
}

/*
 * Make the failure ERR of egress CELL_UNAVAILABLE, so that queues keep their work. ADVICE
 * says how to let this cell reach the host.
 */
static inline int fetch_fail(struct cell_call *call, int err,
			     const struct egress_request *request, const char *advice)
{
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, CELL_UNAVAILABLE, "install the package cell-egress");
	if (err == CELL_PERMISSION_DENIED)
		return cell_refuse(call, CELL_UNAVAILABLE, "this node may not reach %s; %s",
				   request->url, advice);
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "no answer");
}

/* Wait for a reply with any HTTP status. It fails as fetch_fail() does. */
static inline int fetch_send(struct cell_call *call, const struct egress_request *request,
			     const char *advice, struct egress_reply *ret_reply)
{
	const int err = egress_fetch(call, request, ret_reply);

	return err ? fetch_fail(call, err, request, advice) : 0;
}
