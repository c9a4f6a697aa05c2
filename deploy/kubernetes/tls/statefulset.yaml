apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: distkv
spec:
  template:
    spec:
      containers:
        - name: distkv
          env:
            - name: DISTKV_INSECURE_HTTP
              $patch: delete
            - name: DISTKV_TLS_CERT
              value: /etc/distkv/tls/tls.crt
            - name: DISTKV_TLS_KEY
              value: /etc/distkv/tls/tls.key
            # For commands in the pod: distkv status --data-dir /var/lib/distkv
            - name: DISTKV_CA_FILE
              value: /etc/distkv/tls/ca.crt
          startupProbe:
            httpGet:
              scheme: HTTPS
          livenessProbe:
            httpGet:
              scheme: HTTPS
          readinessProbe:
            httpGet:
              scheme: HTTPS
          volumeMounts:
            - name: tls
              mountPath: /etc/distkv/tls
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: distkv-tls
            defaultMode: 0440
