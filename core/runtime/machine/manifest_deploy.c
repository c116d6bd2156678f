/* The section [deploy], which a manifest shares with the attributes of its program. */
#include "manifest_parser.h"

#include <cell/internal/text.h>
#include <ctype.h>

#define PEM_BEGIN "-----BEGIN CERTIFICATE-----"
#define PEM_END   "-----END CERTIFICATE-----"

/* "shop.cell:12", or "deploy::autoscale". */
static const char *place_of(struct parser *parser, const char *path, unsigned line)
{
	if (strcmp(path, parser->manifest->path) != 0)
		return path;
	return cell_arena_printf(&parser->manifest->arena, "%s:%u", path, line) ?: path;
}

static int disagree(struct parser *parser, const char *value, const char *other,
		    const char *place)
{
	return setting_fail(&parser->reader, "'%s' disagrees with '%s' in %s",
			    inifile_show(value).text, inifile_show(other).text, place);
}

int manifest_deploy_line(struct parser *parser, struct origin *before, char *value)
{
	const struct setting *row = parser->reader.row;
	const char *member = setting_place(&parser->reader);
	const char *written = setting_keep(&parser->reader, value);
	char was[sizeof(struct policy)];

	memcpy(was, member, row->size);
	if (!written || setting_store(&parser->reader, value) < 0)
		return parser->reader.file.failed;
	if (!before->path)
		*before = (struct origin){ parser->reader.file.path,
					   parser->reader.file.line_number, written };
	else if (!row->list && memcmp(was, member, row->size) != 0)
		return disagree(parser, written, before->value,
				place_of(parser, before->path, before->line));
	return 0;
}

int manifest_deploy_require(struct setting_reader *reader, char *word)
{
	struct parser *parser = reader->userdata;
	struct policy *policy = &parser->manifest->deploy;
	size_t len = strcspn(word, "=");
	const char **label, **place;

	if (len == 0 || !word[len])
		return setting_fail(reader, "'%s' is not KEY=VALUE", inifile_show(word).text);
	for (size_t i = 0; i < policy->n_labels; i++)
		if (strncmp(policy->labels[i], word, len + 1) == 0)
			return strcmp(policy->labels[i], word) == 0
				       ? 0
				       : disagree(parser, word, policy->labels[i],
						  parser->label_places[i]);
	label = setting_push(&parser->reader, &policy->labels, &policy->n_labels,
			     sizeof *label);
	place = setting_push(&parser->reader, &parser->label_places, &parser->n_label_places,
			     sizeof *place);
	if (label && place) {
		*label = setting_keep(&parser->reader, word);
		*place = place_of(parser, parser->reader.file.path,
				  parser->reader.file.line_number);
	}
	return parser->reader.file.failed;
}

static struct policy_site *site_of(struct setting_reader *reader)
{
	struct cell_manifest *manifest = reader->target;

	return &manifest->deploy.site;
}

int manifest_deploy_host(struct setting_reader *reader, char *word)
{
	struct policy_site *site = site_of(reader);
	struct cell_error why;
	const char **host;

	for (char *at = word; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	if (policy_host_check(word, &why) < 0)
		return setting_fail(reader, "%s", why.text);
	if (strings_have(site->hosts, site->n_hosts, word))
		return 0;
	if (site->n_hosts == POLICY_HOSTS_MAX)
		return setting_fail(reader, "more than %d names", POLICY_HOSTS_MAX);
	host = setting_push(reader, &site->hosts, &site->n_hosts, sizeof *host);
	if (host)
		*host = setting_keep(reader, word);
	return reader->file.failed;
}

int manifest_deploy_acme(struct setting_reader *reader, char *value)
{
	struct cell_error why;

	if (policy_acme_check(value, &why) < 0)
		return setting_fail(reader, "%s", why.text);
	return 0;
}

int manifest_deploy_root(struct setting_reader *reader, char *line)
{
	struct policy_site *site = site_of(reader);
	const char *before = site->acme_root ?: "";

	if (!*before && !*line)
		return 0;
	if (!*before && strcmp(line, PEM_BEGIN) != 0)
		return setting_fail(reader, "paste the certificate itself, from " PEM_BEGIN
					    " on, and indent its further lines");
	if (strlen(before) + strlen(line) >= POLICY_ROOT_MAX)
		return setting_fail(reader, "more than %d bytes", POLICY_ROOT_MAX);
	site->acme_root = cell_arena_printf(reader->arena, "%s%s\n", before, line);
	return site->acme_root ? 0 : setting_no_memory(reader);
}

/* The key NAME does not go with the key OTHER of SECTION. */
static int clash(struct parser *parser, const char *name, const char *section,
		 const char *other, const char *why)
{
	struct origin mine = manifest_origin(parser, "deploy", name);
	struct origin theirs = manifest_origin(parser, section, other);

	parser->reader.file.path = mine.path;
	return inifile_fail_at(&parser->reader.file, mine.line, 1,
			       "%s: '%s' does not go with '%s = %s' in %s; %s", name,
			       inifile_show(mine.value).text, other, theirs.value ?: "yes",
			       place_of(parser, theirs.path, theirs.line), why);
}

static bool has(const struct parser *parser, const char *name)
{
	return manifest_origin(parser, "deploy", name).path != NULL;
}

static int key_fail(struct parser *parser, const char *name, const char *why)
{
	struct origin origin = manifest_origin(parser, "deploy", name);

	parser->reader.file.path = origin.path;
	return inifile_fail_at(&parser->reader.file, origin.line, 1, "%s: %s", name, why);
}

static int site_check(struct parser *parser)
{
	const struct policy_site *site = &parser->manifest->deploy.site;
	bool has_url = site->acme && strcmp(site->acme, POLICY_ACME_OFF) != 0;

	if (site->acme && !site->n_hosts)
		return key_fail(parser, "acme", "it needs the key 'host'");
	if (site->acme_root && !has_url)
		return key_fail(parser, "acme-root", "it needs a URL under the key 'acme'");
	if (site->acme_root && !len_before(site->acme_root, PEM_END "\n"))
		return key_fail(parser, "acme-root", "its last line must be " PEM_END);
	return 0;
}

int manifest_deploy_finish(struct parser *parser)
{
	struct policy *policy = &parser->manifest->deploy;
	bool is_singleton = parser->manifest->is_singleton;
	bool has_target = policy->cpu_percent || policy->memory_bytes || policy->p99_ns ||
			  policy->calls || policy->metric.rate > 0;

	if (site_check(parser) < 0)
		return parser->reader.file.failed;
	if (policy->steps.n && policy->strategy == POLICY_BLUE_GREEN)
		return clash(parser, "steps", "deploy", "strategy",
			     "it switches all calls at once");
	if (policy->max && policy->min > policy->max)
		return clash(parser, "min", "deploy", "max", "it must not be higher");
	if (is_singleton && (policy->min > 1 || policy->max > 1))
		return clash(parser, policy->min > 1 ? "min" : "max", "cell", "singleton",
			     "the mesh runs one instance");
	if (!has_target && !has(parser, "min") && !policy->max && !policy->period_ns &&
	    !policy->cooldown_ns)
		return 0;
	if (!has(parser, "min"))
		policy->min = 1;
	if (!policy->max)
		policy->max = is_singleton                       ? 1
			      : policy->min > POLICY_MAX_DEFAULT ? policy->min
								 : POLICY_MAX_DEFAULT;
	if (!has_target)
		policy->cpu_percent = POLICY_CPU_DEFAULT;
	return 0;
}
