/**
 * The version of etcd that a node reports. It is a promise: from 3.5.13 on, Kubernetes trusts progress answers for its
 * consistent reads, and from 3.7 on it expects `RangeStream`. kubeadm refuses an external etcd before 3.5.24.
 */
export const etcdVersion = "3.5.24"
