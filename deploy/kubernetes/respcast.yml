# Gateways before a Redis or Valkey: docs/operate/production.md. The secret is made beforehand:
#   kubectl create secret generic respcast --from-file=jwt-secret --from-file=metrics-token --from-literal=password=...
apiVersion: v1
kind: ConfigMap
metadata:
  name: respcast
  labels: { app: respcast }
data:
  respcast.conf: |
    dir /var/lib/respcast
    upstream redis://valkey:6379
    bind 0.0.0.0
    port 6380
    http-bind 0.0.0.0
    http-port 8080
    trusted-proxies 10.0.0.0/8
    ws-allowed-origins https://app.example.com
    # For probes and Prometheus; the NetworkPolicy keeps others out.
    admin-bind 0.0.0.0
    admin-port 8081
    admin-insecure yes
    metrics-token-file /run/secrets/respcast/metrics-token
    # Endpoints take longer to change than a balancer of one's own.
    drain-grace-seconds 10
    drain-seconds 30
    jwt-issuer https://accounts.example.com
    jwt-audience chat
    # Unless your tokens live longer. It sustains 69 sign-outs and rechecks a second, instead of 2.9.
    # jwt-max-lifetime 3600
    jwt-secret-file /run/secrets/respcast/jwt-secret
---
apiVersion: v1
kind: Service
metadata:
  name: respcast
  labels: { app: respcast }
spec:
  selector: { app: respcast }
  ports:
    - { name: http, port: 80, targetPort: http }
---
# Names of single pods, for administrators and scrapes.
apiVersion: v1
kind: Service
metadata:
  name: respcast-pods
  labels: { app: respcast }
spec:
  clusterIP: None
  selector: { app: respcast }
  publishNotReadyAddresses: true
  ports:
    - { name: resp, port: 6380, targetPort: resp }
    - { name: admin, port: 8081, targetPort: admin }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: respcast
  labels: { app: respcast }
spec:
  serviceName: respcast-pods
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: respcast }
  template:
    metadata:
      labels: { app: respcast }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # drain-grace-seconds, drain-seconds and 5 s more. There is no preStop hook: SIGTERM begins the drain, whose grace goes on serving.
      terminationGracePeriodSeconds: 50
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: respcast }
      containers:
        - name: respcast
          image: respcast:0.8.0
          args: [/etc/respcast/respcast.conf]
          env:
            - name: RESPCAST_CONF_REQUIREPASS
              valueFrom:
                secretKeyRef: { name: respcast, key: password }
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            # The admin listener rejects any other Host, except for the pod's address. Console links use the first name.
            - name: RESPCAST_CONF_ADMIN_HOSTS
              value: >-
                $(POD_NAME).respcast-pods.$(POD_NAMESPACE).svc
                $(POD_NAME).respcast-pods.$(POD_NAMESPACE).svc.cluster.local
                $(POD_NAME).respcast-pods.$(POD_NAMESPACE)
                $(POD_NAME).respcast-pods
                $(POD_NAME)
                respcast-pods.$(POD_NAMESPACE).svc.cluster.local
                respcast-pods.$(POD_NAMESPACE).svc
                respcast-pods.$(POD_NAMESPACE)
                respcast-pods
          ports:
            - { name: resp, containerPort: 6380 }
            - { name: http, containerPort: 8080 }
            - { name: admin, containerPort: 8081 }
          startupProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 1
            failureThreshold: 60
          # Not /readyz: a restart cures no outage of the upstream. Not /healthz: it would cut a drain short.
          livenessProbe:
            httpGet: { path: /livez, port: admin }
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 3
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/respcast, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/respcast, readOnly: true }
            - { name: data, mountPath: /var/lib/respcast }
      volumes:
        - name: config
          configMap: { name: respcast }
        - name: secrets
          secret:
            secretName: respcast
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: respcast
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: respcast }
---
# Browsers come through the ingress controller, scrapes from `monitoring`, and RESP from pods with this label.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: respcast
spec:
  podSelector:
    matchLabels: { app: respcast }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: http }]
    - ports: [{ port: resp }]
      from:
        - podSelector:
            matchLabels: { respcast-admin: 'true' }
    - ports: [{ port: admin }]
      from:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
