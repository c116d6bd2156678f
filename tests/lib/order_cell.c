/* A provider with a wrapper for each named order. Each tells the program when it runs. */
#include <cell/cell.h>
#include <cell/kit.h>

#define AT(name, order)                                                                      \
	{                                                                                    \
		name, "x", .wrapper = {                                                      \
			order,                                                               \
			.before = "mark(\"" name "\", 0)",                                   \
			.after = "mark(\"/\", $RESULT$)"                                     \
		}                                                                            \
	}

static const struct cell_kit_macro macros[] = {
	AT("audit", CELL_ORDER_AUDIT),
	AT("admit", CELL_ORDER_ADMIT),
	AT("authenticate", CELL_ORDER_AUTHENTICATE),
	AT("authorize", CELL_ORDER_AUTHORIZE),
	AT("validate", CELL_ORDER_VALIDATE),
	AT("trace", CELL_ORDER_TRACE),
	AT("cache", CELL_ORDER_CACHE),
	AT("fallback", CELL_ORDER_FALLBACK),
	AT("retry", CELL_ORDER_RETRY),
	AT("breaker", CELL_ORDER_BREAKER),
	AT("timeout", CELL_ORDER_TIMEOUT),
	AT("leader", CELL_ORDER_LEADER),
	AT("once", CELL_ORDER_ONCE),
	AT("lock", CELL_ORDER_LOCK),
	AT("transaction", CELL_ORDER_TRANSACTION),
	/* As released providers plan them: a phase without a rank. */
	AT("phase51", 51 * 1000),
	AT("phase70", MACRO_PHASE_CACHE * 1000),
	{ 0 },
};

int main(void)
{
	static const struct cell_kit kit = { "order", .macros = macros };
	struct cell_call *call = cell_open("order");
	int err = cell_provide_kit(call, &kit, NULL);

	return cell_exit(call, err ? err : cell_loop_run(call));
}
