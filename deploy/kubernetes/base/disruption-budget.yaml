apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: distkv
  labels:
    app.kubernetes.io/name: distkv
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: distkv
