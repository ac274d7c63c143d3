#!/bin/sh
# Fills an image of Debian with Headwater, so that it can stand in the place of apache/kafka.
#   install.sh [ROOT]      ROOT: the image's root folder (default /)
# The program `headwater`, LICENSE and THIRD-PARTY-NOTICES.txt (the output of packaging/notices.py) lie beside this script.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
root=${1:-/}
in_root() { if [ "$root" = / ]; then "$@"; else chroot "$root" "$@"; fi; }

# The same user and number as there, so that volumes can be exchanged.
in_root sh -c 'id appuser >/dev/null 2>&1 || useradd --uid 1000 --create-home --shell /bin/bash appuser'
install -D -m 755 "$here/headwater" "$root/usr/local/bin/headwater"
install -D -m 755 "$here/run" "$root/etc/kafka/docker/run"
install -D -m 644 "$here/defaults.properties" "$root/etc/kafka/docker/defaults.properties"
install -D -m 755 "$here/cluster" "$root/etc/kafka/docker/cluster"
install -D -m 755 "$here/health" "$root/etc/kafka/docker/health"
for command in cub ksql nc; do
  install -D -m 755 "$here/$command" "$root/usr/local/bin/$command"
done
for file in LICENSE THIRD-PARTY-NOTICES.txt; do
  if [ -e "$here/$file" ]; then
    install -D -m 644 "$here/$file" "$root/usr/share/doc/headwater/$file"
  else
    echo "warning: $here/$file is missing; an image that is distributed must contain it" >&2
  fi
done
# Compose files that wrap the start call it by the path of their image.
install -D -m 755 "$here/run" "$root/usr/bin/docker/run"
# Testcontainers edits Confluent's scripts in place, as the container's user.
install -D -m 775 -t "$root/etc/confluent/docker" "$here"/confluent/*
install -m 660 /dev/null "$root/etc/kafka/kafka.properties"
in_root chown -R appuser:root /etc/confluent/docker /etc/kafka/kafka.properties
# Health checks and scripts call the tools by the paths of Apache's, Bitnami's, Confluent's and Debezium's images.
install -d "$root/opt/kafka/bin" "$root/opt/bitnami/kafka/bin" "$root/kafka/bin"
for tool in $(in_root headwater tools list | cut -d' ' -f1); do
  for link in "/opt/kafka/bin/$tool.sh" "/opt/bitnami/kafka/bin/$tool.sh" "/kafka/bin/$tool.sh" "/usr/local/bin/$tool.sh" "/usr/local/bin/$tool" "/usr/bin/$tool"; do
    ln -sf /usr/local/bin/headwater "$root$link"
  done
done
for folder in /mnt/shared/config /etc/kafka/secrets /opt/kafka/config; do
  in_root install -d -o appuser -g appuser "$folder"
done
# A container that is given another user is in group 0. The services' directory is created beside the data.
in_root install -d -o appuser -g root -m 775 /var/lib/kafka /var/lib/kafka/data /bitnami/kafka /bitnami/kafka/data /kafka/data
