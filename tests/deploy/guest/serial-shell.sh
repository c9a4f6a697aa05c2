#!/bin/bash
# Runs the check's scripts in the guest. Each line on the second serial port is an id and a script in Base64.
# The answer consists of the lines "ID out TEXT" and "ID err TEXT", and then "ID end STATUS".
exec <> /dev/ttyS1 >&0
stty raw -echo 115200
export HOME=/root
cd ~/deploy || exit

label() { while IFS= read -r line || [ -n "$line" ]; do echo "$1 $line"; done; }

echo listening
while read -r id script; do
  {
    bash -e -c "$(base64 -d <<< "$script")" < /dev/null 2> "/run/$id" | label "$id out"
    status=${PIPESTATUS[0]}
    # From a file, bash's read would first return what it has buffered from the serial port.
    awk -v id="$id" '{ print id, "err", $0 }' "/run/$id"
    echo "$id end $status"
  } &
done
