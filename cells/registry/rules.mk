# These files touch the disk or start processes.
registry_IMPURE := base/disk base/home
registry_IMPURE += trust/keyring
