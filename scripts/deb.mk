# The Debian packages. scripts/debian is the packaging, and scripts/oci makes images of them.

.PHONY: deb oci check-deb

deb: dist
	@sh scripts/make-deb.sh $(O)/cell-$(VERSION).tar.gz $(O)/deb

# DEBS=FOLDER takes packages that are built already.
oci:
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@ \
		$(if $(DEBS),,&& sh scripts/install-deps.sh deb))
	@$(if $(DEBS),:,$(MAKE) --no-print-directory deb)
	@sh scripts/oci/build.sh $(or $(DEBS),$(O)/deb) $(O)/oci

check-deb:
	@$(if $(filter 0,$(shell id -u)),,sudo) sh scripts/check-deb.sh $(T)
