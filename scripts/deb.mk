# The Debian packages. scripts/debian is the packaging.

.PHONY: deb check-deb

deb: dist
	@sh scripts/make-deb.sh $(O)/cell-$(VERSION).tar.gz $(O)/deb

check-deb:
	@$(if $(filter 0,$(shell id -u)),,sudo --preserve-env=DEB_CFLAGS_APPEND) sh scripts/check-deb.sh $(T)
