# mdoc(7) pages; the suffix is the section.
MAN_PAGES := $(wildcard man/*.[1-9])

# A page that describes several names is found under each: NAME.3:PAGE.3, only asked for when
# something is installed. Each is a symbolic link, which takes no block of the disk.
ifneq ($(filter install uninstall,$(MAKECMDGOALS)),)
MAN_ALIASES := $(shell awk 'FNR == 1 { in_name = 0; n = split(FILENAME, part, "/"); page = part[n]; \
		sub(/\.[1-9]$$/, "", page); section = substr(part[n], length(part[n])) } \
	/^\.Sh/ { in_name = ($$2 == "NAME") } \
	in_name && /^\.Nm/ && $$2 != page { print $$2 "." section ":" page "." section }' \
	$(MAN_PAGES) /dev/null)
endif
alias_page = $(word 2,$(subst :, ,$(1)))
alias_name = $(word 1,$(subst :, ,$(1)))
define man_alias
$(O)/man/$(call alias_name,$(1)): man/$(call alias_page,$(1))
	@mkdir -p $$(@D)
	@ln -sf $(call alias_page,$(1)) $$@
MAN_LINKS += $(O)/man/$(call alias_name,$(1))
endef
$(foreach a,$(MAN_ALIASES),$(eval $(call man_alias,$(a))))

# The lines of `cell help`: each verb, and the .Nd line of its page or of the page it sources.
$(O)/share/cell/summaries: $(MAN_PAGES)
	@mkdir -p $(@D)
	@awk 'FNR == 1 { page = FILENAME; sub(/.*\//, "", page); pages[++n] = source[page] = page } \
		$$1 == ".so" { source[page] = $$2; sub(/.*\//, "", source[page]) } \
		$$1 == ".Nd" && !(page in text) { text[page] = substr($$0, 5) } \
		END { for (i = 1; i <= n; i++) if (pages[i] ~ /^cell-.*\.[18]$$/) \
			print substr(pages[i], 6, length(pages[i]) - 7), text[source[pages[i]]] }' \
		$(sort $^) >$@
all: $(O)/share/cell/summaries

.PHONY: lists
lists: all
	@O=$(O) sh scripts/lists.sh
