#!/bin/sh
# The rules for copying a worker to another machine, shared by `hillsweep run` and deploy/ssh.
# The including script enables `set -euf`, and sets these variables:
#
#   ssh, host       the command, which is split at spaces, and the machine
#   remote_script   the text of remote.sh
#   own_worker      the path of this machine's worker
#   static_folder   where deploy/packages/worker has put the static workers
#   revision        a text that a compatible worker contains; empty if any worker will do
#
# A function fails with the status 255 if ssh has failed. Its last line of output gives the reason.
# shellcheck disable=SC2154

quote_words() { for word; do printf " '%s'" "$(printf %s "$word" | sed "s/'/'\\\\''/g")"; done; }

# ssh does not pass BatchMode on to a jump host. Without a terminal or a dialog, it would send that host
# empty passwords, for which servers ban their clients. Our SSH_ASKPASS program ends that ssh instead.
# The program is an unlinked file on descriptor 5, so a killed script leaves nothing behind.
prevent_empty_passwords() {
    if [ -n "${SSH_ASKPASS-}" ] || (: </dev/tty) 2>/dev/null ||
        { [ -n "${DISPLAY-}${WAYLAND_DISPLAY-}" ] && command -v ssh-askpass >/dev/null; }; then
        return
    fi
    askpass=$(mktemp 2>/dev/null) || return 0
    cat >"$askpass" <<'END'
#!/bin/sh
case $1 in
    Enter\ *) ;; # the passphrase or PIN of a key; ssh goes on with the next key
    *[Pp]assword*) echo "Permission denied: a jump host asks for a password" >&2; kill $PPID ;;
esac
exit 1
END
    chmod 700 "$askpass"
    exec 5<"$askpass"
    rm "$askpass"
    export SSH_ASKPASS="/proc/$$/fd/5" SSH_ASKPASS_REQUIRE=force
}

# call_remote SSH_OPTION FUNCTION ARGUMENTS...: calls a function of remote.sh, which receives our
# standard input. The code and the arguments are sent ahead of that input, so that they bypass the
# login shell, which may have other rules for quoting. Whatever the user's configuration says, ssh
# must give the reason for a failure, and go on if another login holds a port that it forwards.
# It must also run our command if the host is an alias for a tunnel or for another command. Clients
# before OpenSSH 8.7 lack three of these options. IgnoreUnknown replaces the user's own list, so it
# must cover every name.
call_remote() {
    option=$1
    shift
    text="{ $remote_script
$(quote_words "$@"); }"
    loader="eval \"\$(dd bs=1 count=$(($(printf %s "$text" | wc -c))) 2>/dev/null)\""
    # cat runs in the background, so that the call ends when ssh does.
    { printf %s "$text"; cat <&4 & } 4<&0 2>/dev/null |
        $ssh -T -a -x -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=5 \
            -o LogLevel=ERROR -o ExitOnForwardFailure=no -o 'IgnoreUnknown=*' -o RemoteCommand=none \
            -o SessionType=default -o StdinNull=no -o ForkAfterAuthentication=no \
            ${option:+"$option"} -- "$host" "exec sh -c '$loader'"
}

# read_answer NAME: prints a value from $description, which is the output of describe_machine.
read_answer() { printf '%s\n' "$description" | sed -n "s/^$1=//p"; }

# Prints the path of the worker for the machine. A static one runs on any distribution.
choose_worker() {
    system=$(read_answer system)
    target=linux-${system##*[ /]}
    if [ "${system% *}" != Linux ]; then
        echo "the machine must run Linux, but it runs ${system:-an unknown system}" >&2
        return 1
    fi
    for file in "$static_folder/hillsweep-worker-$target" "$own_worker-$target"; do
        if grep -qsF "$revision" "$file"; then printf '%s\n' "$file"; return; fi
    done
    if [ "$system" = "$(uname -s -m)" ] && [ -x "$own_worker" ]; then
        printf '%s\n' "$own_worker"
    else
        echo "there is no worker for this machine; build one with: deploy/packages/worker $target" >&2
        return 1
    fi
}

# Lists the worker's shared libraries, except those of glibc, which must match the machine's loader.
list_libraries() {
    ldd "$worker" 2>/dev/null |
        sed -nE '/\/(lib(c|m|mvec|dl|rt|pthread|resolv|util)\.so|ld-linux|ld64)[^/]*$/d
                 s/^.* => (.*) \(0x[0-9a-f]*\)$/\1/p'
}

print_files() {
    list_libraries | while IFS= read -r file; do cat "$file"; done
    cat "$worker"
}

# The worker is stored last, so its presence shows that the copy is complete.
send_files() {
    sizes=$(list_libraries | while IFS= read -r file; do
        echo "libraries-$checksum/${file##*/} $(wc -c <"$file")"
    done)
    # shellcheck disable=SC2086 # the names of libraries have no spaces
    print_files 2>/dev/null |
        call_remote -C store_worker "$name" $sizes "$name" $(($(wc -c <"$worker")))
}

# Sets $program to the path of a worker on the machine, and copies one there if necessary.
# shellcheck disable=SC2034
provide_worker() {
    worker=$(choose_worker) || return
    version=$("$worker" --version 2>/dev/null) || version=unknown # it may be for another processor
    program=$(read_answer installed)
    [ "$(read_answer version)" != "$version" ] || return 0
    checksum=$(print_files | sha256sum | cut -c1-16)
    name=hillsweep-worker-$checksum
    program=$(read_answer cache)/$name
    ! read_answer cached | grep -qx "$name" || return 0
    turn=$(call_remote '' await_turn "$name" </dev/null) || return
    printf '%s\n' "$turn" | grep -qx "cached=$name" || { send_files && echo copied; }
}
