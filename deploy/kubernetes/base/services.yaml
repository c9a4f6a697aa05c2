# One name for all replicas, and a name for each.
apiVersion: v1
kind: Service
metadata:
  name: distkv-peers
  labels:
    app.kubernetes.io/name: distkv
spec:
  clusterIP: None
  # A replica becomes ready only after it has found the others.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: distkv
  ports:
    - name: raft
      port: 12000
      targetPort: raft
    - name: http
      port: 11000
      targetPort: http
---
# The address for clients. It leads to ready replicas only.
apiVersion: v1
kind: Service
metadata:
  name: distkv
  labels:
    app.kubernetes.io/name: distkv
spec:
  selector:
    app.kubernetes.io/name: distkv
  ports:
    - name: http
      port: 11000
      targetPort: http
