#include "convert.h"

#include "jpeg.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <dlfcn.h>
#include <gmodule.h>
#include <string.h>
#include <sys/param.h>
#include <vips/vips.h>

/* vips_thumbnail_buffer() does not pass its own "fail_on" to the loader. */
#define LOAD_OPTIONS "fail_on=truncated"
#define HEIF_LOADER  "VipsForeignLoadHeifBuffer"
/* An SVG names itself within so many bytes. */
#define SVG_HEAD_BYTES 4096

static const char *const loaders[] = {
	"VipsForeignLoadJpegBuffer",
	"VipsForeignLoadPngBuffer",
	"VipsForeignLoadWebpBuffer",
	"VipsForeignLoadNsgifBuffer",
	HEIF_LOADER,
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

/* HEIC and AVIF are of this family. Its first box has the name behind four bytes of length.
 */
static bool is_iso_media(const char *bytes, size_t len)
{
	return len >= 8 && memcmp(bytes + 4, "ftyp", 4) == 0;
}

/* The worker hides all modules from libvips. They lie in a folder beside the library. */
static void heif_module_open(void)
{
	g_autofree char *folder = NULL;
	g_autofree char *path = NULL;
	Dl_info library;

	if (g_type_from_name(HEIF_LOADER) || !dladdr(vips_version_string(), &library))
		return;
	folder = g_path_get_dirname(library.dli_fname);
	path = g_strdup_printf("%s/vips-modules-%d.%d/vips-heif.so", folder, vips_version(0),
			       vips_version(1));
	(void)g_module_open(path, G_MODULE_BIND_LAZY);
}

static int start(bool needs_heif, struct cell_error *err)
{
	if (VIPS_INIT("image"))
		return fail(err, CELL_INTERNAL, "libvips does not start");
	if (needs_heif)
		heif_module_open();
	vips_concurrency_set(1);
	vips_operation_block_set("VipsForeignLoad", true);
	for (size_t i = 0; i < sizeof loaders / sizeof *loaders; i++)
		vips_operation_block_set(loaders[i], false);
	return 0;
}

static bool has_loader(const void *bytes, size_t len)
{
	for (size_t i = 0; i < sizeof loaders / sizeof *loaders; i++)
		if (g_type_from_name(loaders[i]) &&
		    vips_foreign_is_a_buffer(loaders[i], bytes, len))
			return true;
	return false;
}

static const char *format_fault(const void *bytes, size_t len)
{
	if (is_iso_media(bytes, len) && !g_type_from_name(HEIF_LOADER))
		return "this node's libvips has no loader for HEIC and AVIF";
	if (memmem(bytes, MIN(len, SVG_HEAD_BYTES), "<svg", 4))
		return "the object is an SVG drawing, which gets no variants";
	return "the object is not a JPEG, PNG, WebP, GIF, HEIC or AVIF image";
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
	const char *profile = NULL, *options = LOAD_OPTIONS;
	enum jpeg_state jpeg;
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
	jpeg = jpeg_check(bytes, len);
	if (jpeg == JPEG_LACKS_DATA)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the image is damaged: a part of its picture is missing");
	if (jpeg == JPEG_ARITHMETIC)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"the JPEG has arithmetic coding, which hides missing parts; save it with Huffman coding");
	if (jpeg == JPEG_LACKS_ONLY_END)
		options = "fail_on=none";
	if (vips_thumbnail_buffer(bytes, len, ret_image, recipe->width, "height",
				  recipe->height, "size", VIPS_SIZE_DOWN, "crop",
				  recipe->crops ? VIPS_INTERESTING_CENTRE
						: VIPS_INTERESTING_NONE,
				  "export_profile", profile, "option_string", options, NULL))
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
	int r = start(is_iso_media(bytes, len), err);

	if (r < 0)
		return r;
	if (!has_loader(bytes, len))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", format_fault(bytes, len));
	r = shrink(recipe, bytes, len, &small, err);
	if (r < 0)
		return r;
	return pixels_save(recipe, small, out, err);
}
