#!/bin/sh
# The functions that run on another machine; see call_remote in copy.sh. They print their answers as
# lines of the form NAME=VALUE, because a login script may print a greeting.
set -eu
cache=${XDG_CACHE_HOME:-$HOME/.cache}/hillsweep # several machines may share it
claims= # see await_turn

fail() { echo "$*" >&2; exit 1; }

# describe_machine REVISION: prints the system, and the workers that are already here.
describe_machine() {
    printf '\nsystem=%s\ncache=%s\nnode=%s\n' "$(uname -s -m)" "$cache" "$(uname -n)"
    for file in "$cache"/hillsweep-worker-*; do
        [ ! -x "$file" ] || echo "cached=${file##*/}"
    done
    if file=$(command -v hillsweep-worker) && grep -qsF "$1" "$file"; then
        printf 'installed=%s\nversion=%s\n' "$file" "$("$file" --version 2>/dev/null)"
    fi
}

# store_files MODE [NAME SIZE]...: splits standard input into files in the cache, which appear whole
# and in order. An identical file is not replaced, since another machine may be running it.
store_files() {
    mode=$1 offset=1 scratch=
    shift
    umask 077
    trap 'rm -rf ${scratch:+"$scratch"} ${claims:+"$claims".*}' EXIT
    trap '' PIPE # a lost connection must not prevent that removal
    { mkdir -p "$cache" && scratch=$(mktemp -d "$cache/new.XXXXXX"); } || fail_to_store
    cat >"$scratch/all" || fail_to_store
    while [ $# -gt 0 ]; do
        tail -c "+$offset" "$scratch/all" 2>/dev/null | head -c "$2" >"$scratch/file" || fail_to_store
        [ "$(wc -c <"$scratch/file")" -eq "$2" ] || fail "the copy of $1 is incomplete"
        chmod "$mode" "$scratch/file"
        mkdir -p "$(dirname "$cache/$1")"
        ln "$scratch/file" "$cache/$1" 2>/dev/null || cmp -s "$scratch/file" "$cache/$1" ||
            mv "$scratch/file" "$cache/$1"
        rm -f "$scratch/file"
        offset=$((offset + $2))
        shift 2
    done
}

fail_to_store() {
    fail "cannot write to $cache; free some space, or set XDG_CACHE_HOME on that machine"
}

# find_patience CLAIM: prints the seconds for which nothing may arrive before the claim lapses. A run
# that has ended may leave a claim behind, and later runs may all be too short to wait for 20 s.
find_patience() {
    now=$(date +%s)
    made=$(stat -c %Y "$1" 2>/dev/null) || made=$now
    if [ $((now - made)) -ge 20 ]; then echo 3; else echo 20; fi
}

# await_turn WORKER: lets one of the machines that share the cache receive the worker, while the
# others wait. Returns when the worker is there, or when this machine has claimed the copy by
# creating a folder, which is atomic on NFS too. A claim lapses if nothing arrives for a while; the
# waiting machines then compete for the claim with the next number.
await_turn() {
    claims=$cache/claim-$1 number=1 idle=0 seen=
    umask 077
    mkdir -p "$cache" 2>/dev/null || fail_to_store
    until [ -f "$cache/$1" ]; do
        echo # fails if the connection is lost, so that no claim is made in vain
        if mkdir "$claims.$number" 2>/dev/null || [ ! -d "$claims.$number" ]; then
            [ -f "$cache/$1" ] || return 0
            rmdir "$claims.$number" 2>/dev/null || :
        elif [ "$idle" -ge "$(find_patience "$claims.$number")" ] || [ -d "$claims.$((number + 1))" ]; then
            number=$((number + 1)) idle=0
        else
            sleep 1
            arrived=$(wc -c "$cache"/new.*/all 2>/dev/null) || :
            [ "$arrived" = "$seen" ] || idle=0
            seen=$arrived idle=$((idle + 1))
        fi
    done
    printf '\ncached=%s\n' "$1"
}

# store_worker WORKER [NAME SIZE]...: stores the files, and ends the claims even if that fails.
store_worker() {
    claims=$cache/claim-$1
    shift
    store_files 755 "$@"
}

# select_libraries PROGRAM: uses the copied libraries if the machine's own do not suffice.
select_libraries() {
    ! "$1" --version >/dev/null 2>&1 || return 0
    [ -x "$1" ] || fail "programs cannot run from $cache; set XDG_CACHE_HOME on that machine"
    export LD_LIBRARY_PATH="$cache/libraries-${1##*-}"
    ! "$1" --version >/dev/null 2>&1 || return 0
    missing=$(ldd "$1" 2>&1 | sed -n "
        s/^[[:space:]]*\(.*\) => not found.*/\1/p
        s/.*version .\(.*\). not found.*/\1/p" | sort -u | tr '\n' ' ')
    fail "the worker needs ${missing:-a library }but this machine does not have it;" \
        "build a static worker with: deploy/packages/worker linux-$(uname -m)"
}

# ---- only for `hillsweep run` ----

# prepare_run REVISION: as describe_machine, and creates a private folder for the socket. A run that
# ends before its worker has started leaves that folder behind, so old empty ones are removed.
prepare_run() {
    describe_machine "$1"
    find /tmp/hillsweep-on.* -prune -type d -user "$(id -u)" -mmin +60 -exec rmdir {} + 2>/dev/null || :
    folder=$(mktemp -d /tmp/hillsweep-on.XXXXXXXXXX)
    echo "folder=$folder"
}

# Returns when standard input ends or has been silent for 30 s. sshd may take hours to notice that a
# client has vanished from the network, so `run` sends heartbeats.
await_silence() {
    while [ -n "$(timeout 30 dd count=1)" ]; do :; done
}

# run_worker FOLDER PROGRAM OPTIONS...: the worker replaces this shell, because only the leader of a
# session lowers the session's priority. ssh has the same exit status for a killed worker as for a
# lost connection, so another process tells machine.c when the worker's output is closed.
run_worker() {
    folder=$1
    shift
    [ -n "$(find "$folder" -prune -type d -user "$(id -u)")" ] ||
        fail "two logins did not see the same folder /tmp; name a single machine, not a cluster"
    trap 'rm -rf "$folder"' EXIT
    [ -S "$folder/socket" ] ||
        fail "its ssh server does not forward sockets; ask its administrator to enable" \
            "AllowStreamLocalForwarding and AllowTcpForwarding, or use a broker with deploy/ssh"
    mkfifo "$folder/lifeline" "$folder/output"
    { cat; echo "the worker has ended"; } <"$folder/output" >&2 &
    exec 3<&0 >"$folder/output"
    { await_silence; rm -rf "$folder"; } <&3 2>/dev/null >"$folder/lifeline" &
    exec <"$folder/lifeline" 3<&-
    select_libraries "$1"
    exec "$@" --broker "ipc://$folder/socket" --lifeline 0
}
