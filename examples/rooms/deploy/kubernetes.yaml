# SPDX-License-Identifier: BSD-3-Clause
# Three workers of rooms, with their actors in PostgreSQL. docs/guides/production.md makes the secrets.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rooms
spec:
  replicas: 3 # each pod needs a certificate with its name
  serviceName: rooms-workers
  podManagementPolicy: Parallel # a pod that is not ready must not hold up the start of the others
  minReadySeconds: 10
  selector:
    matchLabels: {app: rooms}
  template:
    metadata:
      labels: {app: rooms}
    spec:
      terminationGracePeriodSeconds: 30 # above --stop-delay and the 9 s that a call may take
      automountServiceAccountToken: false
      enableServiceLinks: false
      hostAliases: # lets commands in a pod reach its API under the name in the certificate
        - {ip: 127.0.0.1, hostnames: [rooms.example]}
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001 # lets the user of the image read the secrets
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: rooms}
      containers:
        - name: rooms
          image: rooms:1 # as it is called in your registry
          args:
            - cluster
            - worker
            - --name=$(POD_NAME)
            - --folder=/etc/rooms/cluster
            - --listen=[$(POD_IP)]:4100
            - --api=[::]:4080
            - --stop-delay=7
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: TROUPE_DURABLE_STORE
              valueFrom:
                secretKeyRef: {name: rooms, key: store}
            - name: TROUPE_NODE_API_TOKEN
              valueFrom:
                secretKeyRef: {name: rooms, key: api-token}
            - name: TROUPE_NODE_API_READ_TOKEN
              valueFrom:
                secretKeyRef: {name: rooms, key: read-token}
            # Other pods can reach the operator's API, so its tokens need TLS.
            - {name: TROUPE_NODE_API_CERTIFICATE, value: /etc/rooms/tls/tls.crt}
            - {name: TROUPE_NODE_API_KEY, value: /etc/rooms/tls/tls.key}
            # Take these two from your OpenID provider. The image has the other settings of the public port.
            - {name: TROUPE_PUBLIC_ISSUER, value: "https://login.example/"}
            - {name: TROUPE_PUBLIC_AUDIENCE, value: rooms}
          ports:
            - {name: public, containerPort: 8443}
            - {name: api, containerPort: 4080}
            - {name: cluster, containerPort: 4100}
          startupProbe:
            httpGet: {path: /livez, port: api, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 30
          readinessProbe:
            httpGet: {path: /readyz, port: api, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe: # slow, so that the worker's own watchdog comes first
            httpGet: {path: /livez, port: api, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: # a first guess: measure your own load
            requests: {cpu: "1", memory: 1Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts: # without subPath, which would keep renewed certificates out
            - {name: cluster, mountPath: /etc/rooms/cluster, readOnly: true}
            - {name: certificates, mountPath: /etc/rooms/cluster/certificates, readOnly: true}
            - {name: tls, mountPath: /etc/rooms/tls, readOnly: true}
      volumes:
        - name: cluster # has store.id
          configMap: {name: rooms-cluster}
        - name: certificates
          secret: {secretName: rooms-certificates, defaultMode: 0440}
        - name: tls
          secret: {secretName: rooms-tls, defaultMode: 0440}
---
# For end users. The balancer passes TCP on, and the workers speak TLS.
apiVersion: v1
kind: Service
metadata:
  name: rooms
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local # keeps the address by which a caller without a token is counted
  selector: {app: rooms}
  ports:
    - {name: public, port: 443, targetPort: public}
---
# For metrics, also of workers that are not ready. The workers find each other through the database.
apiVersion: v1
kind: Service
metadata:
  name: rooms-workers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: rooms}
  ports:
    - {name: api, port: 4080, targetPort: api}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rooms
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: rooms}
