/*
 * For handlers in C++: an exception that leaves one fails its call, and not the process.
 * See cell-cxx(7). In C, this header adds nothing.
 */
#pragma once

#include <cell/call.h>
#include <cell/log.h>

#ifdef __cplusplus
#include <exception>

/*
 * A pointer to a function of HANDLER's type, which calls HANDLER. It logs an exception, and
 * returns CELL_INTERNAL for it.
 */
#define CELL_CATCHING(handler) (&decltype(cell_catcher_of(handler))::run<handler>)

/* --- what generated code calls --- */

/* The exception's text may have anything in it, so the caller does not get it. */
inline int cell_caught(struct cell_call *call, const char *text)
{
	char quoted[512];

	cell_log(CELL_LOG_ERR, "server", "exception", "what=\"%s\"",
		 cell_log_quote(quoted, sizeof quoted, text));
	return cell_refuse(call, CELL_INTERNAL, "the handler threw an exception");
}

template <typename... Arguments> struct cell_catcher {
	template <int (*handler)(struct cell_call *, Arguments...)>
	static int run(struct cell_call *call, Arguments... arguments)
	{
#ifdef __cpp_exceptions
		try {
			return handler(call, arguments...);
		} catch (const std::exception &exception) {
			return cell_caught(call, exception.what());
		} catch (...) {
			return cell_caught(call, "no std::exception");
		}
#else
		return handler(call, arguments...);
#endif
	}
};

template <typename... Arguments>
cell_catcher<Arguments...> cell_catcher_of(int (*)(struct cell_call *, Arguments...));
#endif
