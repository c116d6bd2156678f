# The shared libraries. The lists in this folder fix what they export; see README.md here.

ABI := 0
SYMBOLS := $(O)/obj/core/symbols

# listed,LIST: a command that prints the names in that list
listed = sed -n 's/^ \([a-z][a-z0-9_]*\)@.*/\1/p' $(1)

# link_shared,NAME,INPUTS: the recipe. -Bsymbolic binds a library's use of its own symbols now,
# which saves a thousand look-ups at each start.
link_shared = $(call say,LD,$@) mkdir -p $(@D) && $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) \
	-shared $(SHARED_LDFLAGS) -Wl,-Bsymbolic -Wl,-soname,$(1).so.$(ABI) \
	-Wl,--version-script=$(SYMBOLS)/$(1).map -o $@ $(2) $(LDLIBS)

# ---- libcell ----

# Our programs share all that these headers declare with the library.
INNER_HEADERS := $(sort $(wildcard core/include/cell/*.h core/include/cell/internal/*.h \
	$(LIBCELL_FOLDERS:%=core/runtime/%/*.h)) $(LIBCELL_GEN_OBJECTS:$(O)/obj/%.o=$(O)/%.h))

$(SYMBOLS)/libcell.map: core/symbols/libcell.symbols core/symbols/libcell-stubs.symbols $(INNER_HEADERS)
	@mkdir -p $(@D)
	@{ echo 'LIBCELL_$(ABI) { global:' && $(call listed,$(filter %.symbols,$^)) | sed 's/$$/;/' && \
		echo "}; LIBCELL_PRIVATE_$$(cat $(INNER_HEADERS) | cksum | cut -d' ' -f1) { global: *; };"; } >$@

# objcopy cannot rename symbols in objects for link-time optimization.
$(LIBCELL_OBJECTS): private EXTRA += $(if $(findstring -flto,$(CFLAGS)),-fno-lto)
$(SYMBOLS)/libcell.o: $(LIBCELL_OBJECTS)
	@mkdir -p $(@D)
	@$(CC) -r -nostdlib -o $@ $^

# Our programs are linked against this twin of the library, where the linker sees every symbol.
LIBCELL_TWIN := $(SYMBOLS)/libcell.so
$(LIBCELL_TWIN): $(SYMBOLS)/libcell.o $(SYMBOLS)/libcell.map core/symbols/rules.mk
	$(call link_shared,libcell,$< $(BASE_LIBS) -s)

# The real library hides all but the stable symbols from the linker: a name with a single @ has
# no default version.
$(O)/lib/libcell.so.$(ABI): $(LIBCELL_TWIN)
	@$(call listed,core/symbols/libcell.symbols) >$(SYMBOLS)/stable
	@nm -Dj --defined-only $< | awk -F@@ 'NR == FNR { stable[$$1]; next } \
		$$2 && !($$1 in stable) { print $$1, $$1 "@" $$2 }' $(SYMBOLS)/stable - >$(SYMBOLS)/hidden
	@objcopy --redefine-syms=$(SYMBOLS)/hidden $(SYMBOLS)/libcell.o $(SYMBOLS)/hidden.o
	$(call link_shared,libcell,$(SYMBOLS)/hidden.o $(BASE_LIBS))

# -lcell finds this linker script. With it, a link without cellc finds the run-time libraries.
$(eval $(call archive,$(O)/lib/libcell-stubs.a,$(LIBCELL_GEN_OBJECTS)))
$(O)/lib/libcell.so: $(O)/lib/libcell-stubs.a $(O)/lib/libcell.so.$(ABI) $(CLIENTS:%=$(O)/lib/libcell-%.a)
	@rm -f $@
	@printf '%s\n' '/* GNU ld script: a program gets its own copy of the generated code. */' \
		'GROUP ( $(^F) )' >$@

# ---- libcellstore: our programs use only its stable symbols ----

$(SYMBOLS)/libcellstore.map: core/symbols/libcellstore.symbols
	@mkdir -p $(@D)
	@{ echo 'LIBCELLSTORE_$(ABI) { global:' && $(call listed,$<) | sed 's/$$/;/' && echo 'local: *; };'; } >$@

STORE_SHARED := $(O)/lib/libcellstore.so.$(ABI)
$(STORE_SHARED): $(STORE_OBJECTS) $(SYMBOLS)/libcellstore.map $(O)/lib/libcell.so.$(ABI)
	$(call link_shared,libcellstore,$(filter-out %.map,$^) $(STORE_LIBS))
$(O)/lib/libcellstore.so: $(STORE_SHARED)
	@ln -sf $(<F) $@

SHARED := libcell.so.$(ABI) libcellstore.so.$(ABI)
LIBRARIES += $(addprefix $(O)/lib/,$(SHARED) libcell.so libcell-stubs.a libcellstore.so)

# ---- How our programs find them ----

# lib/cell/lib has links to them, in the build folder and below PREFIX, wherever LIBDIR is.
SHARED_LINKS := $(SHARED:%=$(O)/lib/cell/lib/%)
$(SHARED_LINKS): $(O)/lib/cell/lib/%: | $(O)/lib/%
	@mkdir -p $(@D)
	@ln -sf ../../$* $@

# An installed cell is in lib/cell/cells/NAME, so its runpath ends in the same folder.
RUNPATH_bin := -Wl,--enable-new-dtags,-rpath,'$$ORIGIN/../lib/cell/lib'
RUNPATH_cells := -Wl,--enable-new-dtags,-rpath,'$$ORIGIN/../../lib'
# runpath,PROGRAM,INPUTS
runpath = $(if $(filter $(LIBCELL_TWIN),$(2)),$(if $(filter $(O)/cells/%,$(1)),$(RUNPATH_cells),$(RUNPATH_bin)))
