apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: distkv
  labels:
    app.kubernetes.io/name: distkv
spec:
  replicas: 3
  serviceName: distkv-peers
  # No replica is ready without a quorum, so none may wait for another.
  # An update may then delete a pod while another one is down, so begin it only while all are ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: distkv
  template:
    metadata:
      labels:
        app.kubernetes.io/name: distkv
    spec:
      automountServiceAccountToken: false
      # The services above would add variables that begin with DISTKV_, as settings do.
      enableServiceLinks: false
      # After preStop, a replica finishes its calls (up to 5 s) and hands over its vote (up to 16 election timeouts).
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
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: distkv
            - weight: 50
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: distkv
      containers:
        - name: distkv
          image: distkv
          imagePullPolicy: IfNotPresent
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DISTKV_PEERS
              value: distkv-peers.$(POD_NAMESPACE).svc:12000
            - name: DISTKV_EXPECT
              value: "3"
            - name: DISTKV_SECRET_FILE
              value: /etc/distkv/secrets/secret
            - name: DISTKV_OPERATOR_TOKEN_FILE
              value: /etc/distkv/secrets/operator-token
            # With IPv6 only, use [::] in both.
            - name: DISTKV_RAFT
              value: 0.0.0.0:12000
            - name: DISTKV_HTTP
              value: 0.0.0.0:11000
            # Every call needs a token, but is not encrypted. ../tls changes that.
            - name: DISTKV_INSECURE_HTTP
              value: "true"
            # The default is the pod's bare name, which other pods cannot resolve.
            - name: DISTKV_ADVERTISE_HTTP
              value: $(POD_NAME).distkv-peers.$(POD_NAMESPACE).svc:11000
            # These three belong to the memory limit. Raise them together.
            # The heap also has room for Redis' default of 206 MiB.
            - name: NODE_OPTIONS
              value: --max-old-space-size=384
            - name: DISTKV_HTTP_BODY_MEMORY
              value: 32MiB
            - name: DISTKV_HTTP_REPLY_MEMORY
              value: 32MiB
          resources:
            requests:
              cpu: 250m
              memory: 1Gi
            # No limit for the processor: a throttled leader misses heartbeats.
            limits:
              memory: 1Gi
          ports:
            - name: http
              containerPort: 11000
            - name: raft
              containerPort: 12000
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          # This does not depend on the quorum.
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            # The service needs a moment to stop sending new connections here.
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
            - name: secrets
              mountPath: /etc/distkv/secrets
              readOnly: true
      volumes:
        - name: secrets
          secret:
            secretName: distkv
            # The files belong to root, and are read through fsGroup.
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
