image_PKGS := vips
image_HEADERS := vips/vips.h
image_DEBS := libvips-dev
# libvips brings many other libraries, so only `make image` installs it.
image_DRIVER := yes
image_IMPURE := convert worker
image_MAX_KIB := 330
image_TEST_DEBS := python3-pil
