// C++ code that waits while it handles an exception.
#include <exception>

namespace {

struct cleanup {
	void (*wait)(void *);
	void *call;
	int *n_uncaught;

	~cleanup()
	{
		wait(call);
		*n_uncaught = std::uncaught_exceptions();
	}
};

}

// Returns NUMBER if each wait has left the exceptions as they were.
extern "C" int rethrow(int number, void (*wait)(void *), void *call)
{
	int n_uncaught = 0;

	if (std::current_exception() || std::uncaught_exceptions())
		return -1;
	try {
		try {
			cleanup on_unwind{ wait, call, &n_uncaught };
			throw number;
		} catch (...) {
			wait(call);
			throw;
		}
	} catch (int caught) {
		return n_uncaught == 1 ? caught : -1;
	}
}
