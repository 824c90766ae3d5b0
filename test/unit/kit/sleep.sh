#!/bin/sh
# Tests call this through a link in a temporary directory, where a script itself may not be allowed to run.
echo $$ >>"$0.pids"
exec sleep 120
