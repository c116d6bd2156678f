/* The service conduit, and what all its routes have in common. Each source includes this. */
#pragma once

#include <cell/cell.h>
#include <cell/faults.h>

/* RealWorld prescribes the prefix, the status of a bad request, and the form of the JSON. */
[[cell::service("conduit"),
  http::error_status(INVALID_ARGUMENT, 422),
  http::style(prefix = "/api", defaults = true, nulls = true, numbers = true,
	      skip_unknown = true, credential = "token",
	      errors = "{\"errors\": \"$fields\"}")]];
