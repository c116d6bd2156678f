/* The features of editions 2023 and 2024, as descriptor.proto and its extensions define them.
 */
#include "inside.h"

#define ON_ANY (ON_FILE | ON_MESSAGE | ON_FIELD | ON_ENUM | ON_OTHER)

static const struct feature {
	const char *name;
	int since;
	unsigned targets;
	const char *values;
	const char *others;   /* more values, which we accept unless … */
	const char *language; /* … we generate this language */
} features[] = {
	{ "field_presence", 2023, ON_FILE | ON_FIELD,
	  .values = "EXPLICIT IMPLICIT LEGACY_REQUIRED" },
	{ "enum_type", 2023, ON_FILE | ON_ENUM, .values = "OPEN CLOSED" },
	{ "repeated_field_encoding", 2023, ON_FILE | ON_FIELD, .values = "PACKED EXPANDED" },
	{ "utf8_validation", 2023, ON_FILE | ON_FIELD, .values = "VERIFY NONE" },
	{ "message_encoding", 2023, ON_FILE | ON_FIELD, .values = "LENGTH_PREFIXED" },
	{ "json_format", 2023, ON_FILE | ON_MESSAGE | ON_ENUM,
	  .values = "ALLOW LEGACY_BEST_EFFORT" },
	{ "enforce_naming_style", 2024, ON_ANY, .values = "STYLE2024 STYLE_LEGACY" },
	{ "default_symbol_visibility", 2024, ON_FILE,
	  .values = "EXPORT_ALL EXPORT_TOP_LEVEL LOCAL_ALL STRICT" },
	{ "(pb.cpp).legacy_closed_enum", 2023, ON_FILE | ON_FIELD, .values = "true false" },
	{ "(pb.cpp).string_type", 2023, ON_FILE | ON_FIELD, .values = "VIEW CORD STRING" },
	{ "(pb.cpp).enum_name_uses_string_view", 2024, ON_FILE | ON_ENUM,
	  .values = "true false" },
	{ "(pb.go).api_level", 2023, ON_FILE | ON_MESSAGE, "API_OPEN",
	  "API_HYBRID API_OPAQUE", "go" },
	{ "(pb.go).legacy_unmarshal_json_enum", 2023, ON_FILE | ON_ENUM, "false", "true",
	  "go" },
	{ "(pb.go).strip_enum_prefix", 2024, ON_FILE | ON_ENUM | ON_OTHER,
	  "STRIP_ENUM_PREFIX_KEEP", "STRIP_ENUM_PREFIX_GENERATE_BOTH STRIP_ENUM_PREFIX_STRIP",
	  "go" },
	{ "(pb.java).legacy_closed_enum", 2023, ON_FILE | ON_FIELD, .values = "true false" },
	{ "(pb.java).utf8_validation", 2023, ON_FILE | ON_FIELD, "DEFAULT", "VERIFY",
	  "java" },
	{ "(pb.java).large_enum", 2024, ON_FILE | ON_ENUM, "false", "true", "java" },
	{ "(pb.java).nest_in_file_class", 2024, ON_MESSAGE | ON_ENUM | ON_OTHER, "NO", "YES",
	  "java" },
	{ 0 },
};

static const char *problem_find(const struct unit *unit, enum target target, const char *name,
				const char *value)
{
	const struct feature *f = features;

	while (f->name && strcmp(f->name, name) != 0)
		f++;
	if (!f->name)
		return "is not supported";
	if (unit->edition < f->since)
		return gen_printf("needs edition %d", f->since);
	if (!(f->targets & target) ||
	    (target == ON_FILE && name_is_in(value, "LEGACY_REQUIRED")))
		return "cannot be set here";
	if (name_is_in(value, f->values) || (f->language && name_is_in(value, f->others) &&
					     strcmp(f->language, unit->language) != 0))
		return NULL;
	return gen_printf("is not supported; choose from: %s", f->values);
}

void feature_set(struct unit *unit, struct declaration *on, const struct token *at,
		 const char *name, const char *value)
{
	const char *problem = map_put(&on->features, name, value)
				      ? "repeats a feature"
				      : problem_find(unit, on->target, name, value);

	if (problem)
		unit_fail(unit, at, gen_printf("features.%s = %s %s", name, value, problem));
}

bool feature_is(const struct declaration *on, const char *name, const char *value)
{
	const char *set =
		map_get(&on->features, name) ?: map_get(&on->unit->top.features, name);

	return set && strcmp(set, value) == 0;
}
