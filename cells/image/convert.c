#include "convert.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <string.h>
#include <vips/vips.h>

/* vips_thumbnail_buffer() does not pass its own "fail_on" to the loader. */
#define LOAD_OPTIONS "fail_on=truncated"

static const char *const loaders[] = {
	"VipsForeignLoadJpegBuffer",
	"VipsForeignLoadPngBuffer",
	"VipsForeignLoadWebpBuffer",
	"VipsForeignLoadNsgifBuffer",
};

static void image_unrefp(VipsImage **image)
{
	if (*image)
		g_object_unref(*image);
}

static int fail(struct cell_error *err, int code, const char *what)
{
	const char *reason = vips_error_buffer();

	return cell_fail(err, code, "%s: %.*s", what, (int)strcspn(reason, "\n"), reason);
}

static int start(struct cell_error *err)
{
	if (VIPS_INIT("image"))
		return fail(err, CELL_INTERNAL, "libvips does not start");
	vips_concurrency_set(1);
	vips_operation_block_set("VipsForeignLoad", true);
	for (size_t i = 0; i < sizeof loaders / sizeof *loaders; i++)
		vips_operation_block_set(loaders[i], false);
	return 0;
}

static bool has_loader(const void *bytes, size_t len)
{
	for (size_t i = 0; i < sizeof loaders / sizeof *loaders; i++)
		if (vips_foreign_is_a_buffer(loaders[i], bytes, len))
			return true;
	return false;
}

/* Editors leave an RGB profile in an image that they make grey. Browsers ignore it. */
static bool has_fitting_profile(VipsImage *image)
{
	const bool is_grey = vips_image_get_bands(image) < 3;
	const void *profile;
	size_t len;

	if (!vips_image_get_typeof(image, VIPS_META_ICC_NAME) ||
	    vips_image_get_blob(image, VIPS_META_ICC_NAME, &profile, &len) ||
	    !vips_icc_is_compatible_profile(image, profile, len))
		return false;
	/* libvips 8.14 accepts a grey profile for any image. Bytes 16 to 19 tell. */
	return is_grey || (len >= 20 && memcmp((const char *)profile + 16, "GRAY", 4) != 0);
}

static int shrink(const struct recipe *recipe, void *bytes, size_t len, VipsImage **ret_image,
		  struct cell_error *err)
{
	/* This reads only the header. */
	cell_cleanup(image_unrefp) VipsImage *header =
		vips_image_new_from_buffer(bytes, len, LOAD_OPTIONS, NULL);
	const char *profile = NULL;
	int width, height;

	if (!header)
		return fail(err, CELL_INVALID_ARGUMENT, "the image is damaged");
	width = vips_image_get_width(header);
	height = vips_image_get_height(header);
	if ((int64_t)width * height > PIXELS_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the image has %d x %d pixels; the limit is %d million",
				 width, height, PIXELS_MAX / 1000000);
	/* The result has no profile, so its colours must be those of sRGB. */
	if (has_fitting_profile(header))
		profile = "srgb";
	if (vips_thumbnail_buffer(bytes, len, ret_image, recipe->width, "height",
				  recipe->height, "size", VIPS_SIZE_DOWN, "crop",
				  recipe->crops ? VIPS_INTERESTING_CENTRE
						: VIPS_INTERESTING_NONE,
				  "export_profile", profile, "option_string", LOAD_OPTIONS,
				  NULL))
		return fail(err, CELL_INVALID_ARGUMENT, "the image is damaged");
	return 0;
}

/* Save an image that has only the pixels of IMAGE, so no saver can keep any metadata. */
static int pixels_save(const struct recipe *recipe, VipsImage *image, int out,
		       struct cell_error *err)
{
	size_t size;
	g_autofree void *pixels = vips_image_write_to_memory(image, &size);
	g_autofree char *saver = g_strdup_printf(".%s[Q=%d,strip,background=255]",
						 recipe->format, recipe->quality);
	g_autofree void *bytes = NULL;
	cell_cleanup(image_unrefp) VipsImage *bare = NULL;
	cell_cleanup(image_unrefp) VipsImage *typed = NULL;
	int r;

	if (!pixels)
		return fail(err, CELL_INVALID_ARGUMENT, "the image is damaged");
	bare = vips_image_new_from_memory(pixels, size, vips_image_get_width(image),
					  vips_image_get_height(image),
					  vips_image_get_bands(image),
					  vips_image_get_format(image));
	if (!bare ||
	    vips_copy(bare, &typed, "interpretation", vips_image_get_interpretation(image),
		      NULL) ||
	    vips_image_write_to_buffer(typed, saver, &bytes, &size, NULL))
		return fail(err, CELL_INTERNAL, "cannot encode the variant");
	r = fd_write_all(out, bytes, size);
	if (r < 0)
		return cell_fail(err, CELL_INTERNAL, "cannot write the variant: %s",
				 strerror(-r));
	return 0;
}

int convert(const struct recipe *recipe, void *bytes, size_t len, int out,
	    struct cell_error *err)
{
	cell_cleanup(image_unrefp) VipsImage *small = NULL;
	int r = start(err);

	if (r < 0)
		return r;
	/* Phones write this format. Its first box names it, behind four bytes of length. */
	if (len >= 11 && memcmp((char *)bytes + 4, "ftyphei", 7) == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "HEIC is not supported; save the photo as JPEG");
	if (!has_loader(bytes, len))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the object is not a JPEG, PNG, WebP or GIF image");
	r = shrink(recipe, bytes, len, &small, err);
	if (r < 0)
		return r;
	return pixels_save(recipe, small, out, err);
}
