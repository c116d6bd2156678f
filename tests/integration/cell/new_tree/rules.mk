new-macros_PKGS := zlib
new-macros_HEADERS := zlib.h
new-macros_DEBS := zlib1g-dev zlib1g
