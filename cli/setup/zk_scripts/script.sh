
# This script sources the same files as ZooKeeper's script of this name, and then runs Zoon.
# Put your own settings into conf/java.env: the next installation replaces this file.

zoon_export() {
  export ZOOBINDIR ZOOCFGDIR ZOOCFG ZOOPIDFILE ZOO_LOG_DIR ZOO_DATADIR_AUTOCREATE_DISABLE JMXPORT
  export SERVER_JVMFLAGS CLIENT_JVMFLAGS JVMFLAGS
}

# ZooKeeper sources those files with bash, so they may need it.
if [ -n "${BASH_VERSION-}" ]; then
  set +o posix
elif command -v bash >/dev/null; then
  # A caller that sources this script need not have exported its settings.
  zoon_export
  exec bash "$zoon_self" "$@"
elif [ -n "${ZSH_VERSION-}" ]; then
  emulate sh
fi
set +efu
IFS="$(printf ' \t')
"

# Succeeds if a file can be sourced. Another shell than bash would skip a line that needs bash, and go on
# without its flags.
zoon_can_source() {
  [ -r "$1" ] || return
  if [ -z "${BASH_VERSION-}" ] && grep -Eq '^[^#]*(\+=|\[\[ | == |BASH_|source |declare )' "$1"; then
    echo "$zoon_script: $1 needs bash. Install bash, or rewrite the file for sh" >&2
    exit 2
  fi
}

# Succeeds if there is a conf next to $ZOOBIN. One with only the sample of "zoon install-links" does not count:
# it would hide a configuration in /etc.
zoon_has_conf() {
  set -- "$ZOOBIN"/../conf/*
  [ -e "$ZOOBIN/../conf" ] && [ "$#${1##*/}" != 1zoo_sample.cfg ]
}

# Finds the installation. A link to this script counts as one if it has its own conf directory.
while :; do
  case $zoon_self in */*) ZOOBIN=${zoon_self%/*} ;; *) ZOOBIN=. ;; esac
  [ -L "$zoon_self" ] && ! zoon_has_conf || break
  zoon_self=$(readlink "$zoon_self" 2>/dev/null)
  [ "${zoon_self##*/}" = "$zoon_script" ] || break
  case $zoon_self in /*) ;; *) zoon_self=$ZOOBIN/$zoon_self ;; esac
done
ZOOBINDIR=$(CDPATH='' cd "$ZOOBIN/" && pwd)
ZOOKEEPER_PREFIX=$ZOOBINDIR/..

# Zoon's image sets /conf, also when it replaces Bitnami's.
[ "$ZOOCFGDIR" = /conf ] && [ ! -e /conf/zoo.cfg ] && [ -e /opt/bitnami/zookeeper/conf ] && ZOOCFGDIR=
# Takes --config DIR out of the arguments. zkServer.sh accepts it anywhere, the others only first.
zoon_state=looking
for zoon_word; do
  shift
  case $zoon_state:$zoon_word in
    looking:--config) zoon_state=next ;;
    next:* | looking:--config=*)
      zoon_state=finished
      [ -z "$zoon_word" ] || ZOOCFGDIR=${zoon_word#--config=}
      ;;
    *)
      set -- "$@" "$zoon_word"
      [ "$zoon_script" = zkServer.sh ] || zoon_state=finished
      ;;
  esac
done
[ $zoon_state != next ] || { echo "$zoon_script: --config needs a directory" >&2 && exit 2; }

zoon_env=$ZOOBINDIR/zkEnv.sh
[ -e "$ZOOKEEPER_PREFIX/libexec/zkEnv.sh" ] && zoon_env=$ZOOKEEPER_PREFIX/libexec/zkEnv.sh
# ZooKeeper's own zkEnv.sh does this part itself.
if ! { [ -f "$zoon_env" ] && grep -q '^[^#]*java\.env' "$zoon_env"; }; then
  zoon_file=${ZOOCFG:-zoo.cfg}
  [ "$zoon_script" = zkServer.sh ] && zoon_file=${2:-$zoon_file}
  zoon_has_conf && : "${ZOOCFGDIR:=$ZOOKEEPER_PREFIX/conf}"
  zoon_dir=$ZOOKEEPER_PREFIX/etc/zookeeper
  [ -e "$zoon_dir" ] && [ ! -e "$zoon_dir/conf" ] && : "${ZOOCFGDIR:=$zoon_dir}"
  case $zoon_file in */*) : "${ZOOCFGDIR:=${zoon_file%/*}/}" ;; esac
  for zoon_dir in /etc/zookeeper/conf /conf /opt/bitnami/zookeeper/conf; do
    [ -e "$zoon_dir/$zoon_file" ] && : "${ZOOCFGDIR:=$zoon_dir}"
  done
  : "${ZOOCFGDIR:=$ZOOKEEPER_PREFIX/conf}"

  if zoon_can_source "$ZOOCFGDIR/zookeeper-env.sh"; then . "$ZOOCFGDIR/zookeeper-env.sh"; fi
  case ${ZOOCFG-} in */*) ;; *) ZOOCFG=$ZOOCFGDIR/${ZOOCFG:-zoo.cfg} ;; esac
  if zoon_can_source "$ZOOCFGDIR/java.env"; then . "$ZOOCFGDIR/java.env"; fi
fi
if [ -e "$zoon_env" ]; then
  # zkEnv.sh exits unless it finds a command named java.
  java() { command java "$@"; }
  zoon_can_source "$zoon_env" || { echo "$zoon_script: cannot read $zoon_env" >&2 && exit 2; }
  . "$zoon_env"
fi
set +eu

# The files of Debian's package add flags. They do not choose the zoo.cfg.
zoon_dir=$ZOOCFGDIR zoon_file=$ZOOCFG zoon_flags="$SERVER_JVMFLAGS $JVMFLAGS" JAVA_OPTS=
if zoon_can_source "$zoon_dir/environment"; then . "$zoon_dir/environment"; fi
for zoon_debian in /etc/zookeeper /etc/zookeeper/*; do
  if [ "$zoon_dir" -ef "$zoon_debian" ] && zoon_can_source /etc/default/zookeeper; then
    . /etc/default/zookeeper
    break
  fi
done
if [ "$zoon_flags" != "$SERVER_JVMFLAGS $JVMFLAGS$JAVA_OPTS" ]; then
  SERVER_JVMFLAGS="$zoon_flags $SERVER_JVMFLAGS $JAVA_OPTS"
fi
[ "$ZOOCFGDIR $ZOOCFG" = "$zoon_dir $zoon_file" ] || ZOOCFGDIR=$zoon_dir ZOOCFG=$zoon_file

zoon_export
export ZOON_ENV_FILES=sourced
