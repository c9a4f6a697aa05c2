# A migration beside replicas with a bucket, whose settings it shares.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../job
patches:
  - target:
      kind: Job
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: DISTKV_EPHEMERAL, value: "true" }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: DISTKV_TAKEOVER_AFTER, value: 30s }
