# shellcheck shell=sh
# Puts the tools that deploy/install-deps has installed on the path. The scripts of hillsweep read this file.
# To call cmake or the compiler yourself, run: . deploy/tools.sh
hillsweep_cache=${XDG_CACHE_HOME:-${HOME:-$(getent passwd "$(id -u)" | cut -d: -f6)}/.cache}/hillsweep
case :$PATH: in
    *":$hillsweep_cache/bin:"*) ;;
    *) export PATH="$hillsweep_cache/bin:$PATH" ;;
esac
