http_PKGS += gnutls libnghttp2 zlib
http_LIBS += -lwslay
http_IMPURE += server/server server/listen server/conn server/tls server/request server/reply
http_IMPURE += server/websocket

# Debian 12 has llhttp only as sources, in node-llhttp.
LLHTTP_SOURCES := $(if $(call pkg_libs,libllhttp),,$(wildcard /usr/share/llhttp/*.c))
ifeq ($(LLHTTP_SOURCES),)
http_LIBS += -lllhttp
else
LLHTTP_OBJECTS := $(LLHTTP_SOURCES:/usr/share/%.c=$(O)/obj/%.o)
http_LIBS += $(LLHTTP_OBJECTS)
$(O)/obj/cells/http/server/http1.o: $(LLHTTP_OBJECTS)
$(O)/obj/llhttp/%.o: /usr/share/llhttp/%.c $(O)/flags
	@mkdir -p $(@D)
	$(call say,CC,$<) $(CC) $(CPPFLAGS) $(CELL_CFLAGS) $(CFLAGS) -w -DLLHTTP_STRICT_MODE=1 \
		-I/usr/share/include/llhttp -c -o $@ $<
endif
