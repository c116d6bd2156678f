/* The user's folders, by the XDG base directory specification. Nothing is created. */
#pragma once

/* $XDG_CONFIG_HOME/cell/NAME, by default below ~/.config. */
const char *home_config(const char *name);
/* $XDG_CACHE_HOME/cell/NAME, by default below ~/.cache. */
const char *home_cache(const char *name);
/* $XDG_DATA_HOME/cell/NAME, by default below ~/.local/share. */
const char *home_data(const char *name);
