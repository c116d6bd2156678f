/* The section [deploy], which a manifest shares with the attributes of its program. */
#include "manifest_parser.h"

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

int manifest_deploy_finish(struct parser *parser)
{
	struct policy *policy = &parser->manifest->deploy;
	bool is_singleton = parser->manifest->is_singleton;
	bool has_target = policy->cpu_percent || policy->memory_bytes || policy->p99_ns ||
			  policy->calls || policy->metric.rate > 0;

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
