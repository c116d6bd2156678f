# The Debian packages. scripts/debian is the packaging.

.PHONY: deb check-deb

deb: dist
	@sh scripts/make-deb.sh $(O)/cell-$(VERSION).tar.gz $(O)/deb

check-deb:
	@$(if $(filter 0,$(shell id -u)),,sudo) sh scripts/check-deb.sh $(T)
