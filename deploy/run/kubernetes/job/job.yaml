# The pod's template also fits a CronJob, and without restartPolicy a Deployment of workers.
apiVersion: batch/v1
kind: Job
metadata:
  name: shop-migrate
spec:
  backoffLimit: 2
  # Without replicas, the pod would wait forever. Allow for your longest migration.
  activeDeadlineSeconds: 3600
  # A Job cannot be changed, so it must be gone before the next release applies it.
  ttlSecondsAfterFinished: 300
  template:
    metadata:
      labels:
        # Not the label of the replicas: their Services and their disruption budget must not select this pod.
        app.kubernetes.io/name: shop-migrate
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      # The time that the command needs to stop, and 20 s for its node.
      terminationGracePeriodSeconds: 50
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: migrate
          image: shop
          imagePullPolicy: IfNotPresent
          # Use args, since command would replace the image's distkv run.
          args: [/app/migrate]
          envFrom:
            - secretRef:
                name: shop
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DISTKV_PEERS
              value: shop-peers.$(POD_NAMESPACE).svc:12000
            - name: DISTKV_CLUSTER
              value: production
            # The store never depends on this pod. The command starts once the replicas run.
            - name: DISTKV_VOTER
              value: "false"
          # For the command and its node together.
          resources:
            requests:
              cpu: 250m
              memory: 1Gi
            limits:
              memory: 1Gi
          ports:
            - name: raft
              containerPort: 12000
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/distkv
            # Many programs, such as gunicorn, do not start without a temporary folder.
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: data
          emptyDir: {}
        - name: tmp
          emptyDir: {}
