#!/bin/bash
# Starts Kubernetes in the guest, with the files of Kubernetes.ts. A kubelet changes the kernel's settings and cgroups,
# so this refuses to run on another machine.
set -euo pipefail
[ "$HOSTNAME" = guest ] || { echo "this script runs only in the emulated guest" >&2; exit 1; }
cd /etc/kubernetes
export KUBECONFIG=$PWD/kubeconfig

# Rare garbage collections save much of the emulator's time.
launch() { systemd-run --quiet --unit "$1" --same-dir --setenv GOGC=400 -p Restart=on-failure -p RestartSec=5 "$@"; }
await() { SECONDS=0; until "$@" > /dev/null; do [ $SECONDS -lt 300 ]; sleep 3; done; }

# Kubernetes needs a default route. This one leads nowhere.
ip link add machine up type dummy
ip address add 10.79.0.1/24 dev machine
ip route add default dev machine
ip link add pods up type bridge
ip address add 10.244.0.1/24 dev pods
modprobe br_netfilter
sysctl --quiet net.ipv4.ip_forward=1

systemctl start containerd
ctr --namespace k8s.io images import ~/images.tar

systemd-run --quiet --unit store etcd --data-dir /var/lib/etcd --unsafe-no-fsync
mapfile -t flags < server-flags
launch kube-apiserver "${flags[@]}" --kubelet-preferred-address-types=InternalIP --enable-priority-and-fairness=false
await curl -fs --cacert tls.crt -H "Authorization: Bearer $(cut -d, -f1 tokens.csv)" https://127.0.0.1:6443/readyz
kubectl create --filename objects.json

alone=(--kubeconfig kubeconfig --secure-port 0 --leader-elect=false)
launch kube-controller-manager "${alone[@]}" --controllers statefulset,serviceaccount,endpointslice,disruption \
  --controllers persistentvolume-binder,pvc-protection,pv-protection,garbagecollector
launch kube-scheduler "${alone[@]}"
launch kubelet --kubeconfig kubeconfig --config kubelet.json --node-ip 10.79.0.1 --housekeeping-interval 1m
launch kube-proxy --kubeconfig kubeconfig --cluster-cidr 10.244.0.0/24
launch coredns -conf Corefile
await kubectl get serviceaccount/default
await kubectl wait --for condition=Ready node/guest --timeout 1m
