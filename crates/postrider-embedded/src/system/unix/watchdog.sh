# Supervises a PostgreSQL server. The owning process holds the other end of stdin, which closes when
# the owner exits for any reason. This script then stops the server and deletes its temporary data.
# An owner that has seen the server exit writes "done" instead.
#
# Arguments: the directory to delete ("" to keep it), the first stop signal, the log, the command.
temp_dir=$1 stop_signal=$2 log=$3
shift 3
# The cleanup needs `sleep` and `rm`, whatever the owner's PATH is.
PATH=${PATH:+$PATH:}/usr/bin:/bin
exec 3<&0 </dev/null 2>>"$log"

"$@" >>"$log" 3<&- &
server=$!

(
    exec >/dev/null
    while read -r word; do
        [ "$word" = done ] && exit 0
    done <&3
    # While the main shell lives it has not reaped the server, so the PID cannot have been reused.
    if kill -0 $$; then
        kill "-$stop_signal" "$server"
        tenths=0
        while kill -0 "$server"; do
            [ "$tenths" -eq 100 ] && kill -QUIT "$server"
            [ "$tenths" -eq 150 ] && kill -KILL "$server"
            [ "$tenths" -eq 200 ] && break
            tenths=$((tenths + 1))
            sleep 0.1
        done
    fi
    [ -n "$temp_dir" ] && rm -rf -- "$temp_dir"
) 2>/dev/null &

echo "$server"
exec >&- 3<&-
wait "$server"
