/* Where an error comes from. This decides what the web sees of it. See cell_extend(3). */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The numbers may be stored. */
enum cell_origin {
	CELL_ORIGIN_OTHER = 0,   /* such as a table: the web gets only the status */
	CELL_ORIGIN_HANDLER = 1, /* its own cell_refuse(): the web gets the text too */
	CELL_ORIGIN_SERVER = 2   /* the request is not to blame: the web gets a 5xx */
};

/* As cell_refuse(), for an error of that ORIGIN. */
int cell_refuse_as(struct cell_call *call, enum cell_origin origin, int code,
		   const char *format, ...) __attribute__((format(printf, 4, 5)));

/*
 * The origin of the error CODE, with which CALL has just failed. Only web requests and
 * deliveries keep track of CELL_ORIGIN_HANDLER.
 */
enum cell_origin cell_error_origin(struct cell_call *call, int code);

/* Whether CALL is a handler's, and the request came from the cell http. */
bool cell_call_is_web_request(struct cell_call *call);

#ifdef __cplusplus
}
#endif
