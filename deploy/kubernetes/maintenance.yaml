# A pod with the volume of a stopped replica, for distkv restore, recover and verify. Set its image and its claim, as
# docs/operations/runbooks.md shows.
apiVersion: v1
kind: Pod
metadata:
  # It lacks the label of the replicas, so that their Services do not select it.
  name: distkv-maintenance
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  # The replicas' Services would add variables that begin with DISTKV_, as settings do.
  enableServiceLinks: false
  # As process 1, sleep ignores SIGTERM.
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: distkv
      image: IMAGE
      imagePullPolicy: IfNotPresent
      command: [sleep, infinity]
      resources:
        requests:
          cpu: 250m
          memory: 1Gi
        limits:
          memory: 1Gi
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: data
          mountPath: /var/lib/distkv
        # distkv recover --at needs room for twice the data in a temporary folder.
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: data
      persistentVolumeClaim:
        claimName: data-REPLICA
    - name: tmp
      emptyDir: {}
