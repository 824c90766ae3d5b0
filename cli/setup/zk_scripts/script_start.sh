
# Finds this file, and whether it is sourced. Only bash and zsh tell a sourced file its path. In another shell
# $0 is then the caller, and the path above counts.
zoon_call=sourced
if [ -n "${BASH_VERSION-}" ]; then
  zoon_self=${BASH_SOURCE:-$0}
  (return 0 2>/dev/null) || zoon_call=run
elif [ -n "${ZSH_VERSION-}" ]; then
  eval 'zoon_self=${(%):-%x}'
  case $ZSH_EVAL_CONTEXT in *file) ;; *) zoon_call=run ;; esac
elif [ -f "$0" ] && [ "$(grep -c '^zoon_call=' <"$0" 2>/dev/null)" != 0 ]; then
  zoon_self=$0 zoon_call=run
elif [ $# = 0 ]; then
  echo "$zoon_script: got no arguments; dash passes none to a sourced script." \
    "Run the script, or put this line before it: set -- ARGUMENTS" >&2
  return 2
fi
case $zoon_self in */*) ;; *) zoon_self=./$zoon_self ;; esac

# A sourced script runs in a subshell, so that it neither ends its caller nor changes the caller's options. But as
# in ZooKeeper's script, start-foreground replaces the caller, so that a signal to the caller stops the server.
for zoon_word; do
  [ "$zoon_script $zoon_word" != "zkServer.sh start-foreground" ] || zoon_call=run
done
if [ "$zoon_call" = sourced ] && [ -z "${zoon_subshell-}" ]; then
  (zoon_subshell=1 && . "$zoon_self" "$@")
  return
fi
