# A service that embeds a node, with a bucket. It needs the Secret shop. See docs/operations/deploying.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../services
  - deployment.yaml
  - disruption-budget.yaml
images:
  # Add newName with the name under which you have pushed the image.
  - name: shop
    newTag: 0.9.0
