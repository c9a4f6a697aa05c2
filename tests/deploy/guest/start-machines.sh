#!/bin/bash
# Starts the empty machines kv1 to kv3 in the guest. Each is a container with its own systemd, sshd and address.
set -euo pipefail

if [ ! -e /sys/class/net/machines ]; then
  ip link add machines up type bridge
  ip address add 10.79.0.254/24 dev machines
  # The guest's Docker makes it drop all other packets that cross a bridge.
  iptables -A FORWARD -i machines -o machines -j ACCEPT
  ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519
  echo "kv? $(< /etc/ssh/ssh_host_ed25519_key.pub)" > ~/.ssh/known_hosts
  for n in 1 2 3; do
    echo "10.79.0.$n kv$n" >> /etc/hosts
    ip netns add kv$n
    ip link add kv$n up master machines type veth peer name eth0 netns kv$n
    ip -n kv$n address add 10.79.0.$n/24 dev eth0
    ip -n kv$n link set eth0 up
    ip -n kv$n link set lo up
  done
fi

for name in kv1 kv2 kv3; do
  root=/srv/$name
  if systemctl --quiet is-active $name; then systemctl stop $name; fi
  rm -rf $root
  mkdir -p $root/{local,usr/lib,var/log/journal}
  cp -a /etc /bin /sbin /lib /lib64 $root
  cp /usr/lib/os-release $root/usr/lib
  install -D -m 600 ~/.ssh/id_ed25519.pub "$root$HOME"/.ssh/authorized_keys
  echo $name > $root/etc/hostname
  systemd-id128 new > $root/etc/machine-id
  rm $root/etc/systemd/system/*.wants/{docker,serial-shell}.*
  systemd-run --quiet --collect --unit $name -p Type=notify -p Delegate=yes -p KillMode=mixed \
    systemd-nspawn --boot --keep-unit --register=no --notify-ready=yes --directory $root \
    --network-namespace-path /run/netns/$name --bind-ro /usr --bind $root/local:/usr/local \
    --bind-ro /opt --bind-ro ~/deploy
done
