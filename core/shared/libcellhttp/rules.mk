# The HTTP server of the front door, of telemetry and of the dashboard; not installed.
HTTP_OBJECTS := $(call objects,$(wildcard core/shared/libcellhttp/*.c))
HTTP_PKGS := gnutls libnghttp2 zlib
HTTP_HEADERS := gnutls/gnutls.h nghttp2/nghttp2.h zlib.h wslay/wslay.h
HTTP_LIBS := $(call pkg_libs,$(HTTP_PKGS)) -lwslay
$(HTTP_OBJECTS): EXTRA = $(call pkg_cflags,$(HTTP_PKGS))

# Debian 12 has llhttp only as sources, in node-llhttp.
LLHTTP_SOURCES := $(if $(call pkg_libs,libllhttp),,$(wildcard /usr/share/llhttp/*.c))
HTTP_HEADERS += $(if $(LLHTTP_SOURCES),,llhttp.h)
HTTP_LIBS += $(if $(LLHTTP_SOURCES),,-lllhttp)
$(O)/obj/llhttp/%.o: /usr/share/llhttp/%.c $(O)/flags
	@mkdir -p $(@D)
	$(call say,CC,$<) $(CC) $(CPPFLAGS) $(CELL_CFLAGS) $(CFLAGS) -w -DLLHTTP_STRICT_MODE=1 \
		-I/usr/share/include/llhttp -c -o $@ $<

HTTP_LIB := $(O)/lib/libcellhttp.a
$(eval $(call archive,$(HTTP_LIB),$(HTTP_OBJECTS) $(LLHTTP_SOURCES:/usr/share/%.c=$(O)/obj/%.o)))
