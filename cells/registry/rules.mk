registry_SHARED := yes
registry_PROTOS := registry_needs

# These files touch the disk or start processes.
registry_IMPURE := base/disk base/home
registry_IMPURE += store/audit store/digest store/installed store/rollout store/source store/uses
registry_IMPURE += store/workspace trust/keyring
registry_IMPURE += git/git git/process index/config index/index index/mirror index/submit
registry_IMPURE += release/checklist release/date release/draft release/fetch release/files release/sign
registry_IMPURE += build/build build/copy build/language build/products build/project
registry_IMPURE += build/recipe build/sandbox build/sdk build/toolchain
registry_IMPURE += bundle/elf bundle/incoming bundle/needs bundle/pack bundle/pieces bundle/shelf
registry_IMPURE += bundle/bytecode bundle/ignore bundle/omitted bundle/stale
registry_IMPURE += serve/fetch serve/keep serve/packages serve/transfer serve/work
registry_IMPURE += store/lent
registry_MAX_KIB := 950
