#include "registry/git/git.h"
#include "registry/release/tag.h"

#include "registry/base/disk.h"
#include "registry/base/text.h"
#include "signer.h"
#include "test.h"

#include <stdlib.h>

static struct tag tag_read(const char *name)
{
	const char *path = string_format("%s/tests/formats/index-1/%s",
					 getenv("CELL_TOP") ?: ".", name);
	struct tag tag;
	char *text;
	size_t len;

	ck_assert_int_eq(path_read(path, TAG_MAX_BYTES, memory_arena(), &text, &len, NULL),
			 0);
	ck_assert_int_eq(tag_parse(text, &tag, NULL), 0);
	return tag;
}

static const char *with_signature(const char *text, const char *space)
{
	struct signer signer = signer_make("alice");
	char armor[SIGNER_ARMOR_SIZE];

	return string_format("%s%s", text, signer_sign(&signer, space, text, armor));
}

TEST(reads_format_1)
{
	struct tag tag = tag_read("tag");

	ck_assert_int_eq(tag_check_names(&tag, "json", "1.0.0", NULL), 0);
}

TEST(reads_format_1_under_the_spare_name)
{
	struct tag tag = tag_read("tag-spare");

	ck_assert_str_eq(tag.inner_name, "cell-v1.0.0");
	ck_assert_int_eq(tag_check_names(&tag, "json", "1.0.0", NULL), 0);
}

TEST(keeps_any_build_record)
{
	struct tag tag = tag_read("tag"), back;

	tag.build_record = "package other\n# no comment\n" SIGNATURE_BEGIN "\n";
	ck_assert_int_eq(tag_parse(with_signature(tag_format(&tag, "A <> 1 +0000"),
						  TAG_NAMESPACE),
				   &back, NULL),
			 0);
	ck_assert_str_eq(back.build_record, tag.build_record);
}

TEST(refuses_extra_text_and_another_namespace)
{
	struct tag tag = tag_read("tag");
	const char *text = tag_format(&tag, "A <> 1 +0000");

	ck_assert_int_eq(tag_parse(with_signature(text, "file"), &tag, NULL),
			 CELL_UNAUTHENTICATED);
	ck_assert_int_eq(tag_parse(string_format("%sbuild x\n", tag.text), &tag, NULL),
			 CELL_UNAUTHENTICATED);
	text = with_signature(string_format("%spackage yaml\n", text), TAG_NAMESPACE);
	ck_assert_int_eq(tag_parse(text, &tag, NULL), CELL_PERMISSION_DENIED);
}
