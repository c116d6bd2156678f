/* A file of its own, so that logic can read a header without linking the server. */
#include <cell/internal/http/exchange.h>

const char *exchange_header(const struct exchange *exchange, const char *name)
{
	for (size_t i = 0; i < exchange->n_headers; i++)
		if (*exchange->headers[i].name == *name &&
		    strcmp(exchange->headers[i].name, name) == 0)
			return exchange->headers[i].value;
	return NULL;
}
