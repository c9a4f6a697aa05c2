/** The files that make the guest a Kubernetes cluster of one machine, which `start-kubernetes.sh` then starts. */
import { unpackFromConda } from "@distkv/harness"
import { cpSync, mkdirSync, rmSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { listServerFlags, namespace, writeCredentials } from "../ControlPlane.ts"
import { buildImage } from "../Image.ts"
import { makeTlsSecret } from "../Kubernetes.ts"
import { type AddFiles, readScript } from "./Disk.ts"
import { writeFiles } from "./Files.ts"
import { writeImageArchive } from "./ImageArchive.ts"
import { makeImageSystem } from "./Systems.ts"

const folder = "/etc/kubernetes"
const pauseImage = "pause:1"

/** Each volume is the folder with its name in here. */
export const volumesFolder = "/srv/volumes"

const condaPackages = [
  ["kubernetes", "kubernetes-server=1.34", [
    ...["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy", "kubelet"]
  ]],
  ["kubectl", "kubernetes-client=1.34", ["kubectl"]],
  ["coredns", "coredns=1.8.4", ["coredns"]]
] as const

const containerd = `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${pauseImage}"
cni.bin_dir = "/usr/lib/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options.SystemdCgroup = true`

const podNetwork = {
  cniVersion: "1.0.0",
  name: "pods",
  plugins: [{
    type: "bridge",
    bridge: "pods",
    isDefaultGateway: true,
    hairpinMode: true,
    ipam: { type: "host-local", subnet: "10.244.0.0/24" }
  }]
}

/** Pods get answers that are up to 30 seconds old, as in most clusters. The check itself gets current ones. */
const corefile = Object.entries({ "10.244.0.1": "cache 30", "127.0.0.1": "" }).map(([address, cache]) =>
  `cluster.local {
  bind ${address}
  kubernetes {
    kubeconfig ${folder}/kubeconfig check
    ttl 30
  }
  ${cache}
}`
).join("\n")

const kubelet = {
  apiVersion: "kubelet.config.k8s.io/v1beta1",
  kind: "KubeletConfiguration",
  cgroupDriver: "systemd",
  clusterDNS: ["10.244.0.1"],
  clusterDomain: "cluster.local",
  resolvConf: "",
  tlsCertFile: `${folder}/tls.crt`,
  tlsPrivateKeyFile: `${folder}/tls.key`,
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: "AlwaysAllow" },
  // An image that was collected could not be pulled again.
  imageGCHighThresholdPercent: 100,
  // This saves work in the background.
  nodeLeaseDurationSeconds: 600
}

/** A volume serves one claim only. These last for several runs on a guest that stays on. */
const volumeNames = Array.from({ length: 30 }, (_, i) => `volume-${i}`)

const describeVolume = (name: string): object => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name },
  spec: {
    storageClassName: "local",
    capacity: { storage: "10Gi" },
    accessModes: ["ReadWriteOnce"],
    // Unlike hostPath, this kind follows fsGroup.
    local: { path: `${volumesFolder}/${name}` },
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "Exists" }] }] }
    }
  }
})

const objects = [
  {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name: namespace, labels: { "pod-security.kubernetes.io/enforce": "restricted" } }
  },
  {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "local", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    provisioner: "kubernetes.io/no-provisioner",
    volumeBindingMode: "WaitForFirstConsumer"
  },
  ...volumeNames.map(describeVolume)
]

/** The steps of the Dockerfile run on this machine, since they take minutes in the guest. */
const addImages = async (root: string, context: string): Promise<void> => {
  const scratch = join(root, "root/images")
  const image = await buildImage(scratch, context, "distkv")
  const pause = join(scratch, "pause")
  cpSync(join(root, "usr/bin/catatonit"), join(pause, "catatonit"), { dereference: true })
  await writeImageArchive(`${scratch}.tar`, [
    { tag: pauseImage, layers: [pause], config: { Entrypoint: ["/catatonit", "-P"] } },
    {
      tag: image.tag,
      layers: [await makeImageSystem(), image.root],
      config: {
        Env: Object.entries(image.env).map((variable) => variable.join("=")),
        User: `${image.user.uid}:${image.user.gid}`,
        Entrypoint: image.entrypoint,
        Cmd: image.command
      }
    }
  ])
  rmSync(scratch, { recursive: true })
}

export const addKubernetes: AddFiles = async (root, context) => {
  for (const [name, condaPackage, programs] of condaPackages) {
    const prefix = await unpackFromConda(name, [condaPackage])
    for (const program of programs) cpSync(join(prefix, "bin", program), join(root, "usr/local/bin", program))
  }
  writeFiles(root, {
    "usr/sbin/start-kubernetes": readScript("start-kubernetes.sh"),
    "etc/resolv.conf": "nameserver 127.0.0.1\nsearch cluster.local\noptions ndots:5",
    "etc/containerd/config.toml": containerd,
    "etc/cni/net.d/pods.conflist": JSON.stringify(podNetwork),
    [`${folder}/server-flags`]: listServerFlags(folder).join("\n"),
    [`${folder}/Corefile`]: corefile,
    [`${folder}/kubelet.json`]: JSON.stringify(kubelet),
    [`${folder}/objects.json`]: JSON.stringify({ apiVersion: "v1", kind: "List", items: objects })
  })
  writeCredentials(join(root, folder))
  writeFiles(join(root, "root/deploy/tls-secret"), makeTlsSecret(join(root, "root/tls")))
  for (const name of volumeNames) mkdirSync(join(root, volumesFolder, name), { recursive: true })
  for (const unit of ["docker.service", "docker.socket"]) {
    symlinkSync("/dev/null", join(root, "etc/systemd/system", unit))
  }
  await addImages(root, context)
}
