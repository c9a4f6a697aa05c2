apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  # The first start needs three. After that, any number will do.
  replicas: 3
  serviceName: shop-peers
  # A replica may need the others to become ready, so none may wait for another.
  # An update may then delete a pod while another one is down, so begin it only while all are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: shop
  template:
    metadata:
      labels:
        app.kubernetes.io/name: shop
    spec:
      automountServiceAccountToken: false
      # After preStop, a replica hands over its vote, and jobs get 20 s.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # By default, each mount makes all files readable for the group. That includes the private key.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # The loss of one machine must not take most voters.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: shop
      containers:
        - name: shop
          image: shop
          imagePullPolicy: IfNotPresent
          # KV_SECRET.
          envFrom:
            - secretRef:
                name: shop
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: KV_PEERS
              value: shop-peers.$(POD_NAMESPACE).svc:12000
            - name: KV_RECIPE
              value: volumes
          resources:
            requests:
              cpu: 250m
              memory: 1Gi
            # No limit for the processor: a throttled leader misses heartbeats.
            limits:
              # With Redis' protocol, the node takes up to 650 MiB of this, with 206 MiB of keys.
              memory: 1Gi
          ports:
            - name: http
              containerPort: 3000
            - name: raft
              containerPort: 12000
          # There is no liveness probe: a replica that waits for the others must not be restarted.
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # The Service needs a moment to stop sending new connections here.
            preStop:
              exec:
                command: [sleep, "3"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/shop
            # Many programs, such as gunicorn, do not start without a temporary folder.
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
