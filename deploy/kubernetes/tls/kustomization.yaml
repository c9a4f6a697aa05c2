# The same with HTTPS. It also needs the Secret distkv-tls, with tls.crt, tls.key and ca.crt. The certificate is for
# *.distkv-peers.NAMESPACE.svc and the names that clients use, such as distkv.NAMESPACE.svc.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
patches:
  - path: statefulset.yaml
