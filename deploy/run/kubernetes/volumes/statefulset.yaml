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
      # For preStop, the time that the service needs to stop, and 20 s for its node.
      terminationGracePeriodSeconds: 50
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # By default, each mount makes all files readable for the group. That includes the private key.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # The loss of one zone must not take most voters.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: shop
      # Nor must that of one machine. A second constraint above would be ignored on machines without a zone.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: shop
      containers:
        - name: shop
          image: shop
          imagePullPolicy: IfNotPresent
          # DISTKV_SECRET.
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
            # With more than three replicas, this spreads the votes too. Pods have the label from Kubernetes 1.35 on.
            # Without it, the variable is empty, and counts as unset.
            - name: DISTKV_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
          # For the service and its node together.
          resources:
            requests:
              cpu: 250m
              memory: 1Gi
            # No limit for the processor: a throttled leader misses heartbeats.
            limits:
              memory: 1Gi
          ports:
            - name: http
              containerPort: 3000
            - name: raft
              containerPort: 12000
          # There is no liveness probe: a replica that waits for the others must not be restarted.
          # The service starts only once its Redis answers, so its own check covers both.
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
              mountPath: /var/lib/distkv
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
