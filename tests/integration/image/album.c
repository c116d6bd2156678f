/* Photos with three variants. */
#include <cell/blob.h>
#include <cell/cell.h>

[[blob::bucket("photos", max = "50M")]];
[[image::variant("thumb", of = "photos", width = 320)]];
[[image::variant("avatar", of = "photos", width = 64, height = 64, crop = true,
		 format = "jpeg")]];
[[image::variant("icon", of = "photos", height = 30, format = "png")]];

struct [[cell::service("album")]] album {
	int unused;
};
struct [[cell::message]] photo {
	const char *name;
};
struct [[cell::message]] links {
	const char *upload;
	const char *original;
	const char *thumb;
	const char *avatar;
	const char *icon;
};
struct [[cell::message]] picture {
	const char *type;
	size_t n_data;
	const uint8_t *data;
};

[[cell::handler, http::get("/links/{name}", public = true)]]
static int sign(struct cell_call *call, const struct photo *in, struct links *out)
{
	int err = photos_upload_url(call, in->name, NULL, &out->upload);

	if (err)
		return err;
	err = photos_url(call, in->name, NULL, &out->original);
	if (err)
		return err;
	err = thumb_url(call, in->name, NULL, &out->thumb);
	if (err)
		return err;
	err = avatar_url(call, in->name, NULL, &out->avatar);
	if (err)
		return err;
	return icon_url(call, in->name, NULL, &out->icon);
}

[[cell::handler, http::get("/thumbs/{name}", public = true)]]
static int show(struct cell_call *call, const struct photo *in, struct picture *out)
{
	struct cell_blob thumb;
	int err = thumb_get(call, in->name, &thumb);

	if (!err)
		*out = (struct picture){ .type = thumb.type,
					 .n_data = thumb.size,
					 .data = thumb.data };
	return err;
}
