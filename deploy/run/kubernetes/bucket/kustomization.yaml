# A service below distkv run, with a bucket. It needs the Secret shop. See docs/start/replace-redis.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../service/kubernetes/services
  - deployment.yaml
  - disruption-budget.yaml
images:
  # Add newName with the name under which you have pushed the image.
  - name: shop
    newTag: 0.9.0
