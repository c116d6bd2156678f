dashboard_CMD_ARCHIVES := $(HTTP_LIB)
dashboard_CMD_LIBS := $(HTTP_LIBS)
dashboard_HEADERS := $(HTTP_HEADERS)
dashboard_CMD_SOURCES := gen/dashboard_files.c

# The program holds the page, and the views that the cells declare.
$(O)/gen/dashboard_files.c: cells/dashboard/embed.sh $(wildcard cells/dashboard/web/* cells/*/dashboard.json)
	@mkdir -p $(@D)
	$(call say,GEN,$@) sh $^ >$@
dashboard_MAX_KIB := 450
