image_PKGS := vips gmodule-no-export-2.0 libjpeg
image_HEADERS := vips/vips.h
image_DEBS := libvips-dev libjpeg-dev
# libvips brings many other libraries, so only `make image` installs it.
image_DRIVER := yes
image_IMPURE := convert jpeg worker
image_MAX_KIB := 330
# Debian 12 has the encoders in libheif itself.
image_TEST_DEBS := python3-pil libheif-examples libheif-plugin-aomenc,libheif-plugin-x265|
