# People type `cell logs`.
log_VERBS := logs
# These files see the log files and the pipes.
log_IMPURE := file sources
log_MAX_KIB := 350
