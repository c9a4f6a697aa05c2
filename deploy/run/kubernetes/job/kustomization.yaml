# A migration beside replicas with volumes. It needs their Secret shop. See docs/start/replace-redis.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - job.yaml
images:
  # Add newName with the name under which you have pushed the image.
  - name: shop
    newTag: 0.9.0
