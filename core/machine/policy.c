#include <cell/internal/policy.h>

#include <cell/internal/inifile.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

int policy_steps_parse(const char *text, struct policy_steps *ret, struct cell_error *err)
{
	struct policy_steps steps = { 0 };
	const char *at = text;

	while (steps.n < POLICY_STEPS_MAX && *(at += strspn(at, " ,")) >= '1' && *at <= '9') {
		char *end;
		unsigned long percent = strtoul(at, &end, 10);

		if (percent > 100 || (steps.n && percent <= steps.percents[steps.n - 1]))
			break;
		steps.percents[steps.n++] = (uint32_t)percent;
		at = end + strspn(end, " %");
	}
	if (*at || steps.n == 0 || steps.percents[steps.n - 1] != 100)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"'%s' must be at most %d rising percentages that end with 100, "
			"such as 10%%,50%%,100%%",
			inifile_show(text).text, POLICY_STEPS_MAX);
	*ret = steps;
	return 0;
}

int policy_metric_parse(const char *text, struct policy_metric *ret, struct cell_error *err)
{
	struct policy_metric metric = { .rate = 0 };
	size_t len = strcspn(text, "= ");
	char *end = NULL;

	if (text[len] == '=')
		metric.rate = strtod(text + len + 1, &end);
	if (len == 0 || len >= sizeof metric.name || !end || *end || !isfinite(metric.rate) ||
	    metric.rate <= 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s' is not NAME=RATE, such as orders_total=50",
				 inifile_show(text).text);
	memcpy(metric.name, text, len);
	*ret = metric;
	return 0;
}
