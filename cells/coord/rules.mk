coord_IMPURE := admit hold
