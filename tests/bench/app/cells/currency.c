#include <cell/cell.h>
#include <string.h>

[[cell::service("currency")]];

/* From US dollars. */
struct [[cell::message]] conversion {
	uint32_t cents;
	const char *to;
};

struct [[cell::message]] money {
	uint32_t cents;
};

/* For 1,000 US dollars. */
static const struct {
	const char *name;
	uint64_t rate;
} rates[] = {
	{ "USD", 1000 }, { "EUR", 921 }, { "GBP", 787 }, { "CHF", 883 }, { "NOK", 10640 }
};

[[cell::handler]] static int convert(struct cell_call *call, const struct conversion *in,
				     struct money *out)
{
	for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
		if (strcmp(rates[i].name, in->to) == 0) {
			out->cents = (uint32_t)((in->cents * rates[i].rate + 500) / 1000);
			return 0;
		}
	}
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "no currency '%s'", in->to);
}
