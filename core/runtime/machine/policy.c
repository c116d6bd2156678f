#include <cell/internal/policy.h>

#include <cell/internal/inifile.h>
#include <cell/internal/text.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define LETTERS   "abcdefghijklmnopqrstuvwxyz"
#define DIGITS    "0123456789"
#define HOST_MAX  253
#define LABEL_MAX 63
/* The ACME client makes a file name of the URL. */
#define ACME_URL_MAX 180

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

static bool is_host(const char *text)
{
	if (strlen(text) > HOST_MAX)
		return false;
	for (;;) {
		size_t len = strspn(text, LETTERS DIGITS "-");

		if (len == 0 || len > LABEL_MAX || text[0] == '-' || text[len - 1] == '-')
			return false;
		/* A number at the end would make it an address. */
		if (text[len] != '.')
			return !text[len] && strspn(text, DIGITS) < len;
		text += len + 1;
	}
}

int policy_host_check(const char *text, struct cell_error *err)
{
	if (is_host(text))
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "'%s' is not a host name such as shop.example.org; it has no "
			 "scheme, port, path or '*', and other alphabets are written as xn--",
			 inifile_show(text).text);
}

int policy_acme_check(const char *text, struct cell_error *err)
{
	static const char allowed[] = LETTERS DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ-._~:/[]%";
	const char *rest = text_after(text, "https://");

	if (strcmp(text, POLICY_ACME_OFF) == 0)
		return 0;
	if (rest && *rest && !rest[strspn(rest, allowed)] && strlen(text) <= ACME_URL_MAX)
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "'%s' is neither off nor the URL of an ACME directory, such as "
			 "https://ca.example.org/directory",
			 inifile_show(text).text);
}
