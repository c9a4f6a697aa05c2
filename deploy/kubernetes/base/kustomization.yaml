# Three replicas with plain HTTP. They need the Secret distkv. See docs/operations/standalone-servers.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - statefulset.yaml
  - disruption-budget.yaml
images:
  # Add newName with the name under which you have pushed the image.
  - name: distkv
    newTag: 0.9.0
